//! Raises the feature level once every server knows it.

use std::sync::Arc;
use std::time::Duration;

use model::FeatureLevel;
use raft::LevelError;
use state::{Command, Outcome};

use crate::{App, CommandError};

/// Interval between attempts while a server lacks the level.
const EVERY: Duration = Duration::from_millis(250);
/// The first attempts may fail only because the other servers are still starting.
const QUIET_ATTEMPTS: u32 = 8;
/// After those, the leader says once in this many attempts why it does no work.
const ATTEMPTS_PER_LINE: u32 = 240;

/// Makes the first attempt of a term, for which the writes of a new cluster wait. Returns only when the cluster has a
/// level that this release serves, because the scheduler and the controllers know no older rules.
pub(super) async fn begin(app: &App, term: u64, tenure: u64) -> Result<(), CommandError> {
    let mut obstacle = attempt(app, tenure).await?;
    app.leader.level_tried_in.send_replace(term);
    let mut attempts = 0;
    while !app.state().has_level(FeatureLevel::OLDEST_SERVED) {
        attempts += 1;
        if let Some(why) = obstacle.filter(|_| attempts % ATTEMPTS_PER_LINE == QUIET_ATTEMPTS) {
            tracing::error!(
                "the leader schedules nothing and takes no write until every server runs {} or later; {why}",
                FeatureLevel::OLDEST_SERVED_RELEASE
            );
        }
        tokio::time::sleep(EVERY).await;
        obstacle = attempt(app, tenure).await?;
    }
    Ok(())
}

/// Runs until the level has risen, or until it is dropped with its tenure.
pub(super) async fn run(app: Arc<App>, tenure: u64) {
    while !app.state().has_level(app.options.raft.feature_level) {
        tokio::time::sleep(EVERY).await;
        match attempt(&app, tenure).await {
            Ok(None) => {}
            Ok(Some(why)) => tracing::debug!(%why, "the feature level cannot rise yet"),
            Err(error) => tracing::debug!(%error, "failed to raise the feature level; will retry"),
        }
    }
}

/// Raises the level to this server's, or else to the previous release's. Returns why it could do neither.
async fn attempt(app: &App, tenure: u64) -> Result<Option<LevelError>, CommandError> {
    let (before, mut obstacle) = (app.state().feature_level(), None);
    let wanted = [app.options.raft.feature_level, FeatureLevel::OLDEST_SERVED];
    for level in wanted.into_iter().filter(|level| *level > before) {
        obstacle = app.raft.agree_on_level(level).await.err();
        if obstacle.is_none() {
            let raised = app.propose(Command::RaiseFeatureLevel { tenure, level }).await?;
            if let Outcome::Refused(refusal) = raised.outcome {
                return Err(CommandError::Refused(refusal.to_string()));
            }
            tracing::info!(from = %before, to = %level, "raised the cluster's feature level");
            break;
        }
    }
    Ok(obstacle)
}
