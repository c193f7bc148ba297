//! A worker that takes time, and sometimes loses its assignment.

use std::sync::atomic::Ordering;
use std::time::Duration;

use controllers::leader::{Assignment, Verdict};
use controllers::plan_check::Step;
use model::PlanResult;
use state::Outcome;

use super::LeaderContext;

/// During the fault phase, one in this many attempts fails.
const FAILS_ONE_IN: u64 = 30;
/// Maximum simulated scheduling time.
const SCHEDULING_MS: u64 = 12;

/// The error is the verdict of an attempt that ends without an outcome.
pub(super) async fn attempt(context: &LeaderContext, assignment: &Assignment) -> Result<Verdict, Verdict> {
    let LeaderContext { world, raft, .. } = context;
    if !world.calm.load(Ordering::Acquire) && world.draw().is_multiple_of(FAILS_ONE_IN) {
        return Err(Verdict::Lost);
    }
    let inputs = scheduler::Context { now_ns: context.now().wall_ns, seed: world.seed() };
    let draft = assignment.draft(&raft.state(), &inputs)?;
    // Meanwhile another worker decides on the same snapshot.
    tokio::time::sleep(Duration::from_millis(world.draw() % SCHEDULING_MS)).await;
    let Step { command, trimmed } = assignment.check(draft, &raft.state())?;
    context.keep_for_stragglers(&command);
    let (_, outcome) = context.propose(command).await.map_err(|_| Verdict::Lost)?;
    if let Outcome::Plan(PlanResult { trimmed: late, .. }) = &outcome {
        world.fault(|faults| faults.trimmed += u64::from(!late.is_empty()));
    }
    Ok(Verdict::of(outcome, trimmed))
}
