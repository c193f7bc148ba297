//! Refuses the writes that a server of the first release cannot read, while one is a member.
//!
//! The first two releases both report no feature level. Only the second answers a health probe with a report.

use model::FeatureLevel;
use sorting::SliceOrder;
use state::{Command, Operation, RestoreStep};

use super::health;
use crate::{CommandError, Servers};

impl Servers<'_> {
    pub(crate) async fn check_first_release_reads(self, command: &Command) -> Result<(), CommandError> {
        let Some(what) = of_second_release(command) else { return Ok(()) };
        let mut names = Vec::new();
        for member in self.app.raft.members() {
            let mut reports = self.seen(member.id).reports;
            if member.feature_level() > FeatureLevel::FIRST || reports == Some(true) {
                continue;
            }
            // The last probe may be older than the server's upgrade, or there may have been none.
            if let Ok(report) = health::ask(self.app, &member).await {
                reports = Some(report.is_some());
            }
            // A server that has never answered is not counted, so that a failed one does not block these writes.
            if reports == Some(false) {
                names.push(member.name);
            }
        }
        if names.is_empty() {
            return Ok(());
        }
        names.order();
        Err(CommandError::Refused(format!(
            "servers of the first release cannot apply {what}; upgrade these servers first: {}",
            names.join(", ")
        )))
    }
}

/// Names the command if the first release cannot apply it.
fn of_second_release(command: &Command) -> Option<&'static str> {
    match command {
        Command::Operate { operation: Operation::ChangeAcl { .. } } => Some("a change of ACLs"),
        Command::Operate { operation: Operation::PutQuota { .. } | Operation::DeleteQuota { .. } } => {
            Some("a change of quotas")
        }
        // The snapshot may hold rows of ACLs and quotas, which only that server would refuse.
        Command::Restore { step: RestoreStep::Begin { .. } } => Some("a snapshot restore"),
        _ => None,
    }
}
