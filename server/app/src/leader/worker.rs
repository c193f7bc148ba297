//! A scheduler worker: makes one attempt at an evaluation, and measures its steps.

use controllers::leader::{Assignment, Draft, Verdict};
use controllers::plan_check::Step;
use state::Command;
use tracing::Instrument;

use crate::metrics::timers;
use crate::{App, CommandError};

pub(super) async fn work(app: &App, assignment: &Assignment) -> Verdict {
    let eval = assignment.eval();
    let _timing = timers::delivered(eval, app.clock.now_ns());
    let span = tracing::info_span!("scheduler.process", eval = %eval.id.short(), job = %eval.job_id);
    runtime::trace::set_parent(&span, &eval.trace);
    let verdict = attempt(app, assignment).instrument(span).await.unwrap_or_else(|verdict| verdict);
    if verdict != Verdict::Done {
        tracing::debug!(eval = %eval.id, job = %eval.job_id, ?verdict, "the evaluation will be processed again");
    }
    verdict
}

/// The error is the verdict of an attempt that ends without an outcome.
async fn attempt(app: &App, assignment: &Assignment) -> Result<Verdict, Verdict> {
    let draft = timed_draft(app, assignment)?;
    let Step { command, trimmed } = timers::CHECK_PLAN.time(|| assignment.check(draft, &app.state()))?;
    let span = match &command {
        Command::ApplyPlan { plan, .. } => {
            tracing::info_span!("plan.apply", placements = plan.placements.len())
        }
        _ => tracing::info_span!("eval.update"),
    };
    let _timing = timers::submitted(&command);
    match app
        .propose(command)
        .instrument(span.clone())
        .await
        .inspect_err(|error| runtime::trace::fail(&span, error))
    {
        Ok(committed) => Ok(Verdict::of(committed.outcome, trimmed)),
        // Not logged: this happens to every pending evaluation, and the next leader delivers them all.
        Err(CommandError::NotLeader) => Err(Verdict::Lost),
        Err(error) => {
            let eval = assignment.eval();
            runtime::trace::fail(&tracing::Span::current(), &error);
            tracing::warn!(eval = %eval.id, job = %eval.job_id, %error, "failed to process evaluation; it will be redelivered");
            Err(Verdict::Lost)
        }
    }
}

fn timed_draft(app: &App, assignment: &Assignment) -> Result<Draft, Verdict> {
    let (context, before) =
        (scheduler::Context { now_ns: app.clock.now_ns(), seed: app.seed() }, app.clock.ticks());
    let mut draft = assignment.draft(&app.state(), &context)?;
    let elapsed = app.clock.ticks().since(before);
    timers::scheduled(&assignment.eval().kind, elapsed);
    for eval in &mut draft.evals {
        for (_, metric) in eval.failed_tg_allocs.iter_mut().chain(&mut eval.placed_metrics) {
            metric.allocation_time_ns = i64::try_from(elapsed.as_nanos()).unwrap_or(i64::MAX).max(1);
        }
    }
    Ok(draft)
}
