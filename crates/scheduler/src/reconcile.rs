//! Compares a job with its existing allocations to decide what must change. It does not choose nodes.

mod group;
pub mod in_place_update;
pub(crate) mod presence;
mod reconnect;
pub mod reschedule;
pub(crate) mod rollout;
pub(crate) mod slot;
pub(crate) mod staying;
mod timers;

use std::collections::BTreeMap;
use std::sync::Arc;

use model::eval::DesiredUpdates;
use model::id::{AllocId, JobKey, NodeId};
use model::job::limits::CANARIES_MAX;
use model::plan::{Mark, PlannedStop, Rescheduled};
use model::{Allocation, ClientStatus, Deployment, Evaluation, Job, JobType, Trigger};
use state::State;

use crate::kind;
use presence::Presence;
use staying::Staying;

pub(crate) const NOT_NEEDED: &str = "alloc not needed due to job update";
pub(crate) const UPDATED: &str = "alloc is being updated due to job update";
pub(crate) const MIGRATED: &str = "alloc is being migrated";
pub(crate) const LOST: &str = "alloc is lost since its node is down";
const RESCHEDULED: &str = "alloc was rescheduled because it failed";
const RECONNECTED: &str = "alloc not needed due to disconnected client reconnect";

/// An allocation to place.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PlacementRequest {
    /// The index in the allocation's name.
    pub index: u64,
    /// The allocation that it replaces.
    pub previous: AllocId,
    /// Set to place this version instead of the job's newest.
    pub older_version: Option<u64>,
    pub urgency: Urgency,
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

/// The order in which placements get the room that there is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Urgency {
    Canary,
    Replacement,
    #[default]
    New,
    Update,
    Migration,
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
    /// When allocations have to be examined again, ns since 1970, and why.
    timers: BTreeMap<AllocId, (i64, Trigger)>,
    /// The changes need a deployment.
    pub rolls_out: bool,
    /// Healthy allocations that the deployment asks for.
    pub total: i64,
    /// Canaries that the deployment asks for.
    pub canaries: i64,
    /// The counts for plan annotations.
    pub updates: DesiredUpdates,
}

impl GroupChanges {
    pub(crate) fn new(name: &str) -> Self {
        GroupChanges { name: name.to_owned(), ..GroupChanges::default() }
    }

    fn stop(&mut self, alloc: &Allocation, description: &str, client_status: Option<ClientStatus>) {
        let description = description.to_owned();
        self.stops.push(PlannedStop {
            alloc_id: alloc.id,
            description,
            client_status,
            ..PlannedStop::default()
        });
    }

    /// Takes back what a group that waits may not do. Its totals stay, for a deployment that another group begins.
    fn hold_back(&mut self) {
        self.in_place.clear();
        self.updates.ignore += std::mem::take(&mut self.updates.in_place_update);
        self.rolls_out = false;
    }

    /// Stops an allocation that gets no replacement.
    pub(crate) fn stop_needless(
        &mut self,
        input: &ReconcileInput<'_>,
        alloc: &Allocation,
        description: &str,
    ) {
        self.stops.push(input.stop_of(alloc, description));
        self.updates.stop += 1;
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
    pub eval: &'a Evaluation,
    /// Now, ns since 1970.
    pub now_ns: i64,
}

impl<'a> ReconcileInput<'a> {
    /// True if the version may change nothing in this region, because other regions come first.
    pub(crate) fn awaits_turn(&self) -> bool {
        self.deployment.is_some_and(|deployment| deployment.awaits_turn)
    }

    /// True for an allocation that the version does not want, and that stays until this region's turn. One that
    /// has been replaced while its node was away does not stay: it would run beside its successor.
    pub(crate) fn spares(&self, alloc: &Allocation) -> bool {
        let succeeds = |other: &Allocation| {
            other.name == alloc.name && other.create_index > alloc.create_index && !other.terminal()
        };
        self.awaits_turn()
            && self.job.is_some_and(|job| job.create_index == alloc.job_create_index)
            && !alloc.desired_transition.should_migrate()
            && (alloc.next_allocation.is_nil()
                || !self.state.allocs_of_job(self.key).any(|other| succeeds(other)))
    }

    /// The stop of an allocation. One that is only waited for is lost with it.
    pub(crate) fn stop_of(&self, alloc: &Allocation, description: &str) -> PlannedStop {
        let client_status = presence::is_lost_when_stopped(self, alloc).then_some(ClientStatus::Lost);
        PlannedStop {
            alloc_id: alloc.id,
            description: description.to_owned(),
            client_status,
            ..PlannedStop::default()
        }
    }
}

/// Compares a job with its existing allocations.
pub fn reconcile(input: &ReconcileInput<'_>) -> Vec<GroupChanges> {
    let mut existing: BTreeMap<&str, Vec<&Arc<Allocation>>> = BTreeMap::new();
    for alloc in input.state.allocs_of_job(input.key) {
        existing.entry(&alloc.task_group).or_default().push(alloc);
    }
    let mut changes = Vec::new();
    if let Some(job) = input.job {
        let mut staying = Staying::new(input.state, job);
        // A job that was stored before there was this limit may ask for more.
        let mut canaries_left = CANARIES_MAX;
        for group in &job.task_groups {
            let canaries_max =
                group.update.as_ref().map_or(0, |update| update.canary).clamp(0, canaries_left);
            canaries_left -= canaries_max;
            let allocs = existing.remove(group.name.as_str()).unwrap_or_default();
            let mut own = match job.kind {
                // A child that was queued again has ended allocations, which must not be replaced yet.
                _ if job.is_queued() => GroupChanges::new(&group.name),
                JobType::System | JobType::Sysbatch => {
                    kind::system::reconcile(input, job, group, &allocs, &mut staying)
                }
                _ => group::reconcile(input, job, group, &allocs, &mut staying, canaries_max),
            };
            if job.holds(group) {
                own.hold_back();
            }
            changes.push(own);
        }
    }
    // What is left belongs to groups that the job does not have (any more).
    changes.extend(existing.into_iter().map(|(name, allocs)| stop_all(input, name, &allocs)));
    changes
}

/// Stops everything of a group.
pub(crate) fn stop_all(input: &ReconcileInput<'_>, name: &str, allocs: &[&Arc<Allocation>]) -> GroupChanges {
    let mut group = GroupChanges::new(name);
    for alloc in allocs {
        if group.follow_node(input, alloc) != Presence::Gone && !input.spares(alloc) {
            group.stops.push(input.stop_of(alloc, NOT_NEEDED));
        }
    }
    group.updates.stop = group.stops.len() as u64;
    group
}
