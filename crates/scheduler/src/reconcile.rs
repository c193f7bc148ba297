//! Compares a job with its existing allocations to decide what must change. It does not choose nodes.

pub mod classify;
pub mod group;
pub mod in_place_update;
pub mod names;
pub mod reschedule;

use std::collections::BTreeMap;
use std::sync::Arc;

use model::eval::DesiredUpdates;
use model::id::{AllocId, EvalId, JobKey, NodeId};
use model::plan::{Mark, PlannedStop, Rescheduled};
use model::{Allocation, ClientStatus, Deployment, Job, Trigger};
use state::State;

pub(crate) const NOT_NEEDED: &str = "alloc not needed due to job update";
pub(crate) const UPDATED: &str = "alloc is being updated due to job update";
pub(crate) const MIGRATED: &str = "alloc is being migrated";
pub(crate) const LOST: &str = "alloc is lost since its node is down";
const UNKNOWN: &str = "alloc is unknown since its node is disconnected";
const RESCHEDULED: &str = "alloc was rescheduled because it failed";
const RECONNECTED: &str = "alloc not needed due to disconnected client reconnect";

/// An allocation to place.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PlacementRequest {
    /// The index in the allocation's name.
    pub index: u64,
    /// The allocation that it replaces.
    pub previous: AllocId,
    /// Use the predecessor's job version.
    pub keeps_version: bool,
    pub canary: bool,
    /// Set when it replaces a failed allocation.
    pub rescheduled: Option<Rescheduled>,
    /// Nodes on which predecessors failed.
    pub avoid: Vec<NodeId>,
    /// The node with the predecessor's data.
    pub prefer: Option<NodeId>,
    /// The required node, for system jobs.
    pub only: Option<NodeId>,
    /// The allocation to stop, but only if this placement succeeds.
    pub instead_of: Option<PlannedStop>,
}

/// A request for a delayed evaluation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FollowUp {
    /// Due time, ns since 1970.
    pub at_ns: i64,
    /// Why the evaluation is made.
    pub trigger: Trigger,
    /// Updates to the allocations that wait for the evaluation.
    pub marks: Vec<Mark>,
}

/// What should change in one group.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GroupChanges {
    pub name: String,
    /// Allocations to stop.
    pub stops: Vec<PlannedStop>,
    /// Allocations to make.
    pub wanted: Vec<PlacementRequest>,
    /// Allocations to update in place.
    pub in_place: Vec<AllocId>,
    /// Updates to allocations that stay.
    pub marks: Vec<Mark>,
    pub later: Vec<FollowUp>,
    /// The changes need a deployment.
    pub rolls_out: bool,
    /// Canaries that the deployment asks for.
    pub canaries: i64,
    /// The counts for plan annotations.
    pub updates: DesiredUpdates,
}

impl GroupChanges {
    pub(crate) fn stop(
        &mut self,
        alloc: &Allocation,
        description: &str,
        client_status: Option<ClientStatus>,
    ) {
        self.stops.push(planned_stop(alloc, description, client_status));
    }
}

pub(crate) fn planned_stop(
    alloc: &Allocation,
    description: &str,
    client_status: Option<ClientStatus>,
) -> PlannedStop {
    PlannedStop {
        alloc_id: alloc.id,
        description: description.to_owned(),
        client_status,
        ..PlannedStop::default()
    }
}

#[derive(Clone, Copy)]
pub struct ReconcileInput<'a> {
    pub state: &'a State,
    pub key: &'a JobKey,
    /// The job; `None` when nothing of it should run.
    pub job: Option<&'a Job>,
    /// This version's newest deployment that has not succeeded.
    pub deployment: Option<&'a Deployment>,
    /// A deployment of this version has succeeded.
    pub rolled_out: bool,
    pub eval_id: EvalId,
    /// Now, ns since 1970.
    pub now_ns: i64,
}

impl<'a> ReconcileInput<'a> {
    /// The job's allocations by group, in the order of their ids.
    pub(crate) fn by_group(&self) -> BTreeMap<&'a str, Vec<&'a Arc<Allocation>>> {
        let mut groups: BTreeMap<&str, Vec<&Arc<Allocation>>> = BTreeMap::new();
        for alloc in self.state.allocs_of_job(self.key) {
            groups.entry(&alloc.task_group).or_default().push(alloc);
        }
        groups
    }
}

/// Compares a service or batch job with its existing allocations.
pub fn reconcile(input: &ReconcileInput<'_>) -> Vec<GroupChanges> {
    let mut existing = input.by_group();
    let mut changes = Vec::new();
    if let Some(job) = input.job {
        for group in &job.task_groups {
            let allocs = existing.remove(group.name.as_str()).unwrap_or_default();
            changes.push(group::reconcile(input, job, group, &allocs));
        }
    }
    // What is left belongs to groups that the job does not have (any more).
    changes.extend(existing.into_iter().map(|(name, allocs)| stop_all(input.state, name, &allocs)));
    changes
}

/// How many allocations may be replaced now: `max_parallel` minus those with undecided health, or none if one is
/// unhealthy.
pub(crate) fn update_limit<'a>(max_parallel: i64, watched: impl Iterator<Item = &'a Allocation>) -> usize {
    let mut room = usize::try_from(max_parallel).unwrap_or(0);
    for alloc in watched {
        match alloc.deployment_status.and_then(|status| status.healthy) {
            Some(true) => {}
            Some(false) => return 0,
            None => room = room.saturating_sub(1),
        }
    }
    room
}

/// Stops everything of a group.
pub(crate) fn stop_all(state: &State, name: &str, allocs: &[&Arc<Allocation>]) -> GroupChanges {
    let mut group = GroupChanges { name: name.to_owned(), ..GroupChanges::default() };
    for alloc in allocs.iter().filter(|alloc| !alloc.terminal()) {
        match state.node(alloc.node_id).is_none_or(|node| node.is_down()) {
            true => group.stop(alloc, LOST, Some(ClientStatus::Lost)),
            false => group.stop(alloc, NOT_NEEDED, None),
        }
    }
    group.updates.stop = group.stops.len() as u64;
    group
}
