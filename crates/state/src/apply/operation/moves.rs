//! Records the moves of a rebalancing, and the steps of moves, surges and rolling restarts.

use std::collections::{BTreeMap, BTreeSet};

use model::alloc::{AskedMove, Leaving};
use model::id::{AllocId, JobKey};
use model::{Allocation, Trigger};
use sorting::Inserted;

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

    /// The jobs of these allocations in which another paced stop has overtaken the leader's decision. It decides again.
    pub(super) fn overtaken_jobs<'i>(
        &self,
        ids: impl Iterator<Item = &'i AllocId>,
        seen_index: Option<u64>,
    ) -> BTreeSet<JobKey> {
        let Some(seen_index) = seen_index else { return BTreeSet::new() };
        let mut allocs = Vec::from_iter(ids.filter_map(|id| self.state.alloc(*id)));
        allocs.dedup_by(|one, next| (&one.namespace, &one.job_id) == (&next.namespace, &next.job_id));
        let mut jobs: BTreeSet<JobKey> = allocs.iter().map(|alloc| alloc.job_key()).inserted();
        jobs.retain(|key| self.state.is_budget_used_after(key, seen_index));
        jobs
    }

    pub(super) fn advance_moves(&mut self, steps: &MoveSteps, seen_index: Option<u64>) {
        let overtaken =
            self.overtaken_jobs(steps.begin.iter().chain(&steps.finish).chain(&steps.restart), seen_index);
        let mut turns = BTreeMap::<JobKey, BTreeSet<AllocId>>::new();
        for alloc in steps.restart.iter().filter_map(|id| self.state.alloc(*id)) {
            turns.entry(alloc.job_key()).or_default().insert(alloc.id);
        }
        for (key, ids) in turns.iter().filter(|(key, _)| !overtaken.contains(key)) {
            self.grant_turns(key, ids);
        }
        let is_current = |alloc: &Allocation| !overtaken.contains(&alloc.job_key());
        let mut jobs = BTreeSet::new();
        for id in &steps.begin {
            let version = |alloc: &Allocation| self.state.job(&alloc.job_key()).map(|job| job.version);
            let is_due = |alloc: &Allocation| {
                alloc.asked_move().is_some_and(|to| Some(to.job_version) == version(alloc))
            };
            if let Some(mut alloc) = self.unmarked(*id).filter(is_due).filter(is_current) {
                self.begin_move(&mut alloc);
                jobs.insert(self.put_moved(alloc));
            }
        }
        for id in &steps.finish {
            if let Some(mut alloc) = self.unmarked(*id).filter(Allocation::surges).filter(is_current) {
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
        if alloc.surges() || self.state.job(&alloc.job_key()).is_some_and(|job| alloc.would_surge(job)) {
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
