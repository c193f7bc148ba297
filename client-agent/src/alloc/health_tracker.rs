//! Applies the rules of `deployment_health.rs` once per deployment: stores the verdict and explains a bad one in task events.

use std::sync::Arc;
use std::time::Duration;

use model::job::UpdateStrategy;

use super::deployment_health::{self, Verdict};
use super::record::AllocRecord;
use super::task_order::Hook;
use super::task_set::TaskSet;
use crate::checks::{CheckHealth, Results};
use crate::clock::now_ns;
use crate::store::rows::HealthRow;
use crate::task::event;

pub(super) struct HealthTracker {
    checks: Arc<Results>,
    sent_unhealthy_events: bool,
}

impl HealthTracker {
    pub(super) fn new(checks: Arc<Results>) -> Self {
        HealthTracker { checks, sent_unhealthy_events: false }
    }

    /// Waits for a check result to change.
    pub(super) async fn checks_changed(&self) {
        self.checks.changed().await;
    }

    /// True when task runners may still have to record an event about the allocation's health.
    pub(super) fn needs_task_runners(&self, record: &AllocRecord) -> bool {
        let undecided = !record.alloc().deployment_id.is_nil() && record.row().health.healthy.is_none();
        self.sent_unhealthy_events || (undecided && !record.stopping())
    }

    /// Evaluates the allocation's health. While it is undecided, returns the time until the next evaluation.
    pub(super) async fn evaluate(&mut self, record: &mut AllocRecord, tasks: &TaskSet) -> Option<Duration> {
        let alloc = record.alloc();
        let (deployment_id, update) = (alloc.deployment_id, alloc.group()?.update.as_ref()?);
        if deployment_id.is_nil() || record.stopping() {
            return None;
        }
        let now = now_ns();
        if record.row().health.deployment_id != deployment_id {
            let decided = alloc.deployment_status.filter(|status| status.healthy.is_some());
            let (healthy, decided_at_ns) =
                decided.map_or((None, 0), |status| (status.healthy, status.timestamp_ns));
            record.set_health(HealthRow { deployment_id, since_ns: now, healthy, decided_at_ns }).await;
        }
        if record.row().health.healthy.is_some() {
            return None;
        }
        let checks = match update.health_check.as_str() {
            "manual" => return None,
            "task_states" => CheckHealth::PassingSince(0),
            _ => self.checks.health(),
        };
        let since_ns = record.row().health.since_ns;
        let verdict = deployment_health::judge(tasks.roles(), tasks.states(), update, since_ns, checks, now);
        if let Verdict::Undecided { recheck_at_ns } = verdict {
            return Some(Duration::from_nanos(
                recheck_at_ns.saturating_sub(now).max(1_000_000).unsigned_abs(),
            ));
        }
        let healthy = Some(verdict == Verdict::Healthy);
        record.set_health(HealthRow { deployment_id, since_ns, healthy, decided_at_ns: now }).await;
        if verdict == Verdict::Unhealthy {
            self.sent_unhealthy_events = true;
            add_unhealthy_events(tasks, update, since_ns, now);
        }
        None
    }
}

/// Adds an event to each task that caused the verdict, or to the first main task if the checks caused it.
fn add_unhealthy_events(tasks: &TaskSet, update: &UpdateStrategy, since_ns: i64, now_ns: i64) {
    let mut explained = false;
    for role in tasks.roles() {
        let Some(state) = tasks.states().get(&role.name) else { continue };
        if let Some(why) = deployment_health::unhealthy_reason(role, state, update, since_ns) {
            explained = true;
            tasks.add_event(&role.name, event::alloc_unhealthy(now_ns, &why));
        }
    }
    if !explained && let Some(role) = tasks.roles().iter().find(|role| role.hook == Hook::Main) {
        tasks.add_event(&role.name, event::alloc_unhealthy(now_ns, "Services not healthy by deadline"));
    }
}
