//! The `multiregion` block: the regions that run a job, and the order in which they are updated.

use std::collections::BTreeSet;

use super::validate::Faults;
use super::{Job, JobType};
use crate::region::REGIONS_MAX;
use crate::wire::{Dict, List, wire};

wire! {
    /// The regions that run a job. Each stores a copy of its own.
    Multiregion {
        /// The regions, in the order in which they are updated.
        "Regions" regions: List<MultiregionRegion>,
        /// How an update goes from region to region.
        "Strategy" strategy: Option<MultiregionStrategy>,
    }
    /// One region of a job, and how its copy differs.
    MultiregionRegion {
        /// The count of each group whose own count is 0.
        "Count" count: Option<i64>,
        /// Replaces the job's datacenters.
        "Datacenters" datacenters: List<String>,
        /// Is merged over the job's metadata.
        "Meta" meta: Dict,
        /// The name of the region.
        "Name" name: String,
        /// Replaces the job's node pool.
        "NodePool" node_pool: String,
    }
    /// How an update of a job goes from region to region.
    MultiregionStrategy {
        /// How many regions are updated at a time. With 0, all are.
        "MaxParallel" max_parallel: Option<i64>,
        /// Which regions fail with one that has failed: those after it if this is empty, all with `fail_all`, and none
        /// with `fail_local`.
        "OnFailure" on_failure: Option<String>,
    }
}

/// Which deployments fail with one that has failed in another region.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnFailure {
    LaterRegions,
    AllRegions,
    NoOtherRegion,
}

impl Multiregion {
    /// The names of the regions, in their order.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.regions.iter().map(|region| region.name.as_str())
    }

    /// How many regions are updated at a time.
    pub fn max_parallel(&self) -> usize {
        let given = self.strategy.as_ref().and_then(|strategy| strategy.max_parallel);
        given.and_then(|given| usize::try_from(given).ok()).filter(|given| *given > 0).unwrap_or(usize::MAX)
    }

    /// `None` if the block has an unknown word there.
    pub fn on_failure(&self) -> Option<OnFailure> {
        match self.on_failure_text() {
            "" => Some(OnFailure::LaterRegions),
            "fail_all" => Some(OnFailure::AllRegions),
            "fail_local" => Some(OnFailure::NoOtherRegion),
            _ => None,
        }
    }

    /// Fills in what was left out, so that two spellings of one block are equal.
    pub fn with_defaults(mut self) -> Self {
        let strategy = self.strategy.get_or_insert_default();
        strategy.max_parallel.get_or_insert(0);
        strategy.on_failure.get_or_insert_default();
        for region in &mut self.regions {
            region.count.get_or_insert(0);
        }
        self
    }

    fn on_failure_text(&self) -> &str {
        self.strategy.as_ref().and_then(|strategy| strategy.on_failure.as_deref()).unwrap_or_default()
    }

    /// The block's validation errors.
    pub fn faults(&self) -> Faults {
        let (mut faults, mut seen) = (Faults::default(), BTreeSet::new());
        if !(1..=REGIONS_MAX).contains(&self.regions.len()) {
            let count = self.regions.len();
            faults
                .add(format!("Multiregion must name between 1 and {REGIONS_MAX} regions, and names {count}"));
        }
        for MultiregionRegion { name, count, .. } in self.regions.iter().take(REGIONS_MAX) {
            if name.is_empty() {
                faults.add("Multiregion region must have a name");
            } else if !seen.insert(name) {
                faults.add(format!("Multiregion region {name:?} can't be listed twice"));
            }
            if count.is_some_and(|count| count < 0) {
                faults.add(format!("Multiregion region {name:?} can't have a negative count"));
            }
        }
        if self.strategy.as_ref().and_then(|strategy| strategy.max_parallel).is_some_and(|max| max < 0) {
            faults.add("Multiregion max_parallel can't be negative");
        }
        if self.on_failure().is_none() {
            let text = self.on_failure_text();
            faults.add(format!(
                "Multiregion on_failure must be empty, \"fail_all\" or \"fail_local\", not {text:?}"
            ));
        }
        faults
    }
}

impl Job {
    /// True if this version is deployed in turn with its copies in other regions. Batch jobs have no deployments.
    pub fn takes_turns(&self) -> bool {
        !self.rollout_id.is_nil() && matches!(self.kind, JobType::Service | JobType::System)
    }
}
