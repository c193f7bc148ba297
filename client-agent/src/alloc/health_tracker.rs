//! Applies the rules of `deployment_health.rs`: stores the verdict, and explains a bad one in task events.
//!
//! An allocation is judged by `update` once for each deployment, and again after a restart. A service's allocation
//! outside of a deployment is judged by `migrate`, for drains.

use std::sync::Arc;
use std::time::Duration;

use model::Allocation;
use model::job::{HealthCheck, UpdateStrategy};

use super::deployment_health::{self, Verdict};
use super::record::AllocRecord;
use super::task_set::TaskSet;
use crate::alloc::checks::{CheckHealth, Results};
use crate::clock::now_ns;
use crate::node::store::rows::HealthRow;
use crate::task::event;
use crate::task::lifecycle::Standing;
use crate::task::role::{Hook, TaskRole};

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
        let undecided = rules(&record.alloc()).is_some() && record.row().health.healthy.is_none();
        self.sent_unhealthy_events || (undecided && !record.stopping())
    }

    /// Evaluates the allocation's health. While it is undecided, returns the time until the next evaluation.
    pub(super) async fn evaluate(&mut self, record: &mut AllocRecord, tasks: &TaskSet) -> Option<Duration> {
        let alloc = record.alloc();
        let (deployment_id, update) = (alloc.deployment_id, &rules(&alloc).filter(|_| !record.stopping())?);
        let now = now_ns();
        let fresh = HealthRow { deployment_id, since_ns: now, ..HealthRow::default() };
        let known = record.row().health;
        if known.deployment_id != deployment_id || known.since_ns == 0 {
            let decided = alloc.deployment_status.filter(|status| status.healthy.is_some());
            let (healthy, decided_at_ns) =
                decided.map_or((None, 0), |status| (status.healthy, status.timestamp_ns));
            record.set_health(HealthRow { healthy, decided_at_ns, ..fresh }).await;
        } else if known.healthy.is_some_and(|healthy| healthy || known.judged_again)
            && update.health_check != HealthCheck::Manual
            && tasks.states().values().any(|task| task.last_restart_ns > known.decided_at_ns)
        {
            // The servers take the new verdict only while a deployment is active. Jobs that depend on this one wait
            // for it at any time.
            record.set_health(HealthRow { judged_again: true, ..fresh }).await;
        }
        let health = record.row().health;
        if health.healthy.is_some() {
            return None;
        }
        let checks = match &update.health_check {
            HealthCheck::Manual => return None,
            // The checks of a task that is about to end have stopped.
            _ if tasks.roles().iter().any(|role| tasks.standing(&role.name) == Standing::Leaving) => {
                CheckHealth::NotPassing
            }
            HealthCheck::TaskStates => CheckHealth::PassingSince(0),
            _ => self.checks.health(),
        };
        let since_ns = health.since_ns;
        let verdict = deployment_health::judge(&judged(tasks), tasks.states(), update, since_ns, checks, now);
        if let Verdict::Undecided { recheck_at_ns } = verdict {
            return Some(Duration::from_nanos(
                recheck_at_ns.saturating_sub(now).max(1_000_000).unsigned_abs(),
            ));
        }
        let healthy = Some(verdict == Verdict::Healthy);
        record.set_health(HealthRow { healthy, decided_at_ns: now, ..health }).await;
        if verdict == Verdict::Unhealthy && !health.judged_again {
            self.sent_unhealthy_events = true;
            add_unhealthy_events(tasks, update, since_ns, now);
        }
        None
    }
}

/// The tasks that count. One that its schedule holds back does not, nor do those that wait for it to start.
pub(super) fn judged(tasks: &TaskSet) -> Vec<TaskRole> {
    let is_paused = |role: &TaskRole| tasks.standing(&role.name) == Standing::Paused;
    let unstarted =
        |role: &TaskRole| tasks.states().get(&role.name).is_none_or(|state| state.started_at_ns == 0);
    let held =
        tasks.roles().iter().filter(|role| is_paused(role) && unstarted(role)).map(|role| role.hook).min();
    let counts = |role: &&TaskRole| !is_paused(role) && held.is_none_or(|held| role.hook <= held);
    tasks.roles().iter().filter(counts).cloned().collect()
}

/// What the allocation is judged by; `None` if it gets no verdict.
fn rules(alloc: &Allocation) -> Option<UpdateStrategy> {
    let group = alloc.group()?;
    if !alloc.deployment_id.is_nil() {
        return group.update.clone();
    }
    group.migrate.as_ref().filter(|_| alloc.job.kind == model::JobType::Service).map(|migrate| {
        UpdateStrategy {
            health_check: migrate.health_check.clone(),
            min_healthy_time_ns: migrate.min_healthy_time_ns,
            healthy_deadline_ns: migrate.healthy_deadline_ns,
            ..UpdateStrategy::default()
        }
    })
}

/// Adds an event to each task that caused the verdict, or to the first main task if the checks caused it.
fn add_unhealthy_events(tasks: &TaskSet, update: &UpdateStrategy, since_ns: i64, now_ns: i64) {
    let mut explained = false;
    for role in &judged(tasks) {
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
