//! RegionsTakeTurns, within one region: before its turn, a version neither starts nor stops anything.

use model::Plan;
use state::State;

use super::{Checker, describe, is_canary, runs};

impl Checker {
    pub(super) fn nothing_changes_before_the_turn(&mut self, state: &State, plan: &Plan) {
        let Some(job) = state.job(&plan.job).filter(|job| !job.rollout_id.is_nil()) else { return };
        if self.deployments_of(job).any(|deployment| !deployment.awaits_turn) {
            return;
        }
        if !plan.in_place.is_empty()
            || plan.placements.iter().any(|placement| placement.older_version.is_none())
        {
            self.broken("RegionsTakeTurns", "a version runs before its turn", job.id.clone());
        }
        for alloc in plan.stops.iter().filter_map(|stop| state.alloc(stop.alloc_id)) {
            let has_double = || {
                let mut others = state.allocs_of_job(&plan.job).filter(|other| other.id != alloc.id);
                others.any(|other| other.name == alloc.name && other.occupies())
            };
            let is_due = is_canary(alloc)
                || alloc.desired_transition.migrate == Some(true)
                || alloc.job_create_index != job.create_index
                || has_double();
            if runs(state, alloc) && !is_due {
                self.broken(
                    "RegionsTakeTurns",
                    "a version stops an allocation before its turn",
                    describe(alloc),
                );
            }
        }
    }
}
