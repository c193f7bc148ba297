//! Applies the `restart` policy to a task that has ended. Pure: time and jitter are arguments.

use model::go_duration;
use model::job::{JobType, RestartMode, RestartPolicy};

use super::role::{Hook, TaskRole};
use crate::node::store::task_row::RestartTracker;

/// Reason of an ordinary restart.
pub(crate) const WITHIN_POLICY: &str = "Restart within policy";
const DELAYED: &str = "Exceeded allowed attempts, applying a delay";
const NONE_ALLOWED: &str = "Policy allows no restarts";
const UNRECOVERABLE: &str = "Error was unrecoverable";

/// Short, and long enough that a task which ends at once keeps neither its node nor the servers busy.
const AFTER_NORMAL_EXIT_NS: i64 = 1_000_000_000;

/// Maximum jitter as a fraction of the delay.
const JITTER: f64 = 0.25;

/// How a task ended, as far as restarts care.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    /// Exit code 0.
    Success,
    Failure,
    /// The start failed, but a retry may succeed.
    StartRecoverable,
    /// The start failed permanently.
    StartUnrecoverable,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The task has completed successfully.
    Done,
    /// Its exit was normal, and it starts again after this delay, ns. That is no restart.
    Again(i64),
    Restart {
        reason: String,
        delay_ns: i64,
    },
    Fail {
        reason: String,
    },
}

/// True when a task starts again even after success. A sidecar does in every type of job.
pub(crate) fn restarts_on_success(job_type: &JobType, role: &TaskRole) -> bool {
    match role.hook {
        Hook::Main => !job_type.runs_to_completion(),
        Hook::Prestart | Hook::Poststart | Hook::Poststop => role.sidecar,
    }
}

impl RestartTracker {
    pub(crate) fn is_first_attempt(&self) -> bool {
        self.count == 1
    }

    /// Decides whether to restart. `jitter` is in 0..1.
    pub(crate) fn decide(
        &mut self,
        policy: &RestartPolicy,
        on_success: bool,
        ending: Ending,
        now_ns: i64,
        jitter: f64,
    ) -> Verdict {
        if ending == Ending::Success && !on_success {
            return Verdict::Done;
        }
        if ending == Ending::Success && policy.clean_exit_is_normal {
            return Verdict::Again(with_jitter(AFTER_NORMAL_EXIT_NS, jitter));
        }
        let fails = policy.mode != RestartMode::Delay;
        if policy.attempts <= 0 && fails {
            // Even with exit code 0, a long-running task that exits has failed. `reschedule` then applies.
            return Verdict::Fail { reason: NONE_ALLOWED.into() };
        }
        if ending == Ending::StartUnrecoverable {
            return Verdict::Fail { reason: UNRECOVERABLE.into() };
        }
        let interval_end = self.interval_start_ns.saturating_add(policy.interval_ns);
        if self.interval_start_ns == 0 || now_ns >= interval_end {
            *self = RestartTracker { count: 0, interval_start_ns: now_ns };
        }
        self.count += 1;
        if self.count <= policy.attempts {
            let delay_ns = with_jitter(policy.delay_ns, jitter);
            return Verdict::Restart { reason: WITHIN_POLICY.into(), delay_ns };
        }
        if fails {
            let interval = go_duration::format(policy.interval_ns);
            let reason = format!(
                "Exceeded allowed attempts {} in interval {interval} and mode is \"fail\"",
                policy.attempts
            );
            return Verdict::Fail { reason };
        }
        let rest = self.interval_start_ns.saturating_add(policy.interval_ns).saturating_sub(now_ns);
        Verdict::Restart { reason: DELAYED.into(), delay_ns: rest.max(0) }
    }
}

fn with_jitter(delay_ns: i64, jitter: f64) -> i64 {
    delay_ns.saturating_add((delay_ns as f64 * JITTER * jitter.clamp(0.0, 1.0)) as i64)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: i64 = 1_000_000_000;

    fn policy(attempts: i64, mode: RestartMode) -> RestartPolicy {
        RestartPolicy {
            attempts,
            interval_ns: 60 * SECOND,
            delay_ns: 4 * SECOND,
            mode,
            ..RestartPolicy::default()
        }
    }

    #[test]
    fn attempts_are_counted_within_the_interval() {
        let mut tracker = RestartTracker::default();
        let policy = policy(1, RestartMode::Fail);
        let mut decide = |now, ending| tracker.decide(&policy, true, ending, now, 0.0);
        let restart = Verdict::Restart { reason: WITHIN_POLICY.into(), delay_ns: 4 * SECOND };
        assert_eq!(decide(SECOND, Ending::Failure), restart);
        let reason = "Exceeded allowed attempts 1 in interval 1m0s and mode is \"fail\"".to_owned();
        assert_eq!(decide(2 * SECOND, Ending::Failure), Verdict::Fail { reason });
        assert_eq!(decide(100 * SECOND, Ending::Success), restart);
    }

    #[test]
    fn verdict_depends_on_how_the_task_ended() {
        let cases = [
            (0, RestartMode::Fail, false, Ending::Success, "done"),
            (0, RestartMode::Fail, true, Ending::Success, "fail Policy allows no restarts"),
            (0, RestartMode::Fail, true, Ending::Failure, "fail Policy allows no restarts"),
            (3, RestartMode::Fail, true, Ending::Success, "restart 5000000000"),
            (3, RestartMode::Fail, true, Ending::StartUnrecoverable, "fail Error was unrecoverable"),
            (3, RestartMode::Fail, false, Ending::StartRecoverable, "restart 5000000000"),
            (0, RestartMode::Delay, false, Ending::Failure, "restart 60000000000"),
        ];
        for (attempts, mode, on_success, ending, expected) in cases {
            let mut tracker = RestartTracker::default();
            let verdict = tracker.decide(&policy(attempts, mode), on_success, ending, 7 * SECOND, 1.0);
            let shown = match verdict {
                Verdict::Done => "done".to_owned(),
                Verdict::Again(delay_ns) => format!("again {delay_ns}"),
                Verdict::Restart { delay_ns, .. } => format!("restart {delay_ns}"),
                Verdict::Fail { reason } => format!("fail {reason}"),
            };
            assert_eq!(shown, expected, "{ending:?}");
        }
    }
}
