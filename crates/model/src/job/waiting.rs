//! What a version of a job waits for before it runs: other jobs, or a place in its parent's queue.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{DependencyCondition, Job, TaskGroup};
use crate::wire::wire;

wire! {
    /// Another job of the namespace that first placements and new versions wait for. Replacements never wait. Nomad
    /// does not have this block.
    Dependency {
        /// `healthy`, the default, waits until the other job runs all its allocations and they are healthy.
        /// `complete` waits until all its batch work has succeeded.
        "Condition" condition: DependencyCondition,
        /// The id of the other job. It need not exist yet.
        "Job" job: String,
        /// Values that the other job's own `meta` must have, such as the number of a release. Until it has them, the
        /// condition does not hold.
        "Meta" meta: Option<BTreeMap<String, String>> = empty,
    }
}

impl Dependency {
    /// All its fields, as a key for maps and sets.
    pub fn key(&self) -> (&str, &DependencyCondition, Option<&BTreeMap<String, String>>) {
        (&self.job, &self.condition, self.meta.as_ref())
    }

    /// The keys and values that the other job's `meta` must have.
    pub fn wanted_meta(&self) -> impl Iterator<Item = (&String, &String)> {
        self.meta.iter().flatten()
    }

    /// The condition with the values of `meta`, as in `complete with release = "2"`.
    pub fn wanted(&self) -> String {
        let pairs: Vec<_> = self.wanted_meta().map(|(key, value)| format!("{key} = {value:?}")).collect();
        let with = if pairs.is_empty() { "" } else { " with " };
        format!("{}{with}{}", self.condition, pairs.join(", "))
    }
}

impl fmt::Display for Dependency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "job \"{}\" is {}", self.job, self.wanted())
    }
}

/// Why a version does not run yet. `apply` sets it at the registration, and from then on only takes groups out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Hold {
    /// The index at which a child joined its parent's queue; 0 outside of it. Dependencies come after the queue.
    pub queued_index: u64,
    /// The names of the groups that wait for other jobs, sorted.
    pub groups: Vec<String>,
    /// The dependencies of those groups that were not met at the last look.
    pub awaited: Vec<Dependency>,
    /// A version that is newer than the restored backup, and runs on until an operator registers one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kept_version: Option<u64>,
}

impl Job {
    /// The dependencies of the job and of all its groups. They may repeat.
    pub fn dependencies(&self) -> impl Iterator<Item = &Dependency> {
        self.depends_on.iter().chain(self.task_groups.iter().flat_map(|group| &group.depends_on))
    }

    /// True while the group may neither get first placements nor be updated to this version.
    pub fn holds(&self, group: &TaskGroup) -> bool {
        let named = |hold: &Hold| hold.groups.binary_search(&group.name).is_ok();
        self.is_queued() || self.kept_version().is_some() || self.hold.as_deref().is_some_and(named)
    }

    /// See [`Hold::kept_version`].
    pub fn kept_version(&self) -> Option<u64> {
        self.hold.as_ref()?.kept_version
    }

    /// True for a child that waits in its parent's queue.
    pub fn is_queued(&self) -> bool {
        self.hold.as_ref().is_some_and(|hold| hold.queued_index > 0)
    }

    /// How many children of a parameterized job may run at once; `None` without a limit.
    pub fn max_running(&self) -> Option<usize> {
        usize::try_from(self.parameterized_job.as_ref()?.max_running?).ok().filter(|most| *most > 0)
    }

    /// True if a dependency asks for `meta`.
    pub fn depends_on_meta(&self) -> bool {
        self.dependencies().any(|dependency| dependency.meta.is_some())
    }
}
