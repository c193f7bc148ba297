//! Compares a job with its existing allocations to decide what must change. It does not choose nodes.

pub(crate) mod canaries;
mod group;
pub mod in_place_update;
mod job;
pub(crate) mod place;
pub(crate) mod presence;
mod reconnect;
pub mod reschedule;
pub(crate) mod rollout;
mod slot;
pub(crate) mod staying;

use std::collections::{BTreeMap, BTreeSet};

use model::alloc::Leaving;
use model::eval::DesiredUpdates;
use model::id::{AllocId, JobKey, NodeId};
use model::plan::{Mark, PlannedStop, Rescheduled};
use model::{Allocation, ClientStatus, Deployment, Evaluation, Job, Trigger};
use state::State;

pub use job::reconcile;
use place::Place;

use crate::stops::StopWait;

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
    /// What becomes of each place. Those that start are in the order in which they get the room that there is.
    pub places: Vec<Place>,
    /// Allocations to update in place.
    pub in_place: Vec<AllocId>,
    /// Updates to allocations that stay.
    pub marks: Vec<Mark>,
    /// When allocations have to be examined again, ns since 1970, and why.
    pub(crate) timers: BTreeMap<AllocId, (i64, Trigger)>,
    /// The changes need a deployment.
    pub rolls_out: bool,
    /// Set if the update cannot go on before other members serve.
    pub wait: Option<StopWait>,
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

    pub(crate) fn stop(&mut self, alloc: &Allocation, why: Leaving) {
        self.stops.push(PlannedStop::new(alloc, why, None));
    }

    pub(crate) fn update_in_place(&mut self, alloc: &Allocation) {
        self.in_place.push(alloc.id);
        self.updates.in_place_update += 1;
    }

    /// Stops an allocation that gets no replacement.
    pub(crate) fn stop_needless(&mut self, input: &ReconcileInput<'_>, alloc: &Allocation, why: Leaving) {
        self.stops.push(input.stop_of(alloc, why));
        self.updates.stop += 1;
    }

    /// Asks for an evaluation at this time, ns since 1970. Of an allocation's times only the earliest counts.
    fn look_again(&mut self, alloc: AllocId, at_ns: i64, trigger: Trigger) {
        let timer = self.timers.entry(alloc).or_insert((at_ns, trigger));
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
    /// `None` asks what happens without a further evaluation.
    pub eval: Option<&'a Evaluation>,
    /// Now, ns since 1970.
    pub now_ns: i64,
    /// By group, the indexes of the places that are known to find no room.
    pub without_room: &'a BTreeMap<String, BTreeSet<u64>>,
}

impl ReconcileInput<'_> {
    /// The stop of an allocation. One that is only waited for is lost with it.
    pub(crate) fn stop_of(&self, alloc: &Allocation, why: Leaving) -> PlannedStop {
        let status = presence::is_lost_when_stopped(self, alloc).then_some(ClientStatus::Lost);
        PlannedStop::new(alloc, why, status)
    }
}
