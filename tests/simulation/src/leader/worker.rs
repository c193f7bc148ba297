//! Processes one evaluation like `server/leader/worker.rs`: snapshot, decision, plan, result.

use controllers::evaluations;
use controllers::plan_check::{self, Step};
use model::{Evaluation, PlanResult};
use state::{Command, Outcome, State};

use super::LeaderContext;
use crate::server::NoOutcome;

const FOLLOW_UP_WAIT_NS: i64 = 5_000_000_000;
/// During the fault phase, one in this many attempts fails.
const FAILS_ONE_IN: u64 = 30;
/// Maximum simulated scheduling time.
const SCHEDULING_MS: u64 = 12;

/// The result of processing an evaluation.
pub(super) enum Verdict {
    Done,
    /// The evaluation must be redelivered.
    Again,
}

pub(super) async fn process(leader_context: &LeaderContext, tenure: u64, eval: &Evaluation) -> Verdict {
    let calm = leader_context.world.calm.load(std::sync::atomic::Ordering::Acquire);
    if !calm && leader_context.world.draw().is_multiple_of(FAILS_ONE_IN) {
        return Verdict::Again;
    }
    match attempt_all(leader_context, tenure, eval).await {
        Ok(()) => Verdict::Done,
        Err(_) => Verdict::Again,
    }
}

async fn attempt_all(
    leader_context: &LeaderContext,
    tenure: u64,
    eval: &Evaluation,
) -> Result<(), NoOutcome> {
    for _ in 0..evaluations::attempts(&eval.kind) {
        let state = leader_context.raft.state();
        let Some(newest) = state.eval(eval.id).filter(|eval| !eval.terminal()).cloned() else {
            return Ok(());
        };
        if attempt(leader_context, tenure, &state, &newest).await? {
            return Ok(());
        }
    }
    let evals = evaluations::given_up(
        eval,
        leader_context.world.seed().eval_id(0),
        leader_context.raft.state().index(),
    );
    let (_, outcome) = leader_context.propose(Command::UpdateEvals { tenure, evals }).await?;
    done(outcome, 0).map(|_done| ())
}

/// Schedules on one snapshot. Returns `false` if the plan was trimmed and needs a retry on a newer snapshot.
async fn attempt(
    leader_context: &LeaderContext,
    tenure: u64,
    state: &State,
    eval: &Evaluation,
) -> Result<bool, NoOutcome> {
    let context = scheduler::Context { now_ns: leader_context.now_ns(), seed: leader_context.world.seed() };
    let decision = scheduler::process(state, eval, &context);
    // Meanwhile another worker decides on the same snapshot.
    let scheduling_ms = leader_context.world.draw() % SCHEDULING_MS;
    tokio::time::sleep(std::time::Duration::from_millis(scheduling_ms)).await;
    let (plan, evals) = decision.into_parts();
    let Some(Step { command, trimmed }) = plan_check::step(&leader_context.raft.state(), tenure, plan, evals)
    else {
        return Ok(false);
    };
    leader_context.keep_for_stragglers(&command);
    let (_, outcome) = leader_context.propose(command).await?;
    if let Outcome::Plan(PlanResult { trimmed: late, .. }) = &outcome {
        leader_context.world.fault(|faults| faults.trimmed += u64::from(!late.is_empty()));
    }
    done(outcome, trimmed)
}

fn done(outcome: Outcome, trimmed: usize) -> Result<bool, NoOutcome> {
    plan_check::done(outcome, trimmed).map_err(|_refusal| NoOutcome::Nothing)
}

/// Fails an evaluation that no worker could finish, and makes one that tries again later.
pub(super) async fn fail(leader_context: &LeaderContext, tenure: u64, eval: &Evaluation) -> Verdict {
    let due_ns = leader_context.now_ns().saturating_add(FOLLOW_UP_WAIT_NS);
    let evals = evaluations::undeliverable(eval, leader_context.world.seed().eval_id(0), due_ns);
    match leader_context.propose(Command::UpdateEvals { tenure, evals }).await {
        Ok(_) => Verdict::Done,
        Err(_) => Verdict::Again,
    }
}
