//! Plans and single placements, made as the servers make them.

use model::id::Seed;
use model::metric::NodeScore;
use model::node::DriverInfo;
use model::{ClientStatus, EvalStatus, Evaluation, Job, Plan};
use scheduler::stack::{Choice, PlacementHints, Refused, Stack};
use state::Outcome;
use test_cluster::{Checks, Cluster, Setup};
use uuid::Uuid;

/// A cluster of the first level, whose invariants are checked after each command.
pub(crate) fn checked() -> Cluster {
    Cluster::new(Setup { checks: Checks::Invariants, ..Setup::default() })
}

/// For hundreds of nodes, where checking the state after each command would take most of the time.
pub(crate) fn unchecked() -> Cluster {
    Cluster::default()
}

/// Applies a plan, which must be accepted whole.
pub(crate) fn run_plan(cluster: &mut Cluster, plan: Plan, eval: Evaluation) {
    let outcome = cluster.apply_plan(plan, vec![eval]);
    assert!(
        matches!(&outcome, Outcome::Plan(result) if result.trimmed.is_empty() && !result.stale),
        "{outcome:?}"
    );
}

/// Registers a job and lets all of it run.
pub(crate) fn run(cluster: &mut Cluster, job: &Job) {
    let eval = cluster.submit(job.clone());
    let decision = cluster.decide(&eval);
    run_plan(cluster, decision.plan, Evaluation { status: EvalStatus::Complete, ..decision.eval });
    assert!(
        cluster.state.allocs_of_job(&job.key()).all(|alloc| alloc.client_status == ClientStatus::Pending)
    );
}

/// Chooses nodes for allocations of the job's first group. The scores are those of the first choice.
pub(crate) fn choose(
    cluster: &Cluster,
    job: &Job,
    count: usize,
    hints: &PlacementHints,
) -> (Vec<Result<Choice, Refused>>, Vec<NodeScore>) {
    let mut stack = Stack::new(&cluster.state, job, &[], seed());
    let group = &job.task_groups[0];
    stack.enter_group(group, count);
    let found = (0..count).map(|_| stack.select(group, hints)).collect();
    let scores = stack.placed().map(|metric| metric.scores).unwrap_or_default();
    (found, scores)
}

pub(crate) fn seed() -> Seed {
    Seed(Uuid::from_u64_pair(3, 5))
}

/// A healthy driver.
pub(crate) fn driver() -> DriverInfo {
    DriverInfo { detected: true, healthy: true, ..DriverInfo::default() }
}
