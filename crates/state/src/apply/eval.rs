//! Applies evaluation updates from the leader.

use model::id::{EvalId, JobKey};
use model::{EvalStatus, Evaluation, Job, Trigger};
use sorting::SliceOrder;

use super::Tx;
use crate::Rule;
use crate::outcome::Outcome;

/// Maximum number of terminal evaluations per job; the oldest are dropped. This keeps a frequently registered job from
/// filling memory between garbage collections.
const TERMINAL_EVALS_MAX: usize = 64;

impl Tx<'_> {
    pub(super) fn update_evals(&mut self, tenure: u64, evals: Vec<Evaluation>) -> Outcome {
        if let Err(refused) = self.holds_tenure(tenure) {
            return refused;
        }
        for eval in evals {
            self.update_eval(eval);
        }
        Outcome::Done
    }

    pub(super) fn update_eval(&mut self, mut eval: Evaluation) {
        // A worker's late update must not revive a terminal evaluation.
        let old = self.state.eval(eval.id).cloned();
        if old.as_ref().is_some_and(|old| old.terminal()) {
            return;
        }
        // Ignore an update that is based on an outdated version.
        if old.as_ref().is_some_and(|old| eval.modify_index != 0 && eval.modify_index < old.modify_index) {
            return;
        }
        // Do not recreate a deleted evaluation.
        if old.is_none() && eval.create_index != 0 {
            return;
        }
        let key = eval.job_key();
        let created = old.map(|old| (old.create_index, old.create_time_ns));
        (eval.create_index, eval.create_time_ns) = created.unwrap_or_default();
        let eval = self.put_eval(eval);
        if eval.status == EvalStatus::Blocked {
            let reason = format!("existing blocked evaluation exists for job \"{}\"", eval.job_id);
            self.cancel_blocked(&key, &reason, |old| old.id != eval.id && same_wait(old, &eval));
        } else if eval.status == EvalStatus::Complete {
            self.take_queued(&key, &eval);
            if eval.blocked_eval.is_nil() {
                // Everything was placed, so blocked evaluations are obsolete.
                let reason = format!("evaluation \"{}\" successful", eval.id);
                // The scheduler looks at all nodes, also for an evaluation that one of them has caused.
                let covers_all = self.has_rule(Rule::SystemJobsAwaitOnlyReadyNodes);
                let covered =
                    |old: &Evaluation| covers_all || !eval.waits_for_node() || same_wait(old, &eval);
                self.cancel_blocked(&key, &reason, |old| old.previous_eval != eval.id && covered(old));
            }
        }
        if eval.terminal() && self.has_rule(Rule::EvaluationsAreCappedOnce) {
            self.with_ended_evals.push(key);
        } else if eval.terminal() {
            // Older servers cap here, and so keep what the rest of the command cancels.
            self.cap_terminal_evals_of(&key);
        }
    }

    /// Cancels the job's blocked evaluations that match `wanted`. Only the newest is needed per job (per job and node
    /// for system jobs), and none after a full placement.
    fn cancel_blocked(&mut self, key: &JobKey, reason: &str, wanted: impl Fn(&Evaluation) -> bool) {
        let blocked = self.state.evals_of_job(key).filter(|eval| eval.status == EvalStatus::Blocked);
        let needless: Vec<_> = blocked.filter(|eval| wanted(eval)).cloned().collect();
        for eval in needless {
            let status_description = reason.to_owned();
            self.put_eval(Evaluation { status: EvalStatus::Canceled, status_description, ..(*eval).clone() });
        }
    }

    fn take_queued(&mut self, key: &JobKey, eval: &Evaluation) {
        self.change_summary(key, |summary| {
            for (group, &queued) in &eval.queued_allocations {
                if let Some(counts) = summary.groups.get_mut(group) {
                    counts.queued = queued;
                }
            }
        });
    }

    /// Reads a job's evaluations once for the command, which may have cancelled hundreds of them.
    pub(super) fn cap_terminal_evals(&mut self) {
        let mut keys = std::mem::take(&mut self.with_ended_evals);
        keys.sort_unstable();
        keys.dedup();
        keys.iter().for_each(|key| self.cap_terminal_evals_of(key));
    }

    fn cap_terminal_evals_of(&mut self, key: &JobKey) {
        let tally = self.state.jobs.tally(key);
        if (tally.evals - tally.evals_live) as usize <= TERMINAL_EVALS_MAX {
            return;
        }
        let mut terminal: Vec<_> =
            self.state.evals_of_job(key).filter(|eval| eval.terminal()).cloned().collect();
        terminal.order_by_key(|eval| (eval.modify_index, eval.id));
        let excess = terminal.len().saturating_sub(TERMINAL_EVALS_MAX);
        for eval in &terminal[..excess] {
            self.remove_eval(eval.id);
        }
    }
}

/// A new evaluation of the job's present version.
pub(super) fn pending_eval(id: EvalId, job: &Job, triggered_by: Trigger) -> Evaluation {
    Evaluation {
        id,
        namespace: job.namespace.clone(),
        priority: job.priority,
        kind: job.kind.clone(),
        triggered_by,
        job_id: job.id.clone(),
        job_modify_index: job.job_modify_index,
        status: EvalStatus::Pending,
        ..Evaluation::default()
    }
}

/// True if both wait for the same node, or neither waits for a specific node.
fn same_wait(one: &Evaluation, other: &Evaluation) -> bool {
    match (one.waits_for_node(), other.waits_for_node()) {
        (true, true) => one.node_id == other.node_id,
        (alone, other_alone) => alone == other_alone,
    }
}
