//! Job validation. Reports every error, using Nomad's messages where clients match on them.

mod affinity_and_spread;
mod artifact;
mod constraint;
mod enterprise;
mod faults;
mod mesh;
mod network;
mod pacing;
mod policy;
mod resources;
mod service;
mod task;
mod task_blocks;
mod task_service;

use std::collections::BTreeSet;

use super::limits::CANARIES_MAX;
use super::{Job, JobType, Task, TaskGroup};
use crate::job::LifecycleHook;
use constraint::Place;
pub use faults::Faults;
use sorting::Inserted;

/// Default for `job_max_count`, the maximum number of allocations per job.
pub const JOB_MAX_COUNT: i64 = 50_000;

/// The highest priority, unless servers are configured otherwise.
pub const PRIORITY_MAX: i64 = 100;

impl Job {
    /// Validates a canonical job with the default limits.
    pub fn validate(&self) -> Result<(), Faults> {
        self.validate_up_to(PRIORITY_MAX, JOB_MAX_COUNT)
    }

    /// Like [`Job::validate`], with the given limits on priority and total count.
    pub fn validate_up_to(&self, priority_max: i64, count_max: i64) -> Result<(), Faults> {
        let mut faults = Faults::default();
        self.validate_mesh(&mut faults);
        self.validate_clusters(&mut faults);
        self.validate_names(&mut faults);
        if let JobType::Other(kind) = &self.kind {
            faults.add(match kind.as_str() {
                "" => "Missing job type".to_owned(),
                "_core" => "job type cannot be core".to_owned(),
                kind => format!("Invalid job type: \"{kind}\""),
            });
        }
        if self.datacenters.is_empty() {
            faults.add("Missing job datacenters");
        }
        if self.datacenters.iter().any(String::is_empty) {
            faults.add("Job datacenter must be non-empty string");
        }
        self.add_fault_of_misplaced_cache_key(&mut faults);
        if self.task_groups.is_empty() {
            faults.add("Missing job task groups");
        }
        constraint::collect(&self.constraints, Place::Wide, &mut faults);
        self.validate_preferences(&mut faults);
        self.validate_groups(&mut faults);
        faults.extend(self.second_writer());
        self.validate_launching(&mut faults);
        self.validate_pacing(&mut faults);
        if let Some(block) = &self.multiregion {
            block.faults().lines().iter().for_each(|line| faults.add(line.clone()));
        }
        faults.extend(self.total_fault(count_max));
        self.validate_canaries(&mut faults);
        if !(1..=priority_max).contains(&self.priority) {
            faults.add(format!("job priority must be between [1, {priority_max}]"));
        }
        self.validate_licence(&mut faults);
        self.validate_schedules(&mut faults);
        if faults.is_empty() { Ok(()) } else { Err(faults) }
    }

    /// A system job's canaries are a percentage of its nodes, and need no limit.
    fn validate_canaries(&self, faults: &mut Faults) {
        let updates = self.task_groups.iter().filter_map(|group| group.update.as_ref());
        let total = updates.map(|update| update.canary.max(0)).fold(0, i64::saturating_add);
        if self.kind == JobType::Service && total > CANARIES_MAX {
            faults.add(format!("the job has {total} canaries, and the limit is {CANARIES_MAX}"));
        }
    }

    /// Validates affinities and spreads, which system jobs may not have.
    fn validate_preferences(&self, faults: &mut Faults) {
        if self.kind == JobType::System {
            if !self.affinities.is_empty() {
                faults.add("System jobs may not have an affinity block");
            }
            if !self.spreads.is_empty() {
                faults.add("System jobs may not have a spread block");
            }
            return;
        }
        affinity_and_spread::affinities(&self.affinities, faults);
        affinity_and_spread::spreads(&self.spreads, faults);
    }

