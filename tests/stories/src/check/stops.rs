//! Finds the healthy allocations of older versions that a plan stops. It does not read the reasons that the plan gives.

use model::alloc::alloc_name;
use model::plan::Placement;
use model::{Allocation, DesiredStatus, Job, Plan, TaskGroup};
use state::State;

use super::{
    Checker, Excuse, Place, allocs_of, allows, is_canary, is_of, is_surplus, on_every_node, place, serves,
    verdict,
};

/// One group's part of a plan, with the state that the plan was made from.
#[derive(Clone, Copy)]
pub(super) struct GroupPlan<'a> {
    pub(super) state: &'a State,
    pub(super) plan: &'a Plan,
    pub(super) job: &'a Job,
    pub(super) group: &'a TaskGroup,
}

pub(super) struct Stop<'a> {
    pub(super) alloc: &'a Allocation,
    /// That of its successor, which differs if a lower count has left it a name beyond the count.
    pub(super) place: Place,
    /// Set if something else than the update explains the stop.
    pub(super) excuse: Option<Excuse>,
}

impl<'a> GroupPlan<'a> {
    /// The group's allocations that the plan does not stop, also those that have ended.
    pub(super) fn staying(&self) -> impl Iterator<Item = &'a Allocation> {
        self.allocs().filter(|alloc| !self.stops(alloc))
    }

    pub(super) fn placements(&self) -> impl Iterator<Item = &'a Placement> {
        self.plan.placements.iter().filter(|placed| placed.task_group == self.group.name)
    }

    fn allocs(&self) -> impl Iterator<Item = &'a Allocation> {
        let all = allocs_of(self.state, self.job.key()).map(|alloc| &**alloc);
        all.filter(|alloc| alloc.task_group == self.group.name)
    }

    fn stops(&self, alloc: &Allocation) -> bool {
        self.plan.stops.iter().any(|stop| stop.alloc_id == alloc.id)
    }

    /// True if a later allocation of this name serves, and has the only copy of files that it has written.
    fn has_stand_in_with_own_files(&self, alloc: &Allocation) -> bool {
        let has_own_files = |other: &Allocation| {
            other.found_files().into_iter().flatten().any(|directory| !other.expects_files_in(directory))
        };
        let mut later = self
            .staying()
            .filter(|other| other.name == alloc.name && other.create_index > alloc.create_index);
        later.any(|other| serves(self.state, other) && has_own_files(other))
    }

    fn successor(&self, alloc: &Allocation) -> Option<&'a Placement> {
        self.placements().find(|placed| placed.previous == alloc.id)
    }
}

impl Checker {
    pub(super) fn healthy_stops<'a>(&self, planned: &GroupPlan<'a>) -> Vec<Stop<'a>> {
        let GroupPlan { state, job, group, .. } = *planned;
        // For each allocation that a lower count keeps beyond the count, it removes one below the count.
        let mut kept_instead = planned.allocs().filter(|alloc| {
            is_surplus(job, alloc)
                && alloc.desired_status == DesiredStatus::Run
                && (!planned.stops(alloc) || planned.successor(alloc).is_some() || alloc.is_moving())
        });
        let mut stops = Vec::new();
        for alloc in
            planned.allocs().filter(|alloc| planned.stops(alloc) && self.serves_outdated(state, job, alloc))
        {
            let successor = planned.successor(alloc);
            let excuse = if job.stop || alloc.job_create_index != job.create_index {
                continue;
            } else if on_every_node(job) && state.node(alloc.node_id).is_some_and(|node| !allows(group, node))
            {
                Some(Excuse::ExcludedNode)
            } else if self.restores.came_too_late(state, alloc) {
                Some(Excuse::LateNode)
            } else if successor.is_some() {
                None
            } else if !on_every_node(job)
                && self.has_rival_after_disconnect(alloc)
                && (!planned.is_out_of_service(&place(alloc)) || planned.has_stand_in_with_own_files(alloc))
            {
                // The other one serves on, so this is no update.
                continue;
            } else {
                let is_removed = planned.is_out_of_service(&place(alloc));
                (is_surplus(job, alloc) || is_removed && kept_instead.next().is_some())
                    .then_some(Excuse::LowerCount)
            };
            let mut place = place(alloc);
            if let Some(successor) = successor {
                place.0 = alloc_name(&job.id, &group.name, successor.index);
            }
            stops.push(Stop { alloc, place, excuse });
        }
        stops
    }

    /// True for a healthy allocation of an older version that serves, and is neither a canary nor about to move.
    pub(super) fn serves_outdated(&self, state: &State, job: &Job, alloc: &Allocation) -> bool {
        self.availability.once_healthy.contains(&alloc.id)
            && verdict(alloc) != Some(false)
            && serves(state, alloc)
            && !(is_of(job, alloc) || is_canary(alloc) || alloc.is_moving())
    }

    fn has_rival_after_disconnect(&self, alloc: &Allocation) -> bool {
        let namesakes = self.allocs.values().filter(|other| other.name == alloc.name && other.id != alloc.id);
        let mut rivals = namesakes.filter(|other| other.occupies() && !is_canary(other));
        rivals.any(|other| !other.status_changes.is_empty() || !alloc.status_changes.is_empty())
    }
}
