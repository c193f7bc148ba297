//! Records the moves of a rebalancing, and the steps of moves and surges.

use std::collections::BTreeSet;

use model::alloc::{AskedMove, Leaving};
use model::id::{AllocId, JobKey};
use model::{Allocation, ClientStatus, Trigger};

use crate::apply::Tx;
use crate::command::operation::MoveSteps;

impl Tx<'_> {
    /// Skips the moves whose allocation has ended or is moving already.
    pub(super) fn ask_moves(&mut self, moves: &[(AllocId, AskedMove)]) {
        for (number, (id, asked)) in (0..).zip(moves) {
            let asked = AskedMove { index: self.index, number, ..*asked };
            if let Some(mut alloc) =
                self.unmarked(*id).filter(|alloc| !alloc.surges() && alloc.asked_move().is_none())
            {
                alloc.change_pacing(|pacing| pacing.asked = Some(asked));
                self.put_moved(alloc);
            }
        }
    }

    pub(super) fn advance_moves(&mut self, steps: &MoveSteps) {
        let mut jobs = BTreeSet::new();
        for id in &steps.begin {
            let version = |alloc: &Allocation| self.state.job(&alloc.job_key()).map(|job| job.version);
            let is_due = |alloc: &Allocation| {
                alloc.asked_move().is_some_and(|to| Some(to.job_version) == version(alloc))
            };
            if let Some(mut alloc) = self.unmarked(*id).filter(is_due) {
                self.begin_move(&mut alloc);
                jobs.insert(self.put_moved(alloc));
            }
        }
        for id in &steps.finish {
            if let Some(mut alloc) = self.unmarked(*id).filter(Allocation::surges) {
                self.tell_to_migrate(&mut alloc);
                jobs.insert(self.put_moved(alloc));
            }
        }
        for id in &steps.cancel {
            let has_relief = |alloc: &Allocation| {
                let relief = alloc.surges().then(|| self.state.relief_of(alloc)).flatten();
                relief.is_some_and(|relief| !relief.went_wrong() && !relief.starts_after(alloc))
            };
            if let Some(mut alloc) = self.unmarked(*id).filter(|alloc| !has_relief(alloc)) {
                let surged = alloc.surges();
                alloc.next_allocation = if surged { AllocId::NIL } else { alloc.next_allocation };
                alloc.change_pacing(|pacing| (pacing.asked, pacing.surges) = (None, false));
                let key = self.put_moved(alloc);
                jobs.extend(surged.then_some(key));
            }
        }
        for key in jobs {
            if let Some(job) = self.state.job(&key).cloned() {
                self.evaluate(&job, Trigger::AllocStop);
            }
        }
    }

    /// Marks an allocation to leave its node: with a surge if its group wants one and the service relies on it.
    pub(super) fn begin_move(&self, alloc: &mut Allocation) {
        let job = self.state.job(&alloc.job_key());
        let wanted = job.and_then(|job| job.group(&alloc.task_group)).filter(|group| group.asks_for_surge());
        let possible = wanted.is_some_and(|new| {
            new.surge_obstacle().is_none() && alloc.group().is_some_and(|old| old.surge_obstacle().is_none())
        });
        let works = alloc.client_status == ClientStatus::Running && alloc.verdict() != Some(false);
        if alloc.surges() || possible && works && !alloc.is_canary() && !alloc.is_moving() {
            alloc.change_pacing(|pacing| pacing.surges = true);
        } else {
            self.tell_to_migrate(alloc);
        }
    }

    pub(super) fn tell_to_migrate(&self, alloc: &mut Allocation) {
        let is_drained = self.state.is_on_draining_node(alloc) || alloc.asked_move().is_none();
        self.note_leaving(alloc, if is_drained { Leaving::Drain } else { Leaving::Rebalance });
        alloc.desired_transition.migrate = Some(true);
    }

    /// A copy of an allocation that should run and has not been told to migrate.
    fn unmarked(&self, id: AllocId) -> Option<Allocation> {
        let alloc = self.state.alloc(id)?;
        (!alloc.terminal() && !alloc.desired_transition.should_migrate()).then(|| Allocation::clone(alloc))
    }

    fn put_moved(&mut self, alloc: Allocation) -> JobKey {
        let key = alloc.job_key();
        self.put_alloc(Allocation { modify_time_ns: self.now_ns, ..alloc }, true);
        key
    }
}