    /// Validates the fields of periodic and parameterized jobs and their children.
    fn validate_launching(&self, faults: &mut Faults) {
        let batch = self.kind.runs_to_completion();
        if self.periodic.is_some() && !batch {
            faults.add("Periodic can only be used with \"batch\" or \"sysbatch\" scheduler");
        }
        if let Some(periodic) = &self.periodic {
            let mut inner = Faults::default();
            periodic.collect(&mut inner);
            if !inner.is_empty() {
                faults.add(inner.to_string());
            }
        }
        if let Some(parameterized) = &self.parameterized_job {
            if !batch {
                faults.add("Parameterized job can only be used with \"batch\" or \"sysbatch\" scheduler");
            }
            let payload = &parameterized.payload;
            let mut inner = Faults::default();
            if !payload.is_known() {
                inner.add(format!("Unknown payload requirement: \"{payload}\""));
            }
            let optional: BTreeSet<_> = parameterized.meta_optional.iter().inserted();
            let both = parameterized.meta_required.iter().filter(|key| optional.contains(key));
            let both: Vec<_> = both.map(String::as_str).collect();
            if !both.is_empty() {
                let both = both.join(" ");
                inner.add(format!("Required and optional meta keys should be disjoint. Following keys exist in both: [{both}]"));
            }
            task::nested(inner, faults);
        }
        if !self.payload.is_empty() && !self.dispatched {
            faults.add("job can't be submitted with a payload, only dispatched");
        }
        let length = self.ui.as_ref().map_or(0, |ui| ui.description.chars().count());
        if length > 1000 {
            faults.add(format!("UI description must be under 1000 characters, currently {length}"));
        }
    }

    fn validate_names(&self, faults: &mut Faults) {
        if self.region.is_empty() {
            faults.add("Missing job region");
        }
        match self.id.as_str() {
            "" => faults.add("Missing job ID"),
            id if id.contains(' ') => faults.add("Job ID contains a space"),
            id if id.contains('\0') => faults.add("Job ID contains a null character"),
            _ => {}
        }
        if self.name.is_empty() {
            faults.add("Missing job name");
        } else if self.name.contains('\0') {
            faults.add("Job Name contains a null character");
        }
        if self.namespace.is_empty() {
            faults.add("Job must be in a namespace");
        }
    }

    fn validate_groups(&self, faults: &mut Faults) {
        let mut names = BTreeSet::new();
        for (number, group) in self.task_groups.iter().enumerate() {
            if group.name.is_empty() {
                faults.add(format!("Job task group {} missing name", number + 1));
            } else if !names.insert(&group.name) {
                faults.add(format!(
                    "Job task group {} redefines '{}' from group {}",
                    number + 1,
                    group.name,
                    number
                ));
            }
            if self.kind == JobType::System && group.count > 1 {
                faults.add(format!(
                    "Job task group {} has count {}. Count cannot exceed 1 with system scheduler",
                    group.name, group.count
                ));
            }
            if group.shutdown_delay_ns.is_some_and(|delay| delay < 0) {
                faults.add("ShutdownDelay must be a positive value");
            }
        }
        for group in &self.task_groups {
            let inner = group.faults(&self.kind);
            if !inner.is_empty() {
                faults.add(format!("Task group {} validation failed: {}", group.name, inner));
            }
        }
    }
}

