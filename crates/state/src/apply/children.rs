//! Child jobs: dispatch idempotency and the parent's summary.

use model::id::JobKey;
use model::{Job, JobStatus};

use super::Tx;
use crate::outcome::Refusal;

impl Tx<'_> {
    /// Updates the child counts in the parent's summary.
    pub(super) fn count_child(&mut self, parent: &JobKey, from: Option<JobStatus>, to: Option<JobStatus>) {
        self.change_summary(parent, |summary| summary.children.shift(from, to));
        self.parents.push(parent.clone());
    }

    /// Refuses a dispatch whose idempotency token was already used, naming the existing child.
    pub(super) fn refuse_repeated_dispatch(&self, job: &Job) -> Option<Refusal> {
        if !job.dispatched || job.dispatch_idempotency_token.is_empty() {
            return None;
        }
        let prefix = format!("{}/dispatch-", job.parent_id);
        let token = (job.parent_key()?, job.dispatch_idempotency_token.clone());
        let mut children = self.state.jobs.links.by_token.get(&token)?.iter();
        let same = self.state.job(children.find(|child| child.id().starts_with(&prefix))?);
        same.map(|child| Refusal::Dispatched { job: child.id.clone(), create_index: child.create_index })
    }
}
