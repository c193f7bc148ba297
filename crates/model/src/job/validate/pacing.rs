//! Validates dependencies, queues and rolling restarts.

use super::Faults;
use crate::job::limits::{DEPENDENCIES_MAX, NAME_MAX};
use crate::job::{Dependency, DependencyCondition, Job};

impl Job {
    pub(super) fn validate_pacing(&self, faults: &mut Faults) {
        let of_groups = self.task_groups.iter().map(|group| &group.depends_on);
        for dependencies in [&self.depends_on].into_iter().chain(of_groups) {
            if dependencies.len() > DEPENDENCIES_MAX {
                let count = dependencies.len();
                faults
                    .add(format!("there are {count} depends_on blocks, and the limit is {DEPENDENCIES_MAX}"));
            }
            dependencies
                .iter()
                .take(DEPENDENCIES_MAX)
                .for_each(|dependency| faults.extend(dependency.fault()));
        }
        match self.parameterized_job.as_ref().and_then(|parameterized| parameterized.max_running) {
            Some(most) if most < 1 => faults.add(format!("max_running must be at least 1, and is {most}")),
            Some(_) if self.periodic.is_some() => {
                faults.add("max_running cannot be used in a periodic job, whose children never end");
            }
            _ => {}
        }
        let is_batch = self.kind.runs_to_completion();
        if is_batch && self.task_groups.iter().any(|group| group.has_rolling_templates()) {
            faults.add("change_mode = \"rolling\" can only be used in service and system jobs");
        }
    }
}

impl Dependency {
    fn fault(&self) -> Option<String> {
        let Dependency { job, condition, .. } = self;
        if job.is_empty() || job.len() > NAME_MAX || job.contains([' ', '\0']) {
            return Some(format!("depends_on needs the id of a job, and {job:.64?} is none"));
        }
        if self.wanted_meta().count() > DEPENDENCIES_MAX {
            return Some(format!("depends_on \"{job}\": meta may have {DEPENDENCIES_MAX} keys at most"));
        }
        let known = matches!(condition, DependencyCondition::Healthy | DependencyCondition::Complete);
        (!known).then(|| {
            format!(
                "depends_on \"{job}\": condition must be \"healthy\" or \"complete\", not \"{condition}\""
            )
        })
    }
}
