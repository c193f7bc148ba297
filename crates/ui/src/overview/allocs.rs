//! A job's allocations, sorted and counted once for all pages. A system job has one on each node.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Allocation, ClientStatus, Job, NodeId};
use scheduler::explain::{current, sort_living_first, worst};
use state::State;

use crate::part::counts::{Counts, Generation};

pub(crate) struct JobAllocs {
    /// In the order of [`sort_living_first`].
    pub(crate) all: Vec<Arc<Allocation>>,
    /// The one that shows best what is wrong now.
    pub(crate) worst: Option<Arc<Allocation>>,
    /// The node and status of each current allocation, by node.
    pub(crate) places: Vec<(NodeId, ClientStatus)>,
    /// The current ones that run.
    pub(crate) running: Vec<Arc<Allocation>>,
    pub(crate) counts: Counts,
    by_group: Vec<(String, Counts)>,
}

impl JobAllocs {
    pub(super) fn of(state: &State, job: &Job) -> JobAllocs {
        let key = job.key();
        let mut all: Vec<_> = state.allocs_of_job(&key).collect();
        sort_living_first(&mut all);
        let (mut counts, mut by_group) = (Counts::default(), BTreeMap::<&str, Counts>::new());
        let mut count = |group, generation, word, count| {
            counts.add(generation, word, count);
            by_group.entry(group).or_default().add(generation, word, count);
        };
        let summary = state.job_summary(&key).filter(|_| !job.stop);
        for (name, group) in summary.into_iter().flat_map(|summary| summary.groups.iter()) {
            count(name.as_str(), Generation::New, "not placed", group.queued);
        }
        let (mut places, current) = (Vec::new(), current(state, job, &all));
        for alloc in &current {
            count(&alloc.task_group, Generation::of(alloc, job), alloc.client_status.as_str(), 1);
            places.push((alloc.node_id, alloc.client_status));
        }
        places.sort_unstable_by_key(|(node, _)| node.0.as_u128());
        JobAllocs {
            all: all.into_iter().cloned().collect(),
            worst: worst(&current).cloned(),
            running: current
                .iter()
                .filter(|alloc| alloc.client_status == ClientStatus::Running)
                .map(|alloc| Arc::clone(alloc))
                .collect(),
            places,
            counts,
            by_group: by_group.into_iter().map(|(name, counts)| (name.to_owned(), counts)).collect(),
        }
    }

    pub(crate) fn counts_of(&self, group: &str) -> Counts {
        self.by_group.iter().find(|(name, _)| name == group).map(|(_, counts)| *counts).unwrap_or_default()
    }
}
