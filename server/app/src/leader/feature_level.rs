//! Raises the feature level once every server knows it, and names the jobs that the upgrade concerns.

use std::sync::Arc;
use std::time::Duration;

use scheduler::feasible::constraint::former_version_warning;
use state::{Command, Outcome, State};

use crate::{App, CommandError};

/// Interval between attempts while a server lacks the level.
const EVERY: Duration = Duration::from_millis(250);

/// Makes the first attempt of a term, before anything is scheduled. The writes of a new cluster wait for it.
pub(super) async fn begin(app: &App, term: u64, tenure: u64) -> Result<(), CommandError> {
    attempt(app, tenure).await?;
    app.leader.level_tried_in.send_replace(term);
    Ok(())
}

/// Runs until the level has risen, or until it is dropped with its tenure.
pub(super) async fn run(app: Arc<App>, tenure: u64) {
    while !app.state().has_level(app.options.raft.feature_level) {
        tokio::time::sleep(EVERY).await;
        if let Err(error) = attempt(&app, tenure).await {
            tracing::debug!(%error, "failed to raise the feature level; will retry");
        }
    }
    let state = app.state();
    drop(runtime::task::spawn_blocking(move || warn_of_former_version(&state)).await);
}

/// The children of a job have its constraints, so they get no line of their own.
fn warn_of_former_version(state: &State) {
    for (_, job, _) in state.jobs().filter(|(_, job, _)| job.parent_id.is_empty()) {
        if let Some(warning) = former_version_warning(job, runtime::COMPAT_VERSION) {
            tracing::warn!(
                namespace = job.namespace,
                job = job.id,
                warning,
                "a job names the former version of Nomad"
            );
        }
    }
}

/// Raises the level if all servers know it. That one does not is no error.
async fn attempt(app: &App, tenure: u64) -> Result<(), CommandError> {
    let (before, level) = (app.state().feature_level(), app.options.raft.feature_level);
    if before >= level {
        return Ok(());
    }
    if let Err(why) = app.raft.agree_on_level(level).await {
        tracing::debug!(%why, "the feature level cannot rise yet");
        return Ok(());
    }
    match app.propose(Command::RaiseFeatureLevel { tenure, level }).await?.outcome {
        Outcome::Refused(refusal) => Err(CommandError::Refused(refusal.to_string())),
        _ => {
            tracing::info!(from = %before, to = %level, "raised the cluster's feature level");
            Ok(())
        }
    }
}
