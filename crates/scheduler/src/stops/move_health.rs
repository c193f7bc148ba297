//! Whether a running allocation is healthy, for a drain or a rebalancing.

use model::Allocation;
use model::injected_faults::{self, Bug};
use model::job::{HealthCheck, MigrateStrategy};
use model::service_registration::Health;
use state::State;

/// How long after the deadline an agent's verdict may still be on its way.
const VERDICT_DELAY_NS: i64 = 5_000_000_000;

/// The client agent's verdict. Where none will come, the running time and the checks that the servers know decide.
/// `None` while that is undecided.
pub fn health_for_move(
    state: &State,
    alloc: &Allocation,
    migrate: &MigrateStrategy,
    now_ns: i64,
) -> Option<bool> {
    let started_ns = alloc.task_states.values().map(model::TaskState::steady_since_ns).max();
    let ran_ns = started_ns.map_or(0, |started_ns| now_ns.saturating_sub(started_ns));
    let (ran_enough, overdue) =
        (ran_ns >= migrate.min_healthy_time_ns, ran_ns >= migrate.healthy_deadline_ns);
    if injected_faults::is_active(Bug::DrainIgnoresChecks) && alloc.deployment_id.is_nil() {
        return ran_enough.then_some(true);
    }
    if alloc.verdict().is_some()
        || is_being_judged(alloc, ran_ns.saturating_sub(VERDICT_DELAY_NS) >= migrate.healthy_deadline_ns)
    {
        return alloc.verdict();
    }
    let passing = migrate.health_check != HealthCheck::Checks
        || state.services_of_alloc(alloc.id).all(|service| service.health() == Health::Passing);
    if passing { ran_enough.then_some(true) } else { overdue.then_some(false) }
}

fn is_being_judged(alloc: &Allocation, overdue: bool) -> bool {
    if !alloc.deployment_id.is_nil() {
        return alloc
            .group()
            .and_then(|group| group.update.as_ref())
            .is_some_and(|update| update.health_check != HealthCheck::Manual);
    }
    // An overdue verdict will not come any more.
    !overdue
}
