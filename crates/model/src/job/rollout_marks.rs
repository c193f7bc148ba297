//! What the servers note on a job's version about its rollout. No later version takes it over unasked.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Job;
use crate::id::DeploymentId;

/// The failure that still holds for a version which only scales the one that has failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct KeptFailure {
    pub deployment_id: DeploymentId,
    /// The groups whose counts were set since. Only those grow or shrink.
    pub scaled_groups: BTreeSet<String>,
}

/// An operator's word that paced stops need not wait for some members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Excused {
    /// The names of their allocations.
    pub names: BTreeSet<String>,
    /// The index of the state in which they did not serve. A member that has served since is no longer excused.
    pub seen_index: u64,
    /// Nanoseconds since 1970.
    pub until_ns: i64,
}

impl Job {
    pub fn is_scaled_after_failure(&self, group: &str) -> bool {
        self.kept_failure.as_ref().is_some_and(|kept| kept.scaled_groups.contains(group))
    }
}
