//! A scheduler worker: runs the scheduler for one evaluation and commits its plan.

use std::sync::Arc;

use controllers::evaluations;
use controllers::plan_check::{self, Step};
use model::Evaluation;
use state::{Command, Refusal, State};
use tracing::Instrument;

use crate::metrics::timers;
use crate::{App, CommandError};

/// Delay of the follow-up to an evaluation that reached its delivery limit, ns.
const FOLLOW_UP_WAIT_NS: i64 = 60_000_000_000;

/// A worker's result for the broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// Acknowledge the evaluation.
    Done,
    /// Redeliver the evaluation.
    Again,
}

/// Processes an evaluation on behalf of a tenure.
pub(crate) async fn process(app: Arc<App>, tenure: u64, eval: Arc<Evaluation>) -> Verdict {
    let _timing = timers::delivered(&eval, app.clock.now_ns());
    let span = tracing::info_span!("scheduler.process", eval = %eval.id.short(), job = %eval.job_id);
    runtime::trace::set_parent(&span, &eval.trace);
    async {
        match attempt_all(&app, tenure, &eval).await {
            Ok(()) => Verdict::Done,
            // Not logged: this happens to every pending evaluation, and the next leader delivers them all.
            Err(CommandError::NotLeader) => Verdict::Again,
            Err(error) => {
                tracing::warn!(eval = %eval.id, job = %eval.job_id, %error, "failed to process evaluation; it will be redelivered");
                Verdict::Again
            }
        }
    }
    .instrument(span)
    .await
}

async fn attempt_all(app: &App, tenure: u64, eval: &Evaluation) -> Result<(), CommandError> {
    let (mut _beside_others, mut alone) = (Some(app.leader.planning.read().await), None);
    for _ in 0..evaluations::attempts(&eval.kind) {
        let state = app.state();
        // The evaluation may have ended since it was delivered.
        let Some(newest) = state.eval(eval.id).filter(|eval| !eval.terminal()).cloned() else {
            return Ok(());
        };
        if attempt(app, tenure, &state, &newest).await? {
            return Ok(());
        }
        // Workers that plan on one snapshot choose the same nodes, and would do so again. So the loser plans alone.
        _beside_others = None;
        if alone.is_none() {
            alone = Some(app.leader.planning.write().await);
        }
    }
    let evals = evaluations::given_up(eval, app.seed().eval_id(0), app.state().index());
    let committed = app.propose(Command::UpdateEvals { tenure, evals }).await?;
    plan_check::done(committed.outcome, 0).map(|_done| ()).map_err(refused)
}

/// Schedules against one snapshot. Returns false if the plan was trimmed and must be retried on a newer one.
async fn attempt(app: &App, tenure: u64, state: &State, eval: &Evaluation) -> Result<bool, CommandError> {
    let context = scheduler::Context { now_ns: app.clock.now_ns(), seed: app.seed() };
    let before = app.clock.ticks();
    let mut decision = scheduler::process(state, eval, &context);
    let elapsed = app.clock.ticks().since(before);
    timers::scheduled(&eval.kind, elapsed);
    let elapsed_ns = i64::try_from(elapsed.as_nanos()).unwrap_or(i64::MAX).max(1);
    let seen = decision.eval.failed_tg_allocs.iter_mut().chain(&mut decision.eval.placed_metrics);
    for (_, metric) in seen {
        metric.allocation_time_ns = elapsed_ns;
    }
    let (plan, evals) = decision.into_parts();
    let step = timers::CHECK_PLAN.time(|| plan_check::step(&app.state(), tenure, plan, evals));
    let Some(Step { command, trimmed }) = step else {
        tracing::debug!(eval = %eval.id, job = %eval.job_id, "a plan no longer fits");
        return Ok(false);
    };
    if trimmed > 0 {
        tracing::debug!(eval = %eval.id, job = %eval.job_id, nodes = trimmed, "a plan no longer fits some nodes");
    }
    let span = match &command {
        Command::ApplyPlan { plan, .. } => {
            tracing::info_span!("plan.apply", placements = plan.placements.len())
        }
        _ => tracing::info_span!("eval.update"),
    };
    let _timing = timers::submitted(&command);
    let committed = app.propose(command).instrument(span).await?;
    plan_check::done(committed.outcome, trimmed).map_err(refused)
}

fn refused(refusal: Refusal) -> CommandError {
    CommandError::Refused(refusal.to_string())
}

/// Fails an evaluation that reached its delivery limit, and creates a delayed follow-up.
pub(crate) async fn fail(app: Arc<App>, tenure: u64, eval: Arc<Evaluation>) -> Verdict {
    let due_ns = app.clock.now_ns().saturating_add(FOLLOW_UP_WAIT_NS);
    let evals = evaluations::undeliverable(&eval, app.seed().eval_id(0), due_ns);
    match app.propose(Command::UpdateEvals { tenure, evals }).await {
        Ok(_) => Verdict::Done,
        Err(_) => Verdict::Again,
    }
}
