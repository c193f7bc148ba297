//! Holds a new version back for its queue or its dependencies, and lets it go in the command that ends the wait.

use model::id::{JobKey, Seed};
use model::job::{Dependency, DependencyCondition, Hold};
use model::{Job, JobStatus, Trigger};
use uuid::Uuid;

use super::Tx;
use super::eval::pending_eval;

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
                .unmet(key.namespace(), &Dependency { job: key.id().to_owned(), condition })
                .is_some()
            {
                continue;
            }
            for waiter in waiting.clone() {
                let Some(job) = self.state.job(&waiter) else { continue };
                let (job, hold) = (Job::clone(job), self.state.dependency_hold(job, job.hold.as_deref()));
                self.loosen(job, hold);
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
