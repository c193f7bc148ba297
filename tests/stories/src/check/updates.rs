//! Availability for updates: a plan stops few healthy allocations, never the last, and none before the promotion.

use std::collections::BTreeSet;

use model::alloc::alloc_name;
use model::{Allocation, ClientStatus, DeploymentStatus, DesiredStatus, JobType, Plan};
use state::State;

use super::stops::{GroupPlan, Stop};
use super::{
    Checker, Excuse, Place, describe, is_canary, is_healthy, is_of, is_surplus, is_wanted, on_every_node,
    place, runs, serves, version,
};

impl Checker {
    pub(super) fn update_stops_few(&mut self, state: &State, plan: &Plan) {
        let Some(job) = state.job(&plan.job).filter(|_| !plan.stops.is_empty()) else { return };
        for stop in &plan.stops {
            self.availability.planned_updates.remove(&stop.alloc_id);
        }
        for group in &job.task_groups {
            let planned = GroupPlan { state, plan, job, group };
            let mut stops = self.healthy_stops(&planned);
            for stop in stops.iter().filter(|stop| stop.excuse.is_none()) {
                self.availability.planned_updates.insert(stop.alloc.id, stop.place.clone());
            }
            // An allocation that makes way for its promoted canary takes nothing away.
            stops.retain(|stop| planned.is_out_of_service(&stop.place));
            if self.objection(&planned, &stops).is_none() {
                continue;
            }
            stops.retain(|stop| !stop.excuse.is_some_and(|excuse| excuse.covers(true)));
            if let Some(rule) = self.objection(&planned, &stops) {
                self.broken("Availability", rule, describe(stops[0].alloc));
            }
        }
    }

    /// The rule that these stops break together with the version's earlier ones.
    fn objection(&self, planned: &GroupPlan<'_>, stops: &[Stop<'_>]) -> Option<&'static str> {
        let GroupPlan { job, group, state, .. } = *planned;
        let update = group.update.as_ref()?;
        if stops.is_empty() || Excuse::NoLimit.covers(update.max_parallel == 0) {
            return None;
        }
        let earlier = self.availability.updated.get(&version(job)).into_iter().flatten();
        let mut lacking: BTreeSet<&Place> = earlier.filter(|at| planned.is_out_of_service(at)).collect();
        lacking.extend(stops.iter().map(|stop| &stop.place));
        let without_node = planned.places_without_node();
        if lacking.len() as i64 > update.max_parallel {
            lacking.retain(|at| {
                !Excuse::PlaceWithoutNode.covers(without_node.contains(&at.0) || planned.lacks_stand_in(at))
            });
        }
        // A lower count may give up a place that has failed, and keep one beyond the count for it.
        let mut stand_ins = planned
            .staying()
            .filter(|alloc| is_surplus(job, alloc) && serves(state, alloc) && is_wanted(alloc));
        if lacking.len() as i64 > update.max_parallel {
            lacking
                .retain(|at| !Excuse::LowerCount.covers(planned.gives_up(at) && stand_ins.next().is_some()));
        }
        let mut troubled = self.availability.troubled.get(&version(job)).into_iter().flatten();
        let is_promoted = self.deployments_of(job).any(|deployment| {
            deployment.status == DeploymentStatus::Successful
                || deployment.task_groups.values().any(|group| group.promoted)
        });
        if lacking.len() as i64 > update.max_parallel {
            Some("an update stops more than max_parallel")
        } else if update.max_parallel < group.count
            && !without_node.is_empty()
            && !planned.staying().any(|alloc| runs(state, alloc))
            && !Excuse::Overruled.covers(job.excused.is_some())
        {
            Some("an update stops the last copy while a place has no node")
        } else if troubled.any(|at| planned.is_out_of_service(at))
            && !Excuse::StableVersion.covers(job.stable)
        {
            Some("an update goes on after a crash")
        } else if job.kind == JobType::Service
            && update.canary > 0
            && !is_promoted
            && !Excuse::AutomaticRevert.covers(self.finality.is_reverted_to(job))
        {
            Some("an update stops one before the promotion")
        } else {
            None
        }
    }
}

impl GroupPlan<'_> {
    /// True for a place of this group in which nothing serves after the plan.
    pub(super) fn is_out_of_service(&self, at: &Place) -> bool {
        let GroupPlan { state, job, group, .. } = *self;
        let serves = |alloc: &Allocation| match is_of(job, alloc) {
            true => is_healthy(state, alloc),
            false => !is_canary(alloc) && runs(state, alloc),
        };
        at.0.starts_with(&format!("{}.{}[", job.id, group.name))
            && (at.1.is_nil() || state.node(at.1).is_some_and(|node| node.ready()))
            && !self.staying().any(|alloc| alloc.name == at.0 && place(alloc) == *at && serves(alloc))
    }

    /// True if a service's place has no allocation after the plan.
    fn gives_up(&self, at: &Place) -> bool {
        let name = |index| alloc_name(&self.job.id, &self.group.name, index);
        at.1.is_nil()
            && !self.staying().any(|alloc| alloc.name == at.0 && is_wanted(alloc))
            && !self.placements().any(|placed| name(placed.index) == at.0)
    }

    /// True if a service's place has only allocations that cannot be reached and may be replaced, and gets no other.
    fn lacks_stand_in(&self, at: &Place) -> bool {
        let mut own = self
            .staying()
            .filter(|alloc| alloc.name == at.0 && alloc.desired_status == DesiredStatus::Run)
            .peekable();
        at.1.is_nil()
            && own.peek().is_some()
            && own.all(|alloc| alloc.client_status == ClientStatus::Unknown && super::is_replaceable(alloc))
            && !self
                .placements()
                .any(|placed| alloc_name(&self.job.id, &self.group.name, placed.index) == at.0)
    }

    /// The names that have no allocation after the plan, if the group is then smaller than its count.
    fn places_without_node(&self) -> BTreeSet<String> {
        let GroupPlan { job, group, .. } = *self;
        let name = |index| alloc_name(&job.id, &group.name, index);
        let holds_its_place = |alloc: &&Allocation| {
            alloc.desired_status == DesiredStatus::Run
                && !matches!(alloc.client_status, ClientStatus::Lost | ClientStatus::Complete)
        };
        let kept = self.staying().filter(holds_its_place).map(|alloc| alloc.name.clone());
        let filled: BTreeSet<_> = kept.chain(self.placements().map(|placed| name(placed.index))).collect();
        if on_every_node(job) || filled.len() as i64 >= group.count {
            return BTreeSet::new();
        }
        (0..group.count.unsigned_abs()).map(name).filter(|name| !filled.contains(name)).collect()
    }
}
