//! Launches children of periodic jobs while this server leads.

use std::sync::Arc;
use std::time::Duration;

use controllers::periodic::{Launch, PeriodicJobs};
use futures::StreamExt;
use model::id::EvalId;
use state::{Command, Event, JobOperation, Outcome, Refusal};
use tokio::time::Instant;

use crate::{App, CommandError};

/// Batches buffered for this task. If it falls further behind, the schedules are rebuilt from the current state.
const CAPACITY: usize = 16_384;
/// Maximum number of concurrent launches.
const LAUNCHES_MAX: usize = 64;
/// Maximum time between checks while there are periodic jobs, because the wall clock may be adjusted.
const IDLE: Duration = Duration::from_secs(1);

/// How long job changes are collected into one batch.
const BATCH_WINDOW: Duration = Duration::from_millis(20);

/// Runs until it is dropped with its tenure.
pub(crate) async fn run(app: Arc<App>, tenure: u64) {
    loop {
        follow(&app, tenure).await;
    }
}

/// Runs until the subscription has missed a batch.
async fn follow(app: &Arc<App>, tenure: u64) {
    let mut batches = app.raft.subscribe(CAPACITY);
    let mut clocks = PeriodicJobs::new(batches.start(), app.clock.now_ns());
    let tracked = app.metrics.gauge("nomad.periodic.tracked", &[]);
    // A fixed deadline, so that a steady flow of batches cannot postpone the check.
    let mut next_check = Instant::now() + IDLE;
    loop {
        tracked.set(clocks.count() as f64);
        let wait_ns = clocks.next_tick().map_or(i64::MAX, |at| at.saturating_sub(app.clock.now_ns()));
        let wait = Duration::from_nanos(wait_ns.max(0).unsigned_abs()).min(IDLE);
        tokio::select! {
            batch = batches.next() => {
                let Ok(batch) = batch else { return };
                batches.pause(BATCH_WINDOW);
                for (_, event) in &batch.events {
                    if let Event::Job { key, .. } | Event::Launched(key) = event {
                        clocks.note(&batch.state, key, app.clock.now_ns());
                    }
                }
            }
            () = tokio::time::sleep_until(next_check.min(Instant::now() + wait)), if clocks.count() > 0 => {
                next_check = Instant::now() + IDLE;
                let due = clocks.tick(app.clock.now_ns(), LAUNCHES_MAX);
                let launches = futures::stream::iter(due).map(|due| launch(app, tenure, due));
                launches.buffer_unordered(LAUNCHES_MAX).collect::<()>().await;
            }
        }
    }
}

/// Proposes a launch. A failed launch becomes due again shortly.
async fn launch(app: &App, tenure: u64, due: Launch) {
    let operation = JobOperation::LaunchPeriodic {
        tenure: Some(tenure),
        job: due.job.clone(),
        launch_ns: due.launch_ns,
        eval_id: EvalId(app.mint.uuid()),
    };
    match app.propose(Command::OperateJob { operation }).await {
        Ok(committed) => match committed.outcome {
            Outcome::Job { .. } => tracing::debug!(job = %due.job.id(), "a periodic job launched a child"),
            Outcome::Done => tracing::debug!(job = %due.job.id(), "periodic launch skipped"),
            Outcome::Refused(Refusal::Forbidden { faults }) => {
                tracing::warn!(job = %due.job.id(), "a periodic job launches no child: {}", faults.join("; "));
            }
            other => tracing::debug!(job = %due.job.id(), ?other, "periodic launch refused"),
        },
        Err(CommandError::Busy) => {
            tracing::debug!(job = %due.job.id(), "periodic launch delayed: proposal queue is full")
        }
        Err(error) => tracing::warn!(job = %due.job.id(), %error, "a periodic job could not launch a child"),
    }
}
