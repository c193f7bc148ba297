//! Runs the scheduler on the cluster's state, as a single worker would.

use model::id::JobKey;
use model::{AllocUpdate, ClientStatus, EvalStatus, Evaluation, Job};
use scheduler::{Context, Decision};

use crate::Cluster;

impl Cluster {
    /// What the scheduler makes of an evaluation. Nothing is applied.
    pub fn decide(&mut self, eval: &Evaluation) -> Decision {
        let context = Context { now_ns: self.now_ns, seed: self.seed() };
        scheduler::process(&self.state, eval, &context)
    }

    /// What the scheduler would decide if this job were registered. The state stays as it is.
    pub fn preview(&mut self, job: Job) -> Decision {
        let (state, event_count) = (self.state.clone(), self.events.len());
        let eval = self.submit(job);
        // A periodic or parameterized job has no stored evaluation, but is planned like any other.
        let eval = self.state.eval(eval.id).map_or(eval, |eval| (**eval).clone());
        let decision = self.decide(&eval);
        self.state = state;
        self.events.truncate(event_count);
        decision
    }

    /// Processes evaluations that are due until none is left.
    ///
    /// # Panics
    /// Some are left after a thousand.
    pub fn work(&mut self) {
        for _ in 0..1_000 {
            let due =
                |eval: &Evaluation| eval.status == EvalStatus::Pending && eval.wait_until_ns <= self.now_ns;
            let Some(eval) = self.state.evals().find(|eval| due(eval)).cloned() else {
                return;
            };
            let decision = self.decide(&eval);
            let mut evals: Vec<Evaluation> =
                decision.blocked.into_iter().chain(decision.follow_ups).collect();
            evals.push(decision.eval);
            self.apply_plan(decision.plan, evals);
        }
        panic!("evaluations create evaluations without end");
    }

    /// Registers a job, and processes the evaluations that are due.
    pub fn register(&mut self, job: Job) -> JobKey {
        let key = self.submit(job).job_key();
        self.work();
        key
    }

    /// Applies a node's report, and processes the evaluations that are due.
    pub fn report(&mut self, update: AllocUpdate) {
        self.update_alloc(update);
        self.work();
    }

    /// Reports each pending allocation as running, or as complete if it is to stop.
    pub fn settle(&mut self) {
        for _ in 0..100 {
            let pending = self.state.allocs().filter(|alloc| alloc.client_status == ClientStatus::Pending);
            let starting: Vec<_> = pending.cloned().collect();
            if starting.is_empty() {
                return;
            }
            for alloc in starting {
                let status = if alloc.terminal() { ClientStatus::Complete } else { ClientStatus::Running };
                self.report(AllocUpdate { id: alloc.id, client_status: status, ..AllocUpdate::default() });
            }
        }
    }
}
