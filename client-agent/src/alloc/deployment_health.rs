//! Decides whether an allocation is healthy. Pure.
//!
//! There are no timers here. All times come from stored state, so an agent restart neither resets `min_healthy_time`
//! nor produces a second verdict.

use std::collections::BTreeMap;

use model::job::UpdateStrategy;
use model::{TaskRunState, TaskState, go_duration};

use crate::alloc::checks::CheckHealth;
use crate::task::role::{Hook, TaskRole};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Healthy,
    /// A task failed, or `healthy_deadline` passed.
    Unhealthy,
    /// Evaluate again no later than this time, ns since 1970.
    Undecided {
        recheck_at_ns: i64,
    },
}

/// Nomad's message for why this task makes the allocation unhealthy; `None` if it does not.
pub(crate) fn unhealthy_reason(
    role: &TaskRole,
    state: &TaskState,
    update: &UpdateStrategy,
    since_ns: i64,
) -> Option<String> {
    let (deadline, least) =
        (go_duration::format(update.healthy_deadline_ns), go_duration::format(update.min_healthy_time_ns));
    if state.failed {
        return Some("Unhealthy because of failed task".to_owned());
    }
    let too_late = state.steady_since_ns().saturating_add(update.min_healthy_time_ns)
        > since_ns.saturating_add(update.healthy_deadline_ns);
    match state.state {
        TaskRunState::Pending if role.hook != Hook::Poststop => {
            Some(format!("Task not running by healthy_deadline of {deadline}"))
        }
        TaskRunState::Dead if !role.ephemeral() => Some("Unhealthy because of dead task".to_owned()),
        TaskRunState::Running if too_late => Some(format!(
            "Task not running for min_healthy_time of {least} by healthy_deadline of {deadline}"
        )),
        _ => None,
    }
}

/// `since_ns` is when this version of the allocation started on this node.
pub(crate) fn judge(
    roles: &[TaskRole],
    states: &BTreeMap<String, TaskState>,
    update: &UpdateStrategy,
    since_ns: i64,
    checks: CheckHealth,
    now_ns: i64,
) -> Verdict {
    let deadline_ns = since_ns.saturating_add(update.healthy_deadline_ns);
    let mut well_since_ns = Some(since_ns);
    for role in roles.iter().filter(|role| role.hook != Hook::Poststop) {
        let Some(state) = states.get(&role.name) else {
            well_since_ns = None;
            continue;
        };
        if state.failed || (state.state == TaskRunState::Dead && !role.ephemeral()) {
            return Verdict::Unhealthy;
        }
        let well = match state.state {
            TaskRunState::Pending if state.is_between_runs() => Some(state.first_run_ns),
            TaskRunState::Running if !role.ephemeral() => Some(state.steady_since_ns()),
            TaskRunState::Dead => Some(state.finished_at_ns),
            // A running poststart task does not block health. A running prestart task does, because others wait for it.
            TaskRunState::Running if role.hook == Hook::Poststart => Some(state.started_at_ns),
            _ => None,
        };
        well_since_ns = well_since_ns.zip(well).map(|(all, this)| all.max(this));
    }
    well_since_ns = match checks {
        CheckHealth::PassingSince(since) => well_since_ns.map(|all| all.max(since)),
        CheckHealth::NotPassing => None,
    };
    let healthy_at_ns = well_since_ns.map(|since| since.saturating_add(update.min_healthy_time_ns));
    match healthy_at_ns {
        Some(at) if now_ns >= at && at <= deadline_ns => Verdict::Healthy,
        _ if now_ns >= deadline_ns => Verdict::Unhealthy,
        Some(at) => Verdict::Undecided { recheck_at_ns: at.min(deadline_ns) },
        None => Verdict::Undecided { recheck_at_ns: deadline_ns },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn health_requires_passing_checks() {
        let update =
            UpdateStrategy { min_healthy_time_ns: 10, healthy_deadline_ns: 100, ..Default::default() };
        let roles =
            [TaskRole { proxy: false, name: "main".into(), hook: Hook::Main, sidecar: false, leader: false }];
        let main = TaskState { state: TaskRunState::Running, started_at_ns: 1005, ..TaskState::default() };
        let states = BTreeMap::from([("main".to_owned(), main)]);
        let look = |checks, now| judge(&roles, &states, &update, 1000, checks, now);
        assert_eq!(look(CheckHealth::NotPassing, 1050), Verdict::Undecided { recheck_at_ns: 1100 });
        assert_eq!(look(CheckHealth::NotPassing, 1100), Verdict::Unhealthy);
        assert_eq!(look(CheckHealth::PassingSince(1040), 1049), Verdict::Undecided { recheck_at_ns: 1050 });
        assert_eq!(look(CheckHealth::PassingSince(1040), 1050), Verdict::Healthy);
    }

    #[test]
    fn verdict_follows_task_states_and_deadline() {
        let update =
            UpdateStrategy { min_healthy_time_ns: 10, healthy_deadline_ns: 100, ..Default::default() };
        let roles = [
            TaskRole {
                proxy: false,
                name: "pre".into(),
                hook: Hook::Prestart,
                sidecar: false,
                leader: false,
            },
            TaskRole { proxy: false, name: "main".into(), hook: Hook::Main, sidecar: false, leader: false },
        ];
        let pending = || TaskState::default();
        let running =
            |at| TaskState { state: TaskRunState::Running, started_at_ns: at, ..TaskState::default() };
        let done = |at| TaskState { state: TaskRunState::Dead, finished_at_ns: at, ..TaskState::default() };
        let failed = || TaskState { state: TaskRunState::Dead, failed: true, ..TaskState::default() };
        let later = |recheck_at_ns| Verdict::Undecided { recheck_at_ns };
        let cases = [
            (running(1001), pending(), 1002, later(1100)),
            (done(1003), running(1005), 1006, later(1015)),
            (done(1003), running(1005), 1015, Verdict::Healthy),
            (done(1003), running(1005), 5000, Verdict::Healthy),
            (done(1003), pending(), 1100, Verdict::Unhealthy),
            (done(1003), running(1095), 1099, later(1100)),
            (done(1003), running(1095), 1106, Verdict::Unhealthy),
            (done(1003), done(1010), 1011, Verdict::Unhealthy),
            (failed(), pending(), 1011, Verdict::Unhealthy),
        ];
        for (pre, main, now, expected) in cases {
            let states = BTreeMap::from([("pre".to_owned(), pre), ("main".to_owned(), main)]);
            assert_eq!(
                judge(&roles, &states, &update, 1000, CheckHealth::PassingSince(0), now),
                expected,
                "at {now}"
            );
        }
    }
}
