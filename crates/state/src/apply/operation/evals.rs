//! Deletes evaluations and reconciles job summaries.

use model::id::EvalId;

use crate::apply::Tx;
use crate::outcome::Refusal;
use crate::outcome::answer::Answer;

impl Tx<'_> {
    pub(super) fn delete_evals(&mut self, ids: &[EvalId]) -> Result<Answer, Refusal> {
        if !self.state.scheduler_configuration().pause_eval_broker {
            return Err(Refusal::EvalBrokerEnabled);
        }
        if ids.iter().any(|id| self.state.eval(*id).is_none()) {
            return Err(Refusal::UnknownEval);
        }
        for &id in ids {
            if let Some(key) = self.state.eval(id).map(|eval| eval.job_key()) {
                self.touched.push(key);
            }
            self.remove_eval(id);
        }
        Ok(Answer::Deleted(ids.len() as u64))
    }

    /// Recounts every job's allocations. Queued counts keep the values of the last evaluation.
    pub(super) fn recount_summaries(&mut self) {
        let keys: Vec<_> = self.state.jobs().map(|(key, ..)| key.clone()).collect();
        for key in keys {
            let summary = self.state.job_summary(&key);
            let mut counted = summary.map(|summary| summary.groups.clone()).unwrap_or_default();
            for (_, counts) in &mut counted {
                *counts = crate::table::jobs::GroupSummary { queued: counts.queued, ..Default::default() };
            }
            let queued: Vec<(String, i64)> =
                counted.iter().map(|(group, counts)| (group.clone(), counts.queued)).collect();
            for alloc in self.state.allocs_of_job(&key) {
                if let Some(counts) = counted.get_mut(&alloc.task_group) {
                    counts.shift(None, alloc.client_status);
                }
            }
            for (group, queued) in queued {
                if let Some(counts) = counted.get_mut(&group) {
                    counts.queued = queued;
                }
            }
            // A cluster that never had ACLs keeps the answer of the first release.
            let childless = self.state.acl.bootstrap_index > 0
                && self.state.job(&key).is_some_and(|job| !job.launches_children());
            self.change_summary(&key, |summary| (summary.groups, summary.childless) = (counted, childless));
        }
    }
}
