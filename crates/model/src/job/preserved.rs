//! What a registration takes over from the version that it replaces.

use std::collections::{BTreeMap, BTreeSet};

use sorting::Inserted;

use super::Job;
use super::limits::PRESERVED_BYTES_MAX;

/// The default keeps nothing.
#[derive(Debug, Clone, Default)]
pub struct Preserved {
    pub counts: bool,
    pub resources: bool,
    /// The groups that keep their count within the limits of their new `scaling` block.
    pub scaled: BTreeSet<String>,
}

impl Preserved {
    /// True if the new version does not depend on the current one.
    pub fn is_nothing(&self) -> bool {
        !self.counts && !self.resources && self.scaled.is_empty()
    }

    /// Gives `job` what it keeps of `current`. `count_max` is the servers' `job_max_count`.
    ///
    /// # Errors
    /// The limit that the result is past, although neither of the two may be.
    pub fn merge(&self, current: &Job, job: &mut Job, count_max: i64) -> Result<(), String> {
        let mut bytes = 0;
        for group in &mut job.task_groups {
            let Some(old) = current.group(&group.name) else { continue };
            if self.counts || group.scaling.is_some() && self.scaled.contains(&group.name) {
                group.count = match &group.scaling {
                    Some(policy) => {
                        old.count.min(policy.max.unwrap_or(i64::MAX)).max(policy.min.unwrap_or(0))
                    }
                    None => old.count,
                };
            }
            let tasks = old.tasks.iter().filter(|_| self.resources);
            let resources: BTreeMap<_, _> = tasks.map(|task| (&task.name, &task.resources)).inserted();
            for task in &mut group.tasks {
                if let Some(old) = resources.get(&task.name) {
                    bytes += crate::codec::encode(*old).len();
                    task.resources.clone_from(old);
                }
            }
        }
        if bytes > PRESERVED_BYTES_MAX {
            return Err(format!(
                "the preserved resources have {bytes} bytes, and the limit is {PRESERVED_BYTES_MAX}"
            ));
        }
        job.total_fault(count_max).map_or(Ok(()), Err)
    }
}
