//! Applies the rules of `turn.rs`: restarts the tasks in the allocation's turn, and judges it by the `update` block.

use std::sync::Arc;
use std::time::Duration;

use model::job::UpdateStrategy;
use model::{Allocation, go_duration};

use super::checks::{CheckHealth, Results};
use super::deployment_health::{Verdict, judge};
use super::health_tracker::judged;
use super::record::AllocRecord;
use super::task_set::TaskSet;
use crate::clock::now_ns;
use crate::node::store::rows::Turn;
use crate::task::lifecycle::Standing;
use crate::task::role::Hook;
use crate::task::templates::event;

/// How often a turn is looked at. A probe that confirms a check's status does not wake the runner.
const LOOK_EVERY: Duration = Duration::from_millis(100);

pub(super) struct RollingRestart {
    checks: Arc<Results>,
    /// When the judging began, ns since 1970. It is not stored: the time of an agent's absence proves nothing.
    since_ns: Option<i64>,
    /// Since when every check has passed a probe that began after the tasks' last start.
    probed_ns: Option<i64>,
}

impl RollingRestart {
    pub(super) fn new(checks: Arc<Results>) -> Self {
        RollingRestart { checks, since_ns: None, probed_ns: None }
    }

    /// Asks for a turn, takes it or ends it. During a turn, returns the time until the next look.
    pub(super) async fn advance(&mut self, record: &mut AllocRecord, tasks: &TaskSet) -> Option<Duration> {
        if record.stopping() {
            return None;
        }
        let (alloc, now, mut row) = (record.alloc(), now_ns(), record.row().rolling.clone());
        row.notice(tasks.rolling(), now);
        row.begin(alloc.restart().granted, tasks.rolling());
        // The turn is stored before a task restarts, so that the next agent does not restart it once more.
        record.set_rolling(&row).await;
        let Some(verdict) = self.look(row.turn.as_ref()?, &rules(&alloc), tasks, now) else {
            return Some(LOOK_EVERY);
        };
        (self.since_ns, self.probed_ns) = (None, None);
        row.end(verdict.is_ok());
        record.set_rolling(&row).await;
        if let Some(role) = tasks.roles().iter().find(|role| role.hook == Hook::Main) {
            tasks.add_event(&role.name, event::turn_over(now, &verdict));
        }
        None
    }

    /// Sends the restarts that are due. Returns the verdict once there is one; its error says why it is bad.
    fn look(
        &mut self,
        turn: &Turn,
        update: &UpdateStrategy,
        tasks: &TaskSet,
        now: i64,
    ) -> Option<Result<(), String>> {
        let outstanding: Vec<_> = turn.outstanding(tasks.rolling()).collect();
        for (task, generation) in &outstanding {
            tasks.restart_in_turn(task, *generation);
        }
        // `shutdown_delay` and `kill_timeout` bound this wait, and it does not count against the deadline.
        if !outstanding.is_empty() {
            return None;
        }
        if turn.saw_a_crash(tasks.rolling()) {
            return Some(Err("a task has failed".to_owned()));
        }
        let since_ns = *self.since_ns.get_or_insert(now);
        let checks = self.check_health(update, tasks, now);
        match judge(&judged(tasks), tasks.states(), update, since_ns, checks, now) {
            Verdict::Undecided { .. } => None,
            Verdict::Healthy => Some(Ok(())),
            Verdict::Unhealthy if now < since_ns.saturating_add(update.healthy_deadline_ns) => {
                Some(Err("a task has failed".to_owned()))
            }
            Verdict::Unhealthy => Some(Err(format!(
                "healthy_deadline of {} has passed",
                go_duration::format(update.healthy_deadline_ns)
            ))),
        }
    }

    fn check_health(&mut self, update: &UpdateStrategy, tasks: &TaskSet, now: i64) -> CheckHealth {
        if tasks.roles().iter().any(|role| tasks.standing(&role.name) == Standing::Leaving) {
            return CheckHealth::NotPassing;
        }
        if update.health_check.ignores_checks() {
            return CheckHealth::PassingSince(0);
        }
        // A group's checks go on through the restart of one of its tasks, with the status that the old process earned.
        let started_ns = tasks.states().values().map(model::TaskState::steady_since_ns).max().unwrap_or(0);
        self.probed_ns = self.checks.passed_after(started_ns).then(|| {
            let earlier = self.probed_ns.filter(|probed_ns| *probed_ns >= started_ns);
            earlier.unwrap_or(now)
        });
        match (self.checks.health(), self.probed_ns) {
            (CheckHealth::PassingSince(since), Some(probed)) => CheckHealth::PassingSince(since.max(probed)),
            _ => CheckHealth::NotPassing,
        }
    }
}

fn rules(alloc: &Allocation) -> UpdateStrategy {
    let own = alloc.group().and_then(|group| group.update.clone());
    own.filter(|update| update.healthy_deadline_ns > 0).unwrap_or_else(UpdateStrategy::default_group)
}
