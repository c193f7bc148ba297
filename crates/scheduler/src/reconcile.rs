//! Compares a job with its existing allocations to decide what must change. It does not choose nodes.

pub(crate) mod canaries;
mod group;
pub mod in_place_update;
pub(crate) mod presence;
mod reconnect;
pub mod reschedule;
pub(crate) mod rollout;
mod slot;
pub(crate) mod staying;

use std::collections::BTreeMap;
use std::sync::Arc;

use model::alloc::Leaving;
use model::eval::DesiredUpdates;
use model::id::{AllocId, JobKey, NodeId};
use model::job::limits::CANARIES_MAX;
use model::plan::{Mark, PlannedStop, Rescheduled};
use model::{Allocation, ClientStatus, Deployment, Evaluation, Job, JobType, TaskGroup, Trigger};
use state::{Gate, State};

use crate::kind;
use presence::Presence;
use rollout::Rollout;
use staying::Staying;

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
    pub(crate) timers: BTreeMap<AllocId, (i64, Trigger)>,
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

    fn stop(&mut self, alloc: &Allocation, why: Leaving) {
        self.stops.push(PlannedStop::new(alloc, why, None));
    }

    /// Stops an allocation that gets no replacement.
    pub(crate) fn stop_needless(&mut self, input: &ReconcileInput<'_>, alloc: &Allocation, why: Leaving) {
        self.stops.push(input.stop_of(alloc, why));
        self.updates.stop += 1;
    }

    /// Asks for an evaluation at this time, ns since 1970. Of an allocation's times only the earliest counts.
    fn look_again(&mut self, alloc: &Allocation, at_ns: i64, trigger: Trigger) {
        let timer = self.timers.entry(alloc.id).or_insert((at_ns, trigger));
        *timer = (at_ns, trigger).min(*timer);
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
    /// By group, how many of the names that never had an allocation are known to find no room.
    pub without_room: &'a BTreeMap<String, usize>,
}

impl ReconcileInput<'_> {
    /// The stop of an allocation. One that is only waited for is lost with it.
    pub(crate) fn stop_of(&self, alloc: &Allocation, why: Leaving) -> PlannedStop {
        let status = presence::is_lost_when_stopped(self, alloc).then_some(ClientStatus::Lost);
        PlannedStop::new(alloc, why, status)
    }
}

/// Compares a job with its existing allocations.
pub fn reconcile(input: &ReconcileInput<'_>) -> Vec<GroupChanges> {
    let is_undecided = input.job.and_then(Job::kept_version).is_some();
    let changes = compare(input, is_undecided || input.deployment.is_some_and(Deployment::keeps_surplus));
    let begins_with_canaries = input.deployment.is_none() && changes.iter().any(|group| group.canaries > 0);
    if begins_with_canaries { compare(input, true) } else { changes }
}

fn compare(input: &ReconcileInput<'_>, keeps_surplus: bool) -> Vec<GroupChanges> {
    let mut existing: BTreeMap<&str, Vec<&Arc<Allocation>>> = BTreeMap::new();
    for alloc in input.state.allocs_of_job(input.key) {
        existing.entry(&alloc.task_group).or_default().push(alloc);
    }
    let mut changes = Vec::new();
    if let Some(job) = input.job {
        // While the surplus is kept, a group that the version removes is one with a count of 0.
        let removed = existing.iter().filter(|(name, _)| keeps_surplus && job.group(name).is_none());
        let removed = removed.filter_map(|(_, allocs)| allocs[0].group());
        let removed: Vec<_> = removed.map(|group| TaskGroup { count: 0, ..group.clone() }).collect();
        let mut staying = Staying::new(input.state, job);
        // A job that was stored before there was this limit may ask for more.
        let mut canaries_left = CANARIES_MAX;
        for group in job.task_groups.iter().chain(&removed) {
            let canaries_max =
                group.update.as_ref().map_or(0, |update| update.canary).clamp(0, canaries_left);
            canaries_left -= canaries_max;
            let allocs = existing.remove(group.name.as_str()).unwrap_or_default();
            let rollout = Rollout::new(input, job, group);
            changes.push(match job.kind {
                // A child that was queued again has ended allocations, which must not be replaced yet.
                _ if rollout.gate == Gate::Queue => GroupChanges::new(&group.name),
                JobType::System | JobType::Sysbatch => {
                    kind::system::reconcile(input, rollout, &allocs, &mut staying, keeps_surplus)
                }
                _ => group::reconcile(input, rollout, &allocs, &mut staying, canaries_max, keeps_surplus),
            });
        }
    }
    // What is left belongs to groups that the job does not have (any more).
    let why = if input.job.is_some() { Leaving::NotNeeded } else { Leaving::JobStopped };
    for (name, allocs) in existing {
        let mut group = GroupChanges::new(name);
        for alloc in allocs {
            if group.follow_node(input, alloc) != Presence::Gone {
                group.stop_needless(input, alloc, why);
            }
        }
        group.updates.stop = group.stops.len() as u64;
        changes.push(group);
    }
    changes
}
