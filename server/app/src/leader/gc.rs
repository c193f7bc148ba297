//! Periodic garbage collection of terminal objects.

use std::sync::Arc;
use std::time::Duration;

use controllers::gc::{Ages, candidates};
use state::Command;

use crate::App;
use crate::machines::ephemeral::AbsentMachines;

/// Runs until it is dropped with its tenure.
pub(crate) async fn run(app: Arc<App>, tenure: u64) {
    let mut interval = tokio::time::interval(Duration::from_millis(app.options.gc_interval_ms.max(1_000)));
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut ages = Ages::default();
    let mut absent = AbsentMachines::default();
    loop {
        interval.tick().await;
        ages.advance(app.state().index(), app.clock.now_ns(), app.clock.ticks().as_ns());
        while collect_once(&app, tenure, ages.clone()).await {}
        if let Err(error) = app.acls().collect_tokens(app.options.token_gc_ns).await {
            tracing::debug!(?error, "failed to delete expired tokens");
        }
        if let Err(error) = app.machines().collect_ephemeral(&mut absent).await {
            tracing::debug!(?error, "failed to remove ephemeral machines");
        }
    }
}

/// Runs one round. Returns true if another should follow at once.
async fn collect_once(app: &Arc<App>, tenure: u64, ages: Ages) -> bool {
    let (state, thresholds) = (app.state(), app.options.gc);
    // This scans the whole state, so keep it off the async threads.
    let walk = runtime::task::spawn_blocking(move || candidates(&state, &ages, &thresholds));
    let Ok(what) = walk.await else { return false };
    if what.is_empty() {
        return false;
    }
    let count = what.len();
    match app.propose(Command::Collect { tenure, what }).await {
        Ok(_) => {
            tracing::debug!(count, "garbage-collected terminal objects");
            // Repeat only after a full round. Otherwise a candidate that `apply` rejects would cause a busy loop.
            count >= controllers::gc::COLLECT_MAX
        }
        Err(error) => {
            tracing::debug!(%error, "garbage collection failed");
            false
        }
    }
}
