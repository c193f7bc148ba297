//! Holds a new version back for its queue or its dependencies, and lets it go in the command that ends the wait.

use std::sync::Arc;

use model::id::{JobKey, Seed};
use model::job::{Dependency, DependencyCondition, Hold};
use model::{Evaluation, Job, JobStatus, Trigger};
use uuid::Uuid;

use super::Tx;
use super::eval::pending_eval;
use crate::{Readiness, Refusal};

impl Tx<'_> {
    /// What a version that is being registered has to wait for.
    pub(super) fn first_hold(&self, job: &Job, existing: Option<&Job>) -> Option<Hold> {
        self.queue_hold(job, existing).or_else(|| self.state.dependency_hold(job, None))
    }

    /// A child keeps its place in the queue through a new version. One that had ended goes to the back.
    pub(super) fn queue_hold(&self, job: &Job, existing: Option<&Job>) -> Option<Hold> {
        if let Some(queued) = existing.filter(|old| old.is_queued() && !job.stop) {
            return queued.hold.as_deref().cloned();
        }
        let needs_place = !job.stop && existing.is_none_or(|old| old.status == JobStatus::Dead);
        let most = self.state.queue_limit(job).filter(|_| needs_place)?;
        let (running, waiting) = self.state.queue_lengths(&job.parent_key()?);
        (running >= most || waiting > 0).then(|| Hold { queued_index: self.index, ..Hold::default() })
    }

    /// Refuses a version that has to wait and removes a group that runs. Stopping that group would interrupt a service
    /// that was only renamed, and nothing could replace its allocations if it stayed.
    pub(super) fn strands_group(&self, job: &Job, existing: &Job) -> Option<Refusal> {
        let awaited = self.state.dependency_hold(job, None)?.awaited.into_iter().next()?;
        let is_removed = |name: &str| {
            !existing.stop
                && job.group(name).is_none()
                && existing.group(name).is_some_and(|group| group.count > 0)
        };
        let key = job.key();
        let mut wanted =
            self.state.allocs_of_job(&key).filter(|alloc| !alloc.terminal() || alloc.awaits_rescheduling());
        let group = &wanted.find(|alloc| is_removed(&alloc.task_group))?.task_group;
        let fault = format!(
            "this version removes the running group \"{group}\", and would wait until {awaited}: \
             register it after that, or scale the group to 0 first"
        );
        Some(Refusal::StrandedGroup { namespace: job.namespace.clone(), fault })
    }

    /// Sends a finished child through the queue again if an operator has asked for more of its work.
    pub(super) fn queue_again(&mut self, key: &JobKey) {
        let is_finished = |job: &&Arc<Job>| job.dispatched && job.status == JobStatus::Dead;
        let Some(job) = self.state.job(key).filter(is_finished) else { return };
        let Some(hold) = self.queue_hold(job, Some(job)) else { return };
        let revives =
            |eval: &Evaluation| matches!(eval.triggered_by, Trigger::AllocStop | Trigger::JobRegister);
        if self.state.evals_of_job(key).any(|eval| !eval.terminal() && revives(eval)) {
            self.put_job(Job { hold: Some(Box::new(hold)), modify_index: self.index, ..Job::clone(job) });
        }
    }

    /// Lets as many children out of this job's queue as may run.
    pub(super) fn admit_children(&mut self, parent: &JobKey) {
        while let Some(queue) = self.state.jobs.links.queues.get(parent) {
            let Some(child) = queue.waiting.front().and_then(|(_, key)| self.state.job(key)) else { return };
            if self.state.queue_limit(child).is_some_and(|most| queue.running >= most) {
                return;
            }
            let (child, hold) = (Job::clone(child), self.state.dependency_hold(child, None));
            self.loosen(child, hold);
        }
    }

    /// Looks again at the jobs that wait for this one, if it is now as they need it.
    pub(super) fn release_dependents(&mut self, key: &JobKey) {
        if self.state.jobs.links.waiting.is_empty() {
            return;
        }
        for condition in [DependencyCondition::Healthy, DependencyCondition::Complete] {
            let Some(waiting) = self.state.jobs.links.waiting.get(&(key.clone(), condition.clone())) else {
                continue;
            };
            if self
                .state
                .unmet(key.namespace(), &Dependency { job: key.id().to_owned(), condition, meta: None })
                .is_some()
            {
                continue;
            }
            let mut readiness = Readiness::default();
            for waiter in waiting.clone() {
                let Some(job) = self.state.job(&waiter) else { continue };
                let hold = self.state.hold_by(&mut readiness, job, job.hold.as_deref());
                // It may wait for a version with other `meta`.
                if !job.depends_on_meta() || hold.as_ref() != job.hold.as_deref() {
                    self.loosen(Job::clone(job), hold);
                    readiness.forget(waiter.id());
                }
            }
        }
    }

    /// Stores what the job still waits for, and evaluates it if a group is free now.
    fn loosen(&mut self, job: Job, hold: Option<Hold>) {
        let loosened = Job { hold: hold.map(Box::new), modify_index: self.index, ..job.clone() };
        let freed = job.task_groups.iter().any(|group| job.holds(group) && !loosened.holds(group));
        self.put_job(loosened);
        if freed {
            self.evaluate(&job, Trigger::JobRegister);
        }
    }

    /// Creates an evaluation that the command's proposer could not foresee, and so has brought no id for.
    pub(super) fn evaluate(&mut self, job: &Job, triggered_by: Trigger) {
        self.unforeseen += 1;
        let seed = Seed(Uuid::from_u64_pair(self.index, self.now_ns.unsigned_abs()));
        self.put_eval(pending_eval(seed.eval_id(self.unforeseen), job, triggered_by));
    }
}
