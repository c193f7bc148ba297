//! Refuses requests that need a higher feature level than the cluster has. See `docs/internals/feature-levels.md`.

use std::time::Duration;

use model::FeatureLevel;
use raft::LevelError;
use state::Command;

use crate::{CommandError, Servers};

/// How long a write waits for a new leader's attempt to raise the level.
const ATTEMPT_LIMIT: Duration = Duration::from_secs(5);

impl Servers<'_> {
    /// Checks that the cluster has `level`. `what` names the request, as the subject of the error's sentence.
    ///
    /// # Errors
    /// [`CommandError::Refused`], with the servers that hold the level back.
    pub async fn require_level(self, level: FeatureLevel, what: &str) -> Result<(), CommandError> {
        if self.app.state().has_level(level) {
            return Ok(());
        }
        self.await_first_attempt().await;
        let present = self.app.state().feature_level();
        if present >= level {
            return Ok(());
        }
        let is_served = present >= FeatureLevel::OLDEST_SERVED;
        let next = if is_served { level } else { FeatureLevel::OLDEST_SERVED };
        let remedy = match self.app.raft.agree_on_level(next).await {
            Err(LevelError::NotLeader) => return Err(CommandError::NotLeader),
            Ok(()) | Err(LevelError::Busy) => "it is about to rise, so try again".to_owned(),
            Err(servers @ (LevelError::Older(_) | LevelError::Silent(_))) => servers.to_string(),
        };
        let need = match is_served {
            true => format!("{what} needs feature level {level}"),
            false => format!(
                "this release takes no write until every server runs {} or later",
                FeatureLevel::OLDEST_SERVED_RELEASE
            ),
        };
        Err(CommandError::Refused(format!("{need}, and the cluster is at level {present}; {remedy}")))
    }

    /// Refuses a command that a member could not read. Every proposal passes here until the level has risen.
    pub(crate) async fn check_servers_read(self, command: &Command) -> Result<(), CommandError> {
        // These two make up the attempt for which the others wait.
        if matches!(command, Command::BeginTenure { .. } | Command::RaiseFeatureLevel { .. }) {
            return Ok(());
        }
        self.await_first_attempt().await;
        self.require_level(command.needs_level(), "this request").await
    }

    /// Waits while a new leader is about to raise the level, so that a new cluster has it before its first write.
    async fn await_first_attempt(self) {
        let mut leadership = self.app.leadership.clone();
        let term = leadership.borrow().term;
        if !self.app.raft.members_below(self.app.options.raft.feature_level).is_empty() {
            return;
        }
        let mut tried_in = self.app.leader.level_tried_in.subscribe();
        tokio::select! {
            _ = tried_in.wait_for(|tried_in| *tried_in >= term) => {}
            _ = leadership.wait_for(|now| !now.is_leader || now.term != term) => {}
            // A leader that cannot commit makes no attempt. The write then fails for its own reason.
            () = tokio::time::sleep(ATTEMPT_LIMIT) => {}
        }
    }
}
