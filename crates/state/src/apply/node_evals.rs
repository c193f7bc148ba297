//! Creates the evaluations that a change of a node calls for. Doing this in `apply` ensures that no recent placement
//! is missed.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::id::{EvalId, JobKey, NodeId};
use model::{Evaluation, Job, JobStatus, JobType, Trigger};
use sorting::Inserted;

use super::Tx;
use super::eval::pending_eval;
use crate::Rule;
use crate::command::Seed;

type Jobs = BTreeMap<JobKey, Option<Arc<Job>>>;

impl Tx<'_> {
    /// Evaluates each job with a live allocation on the node, and each system job that the change concerns.
    pub(super) fn evaluate_node(&mut self, id: NodeId, seed: Seed) -> Vec<EvalId> {
        let is_exact = self.has_rule(Rule::NodesEvaluateWhatTheyConcern);
        let ready = self.state.node(id).is_some_and(|node| node.ready());
        let mut jobs = self.system_rollouts();
        for key in self.state.jobs.on_every_node.iter().filter(|_| ready) {
            let job =
                self.state.job(key).filter(|job| is_active(job) && !(is_exact && self.has_finished(job)));
            jobs.insert(key.clone(), job.cloned());
        }
        for alloc in self.state.allocs_of_node(id).filter(|alloc| alloc.occupies()) {
            let job = self.state.job(&alloc.job_key());
            // The allocations of a stopped or purged job can be lost too.
            let job = match is_exact {
                true => job.or(Some(&alloc.job)).filter(|job| !(ready && self.has_finished(job))),
                false => job.filter(|job| is_active(job)),
            };
            jobs.insert(alloc.job_key(), job.cloned());
        }
        self.evaluate_for_node(id, jobs, seed)
    }

    /// Tells the system jobs that are being deployed, or wait for room, that the node takes no more allocations.
    pub(super) fn evaluate_system_rollouts(&mut self, id: NodeId, seed: Seed) {
        self.evaluate_for_node(id, self.system_rollouts(), seed);
    }

    fn system_rollouts(&self) -> Jobs {
        let deploying = |key: &&JobKey| {
            self.has_rule(Rule::NodesEvaluateWhatTheyConcern)
                && self.state.jobs.tally(key).deployments_active > 0
                || self.has_rule(Rule::SystemJobsAwaitOnlyReadyNodes)
                    && self.state.job(key).is_some_and(|job| job.kind == JobType::System)
                    && self.state.evals_of_job(key).any(|eval| eval.status == model::EvalStatus::Blocked)
        };
        let keys = self.state.jobs.on_every_node.iter().filter(deploying);
        keys.map(|key| (key.clone(), self.state.job(key).cloned())).inserted()
    }

    /// A sysbatch job that has never found a node still waits for one, unless it is a single launch of another job.
    pub(super) fn has_finished(&self, job: &Job) -> bool {
        let counts =
            |alloc: &model::Allocation| alloc.is_of(job) || !self.has_rule(Rule::EachVersionAwaitsANode);
        let had_its_turn =
            || !job.parent_id.is_empty() || self.state.allocs_of_job(&job.key()).any(|alloc| counts(alloc));
        job.kind == JobType::Sysbatch && job.status == JobStatus::Dead && had_its_turn()
    }

    /// True for a finished sysbatch job that is evaluated only for what became of a node. It stays dead, and so the
    /// scheduler does not run it on the nodes that have joined since.
    pub(super) fn stays_finished(&self, job: &Job) -> bool {
        use Trigger::{MaxDisconnectTimeout, NodeDrain, NodeUpdate, Reconnect};
        let is_about_node = |why| matches!(why, NodeUpdate | NodeDrain | Reconnect | MaxDisconnectTimeout);
        self.has_rule(Rule::FinishedSysbatchStaysDead)
            && self.has_finished(job)
            && self
                .state
                .evals_of_job(&job.key())
                .all(|eval| eval.terminal() || is_about_node(eval.triggered_by))
    }

    /// A key without a job gets no evaluation, but keeps its number, because the numbers decide the ids.
    pub(super) fn evaluate_for_node(&mut self, id: NodeId, jobs: Jobs, seed: Seed) -> Vec<EvalId> {
        let node_modify_index = self.state.node(id).map_or(self.index, |node| node.modify_index);
        let mut ids = Vec::new();
        for (number, job) in (0..).zip(jobs.into_values()) {
            let Some(job) = job else { continue };
            let eval = Evaluation {
                node_id: id,
                node_modify_index,
                trace: self.trace.to_owned(),
                ..pending_eval(seed.eval_id(number), &job, Trigger::NodeUpdate)
            };
            ids.push(eval.id);
            self.put_eval(eval);
        }
        ids
    }
}

pub(super) fn is_active(job: &Job) -> bool {
    !job.stop && !job.launches_children()
}
