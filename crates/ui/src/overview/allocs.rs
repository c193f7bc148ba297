//! A job's allocations, sorted and counted once for all pages. A system job has one on each node.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Allocation, ClientStatus, DesiredStatus, Job, NodeId};
use state::State;

use crate::health::{is_broken, is_restarting, runs_everywhere};
use crate::part::mark::Counts;

pub(crate) struct JobAllocs {
    /// In the order of [`sort_for_tables`].
    pub(crate) all: Vec<Arc<Allocation>>,
    /// The one that shows best what is wrong now.
    pub(crate) worst: Option<Arc<Allocation>>,
    /// The node and status of each current allocation, by node.
    pub(crate) places: Vec<(NodeId, ClientStatus)>,
    pub(crate) counts: Counts,
    by_group: Vec<(String, Counts)>,
}

impl JobAllocs {
    pub(super) fn of(state: &State, job: &Job) -> JobAllocs {
        let key = job.key();
        let mut all: Vec<_> = state.allocs_of_job(&key).collect();
        sort_for_tables(&mut all);
        let (mut counts, mut by_group) = (Counts::default(), BTreeMap::<&str, Counts>::new());
        let mut count = |group, word, count| {
            counts.add(word, count);
            by_group.entry(group).or_default().add(word, count);
        };
        let summary = state.job_summary(&key).filter(|_| !job.stop);
        for (name, group) in summary.into_iter().flat_map(|summary| summary.groups.iter()) {
            count(name.as_str(), "not placed", group.queued);
        }
        let (mut places, mut troubled) = (Vec::new(), Vec::new());
        for alloc in current(job, &all) {
            count(&alloc.task_group, alloc.client_status.as_str(), 1);
            places.push((alloc.node_id, alloc.client_status));
            if is_broken(alloc) || is_restarting(alloc) {
                troubled.push(alloc);
            }
        }
        places.sort_unstable_by_key(|(node, _)| node.0.as_u128());
        JobAllocs {
            all: all.into_iter().cloned().collect(),
            worst: troubled.into_iter().max_by_key(|alloc| (is_broken(alloc), alloc.create_index)).cloned(),
            places,
            counts,
            by_group: by_group.into_iter().map(|(name, counts)| (name.to_owned(), counts)).collect(),
        }
    }

    pub(crate) fn counts_of(&self, group: &str) -> Counts {
        self.by_group.iter().find(|(name, _)| name == group).map(|(_, counts)| *counts).unwrap_or_default()
    }
}

/// The living first, then the newest.
pub(crate) fn sort_for_tables(allocs: &mut [&Arc<Allocation>]) {
    allocs.sort_by_cached_key(|alloc| (alloc.terminal(), Reverse(alloc.create_index), alloc.index()));
}

/// Of sorted allocations, those that are alive, and those that ended by themselves and have no successor.
fn current<'a>(job: &Job, sorted: &[&'a Arc<Allocation>]) -> Vec<&'a Arc<Allocation>> {
    let own: Vec<_> =
        sorted.iter().copied().filter(|alloc| alloc.job_create_index == job.create_index).collect();
    let (alive, ended) = own.split_at(own.partition_point(|alloc| !alloc.terminal()));
    let place = |alloc: &'a Allocation| (runs_everywhere(job).then_some(alloc.node_id), &alloc.name);
    let mut newest = BTreeMap::new();
    for &alloc in ended {
        newest.entry(place(alloc)).or_insert(alloc);
    }
    newest.retain(|_, alloc| {
        let count = job.group(&alloc.task_group).map_or(0, |group| group.count.unsigned_abs());
        let wanted = !job.stop && alloc.index().is_some_and(|index| index < count);
        let ended_itself = alloc.desired_status == DesiredStatus::Run
            || (alloc.client_status == ClientStatus::Failed && !runs_everywhere(job));
        alloc.next_allocation.is_nil() && wanted && ended_itself
    });
    for alloc in alive {
        newest.remove(&place(alloc));
    }
    alive.iter().copied().chain(newest.into_values()).collect()
}