impl TaskGroup {
    fn faults(&self, kind: &JobType) -> Faults {
        let mut faults = Faults::default();
        if self.name.is_empty() {
            faults.add("Missing task group name");
        } else if self.name.contains('\0') {
            faults.add("Task group name contains null character");
        }
        if self.count < 0 {
            faults.add("Task group count can't be negative");
        }
        if self.tasks.is_empty() {
            faults.add("Missing tasks for task group");
        }
        if self.protected && kind.runs_on_every_node() {
            faults.add(format!(
                "Job type \"{kind}\" does not allow protected, because it could never leave a node"
            ));
        }
        let has_sidecar =
            || self.tasks.iter().any(|task| task.lifecycle.as_ref().is_some_and(|own| own.sidecar));
        if kind.runs_to_completion() && self.has_clean_exits() && !has_sidecar() {
            faults.add(format!(
                "Job type \"{kind}\" does not allow restart.clean_exit_is_normal, because a clean exit ends its work"
            ));
        }
        if let Some(duration) = self.max_run_duration {
            if !kind.runs_to_completion() {
                faults.add(format!("Job type \"{kind}\" does not allow max_run_duration"));
            } else if duration.0 <= 0 {
                faults.add("MaxRunDuration must be greater than zero");
            }
        }
        if let Some(disconnect) = &self.disconnect {
            disconnect.collect(&mut faults);
        }
        constraint::collect(&self.constraints, Place::Wide, &mut faults);
        self.validate_policies(kind, &mut faults);
        self.validate_tasks(&mut faults);
        self.validate_volumes(kind.runs_on_every_node(), &mut faults);
        self.validate_networks(&mut faults);
        service::of_group(self, &mut faults);
        let scaling = self.scaling.as_ref().map(|scaling| scaling.faults_for(self));
        if let Some(inner) = scaling.filter(|inner| !inner.is_empty()) {
            faults.add(format!("Task group scaling policy validation failed: {inner}"));
        }
        let names = task::GroupNames::of(self);
        for task in &self.tasks {
            let inner = task.faults(self, &names, kind);
            if !inner.is_empty() {
                faults.add(format!("Task {} validation failed: {}", task.name, inner));
            }
        }
        faults
    }

    fn validate_policies(&self, kind: &JobType, faults: &mut Faults) {
        let everywhere = *kind == JobType::System;
        if everywhere {
            if !self.affinities.is_empty() {
                faults.add("System jobs may not have an affinity block");
            }
        } else {
            affinity_and_spread::affinities(&self.affinities, faults);
        }
        self.restart_policy.collect(faults);
        if everywhere {
            if !self.spreads.is_empty() {
                faults.add("System jobs may not have a spread block");
            }
        } else {
            affinity_and_spread::spreads(&self.spreads, faults);
        }
        match &self.reschedule_policy {
            Some(_) if kind.runs_on_every_node() => {
                faults.add("System or sysbatch jobs should not have a reschedule policy");
            }
            Some(policy) => policy.collect(faults),
            None => {}
        }
        self.add_faults_of_caches(faults);
        if self.ephemeral_disk.size_mb < 10 {
            faults.add(format!("minimum DiskMB value is 10; got {}", self.ephemeral_disk.size_mb));
        }
        if let Some(update) = &self.update {
            if !matches!(kind, JobType::Service | JobType::System) {
                faults.add(format!("Job type \"{kind}\" does not allow update block"));
            }
            update.collect(faults);
        }
        match &self.migrate {
            Some(migrate) if *kind == JobType::Service => migrate.collect(faults),
            Some(_) => faults.add(format!("Job type \"{kind}\" does not allow migrate block")),
            None => {}
        }
    }

    fn validate_tasks(&self, faults: &mut Faults) {
        // Nomad also accepts a group that has a poststart task instead of a main task.
        let lasting = |task: &Task| {
            task.lifecycle.as_ref().is_none_or(|lifecycle| lifecycle.hook == LifecycleHook::Poststart)
        };
        if !self.tasks.is_empty() && !self.tasks.iter().any(lasting) {
            faults.add(format!("Task group {} must have at least one main task", self.name));
        }
        let mut names = BTreeSet::new();
        for (number, task) in self.tasks.iter().enumerate() {
            if task.name.is_empty() {
                faults.add(format!("Task {} missing name", number + 1));
            } else if !names.insert(&task.name) {
                faults.add(format!("Task {} redefines '{}' from task {}", number + 1, task.name, number));
            }
        }
        if self.tasks.iter().filter(|task| task.leader).count() > 1 {
            faults.add("Only one task may be marked as leader");
        }
    }
}
