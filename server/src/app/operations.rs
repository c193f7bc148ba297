//! Commits a [`state::Operation`].

use state::{Answer, Command, Operation, Outcome};

use super::App;
use crate::error::ApiError;

pub(crate) struct Operated {
    /// Index of the command.
    pub(crate) index: u64,
    /// The value that `apply` returned.
    pub(crate) answer: Answer,
}

impl App {
    /// Commits an operation. A refusal becomes an error with Nomad's message.
    pub(crate) async fn operate(&self, operation: Operation) -> Result<Operated, ApiError> {
        let committed = self.propose(Command::Operate { operation }).await?;
        operated(committed.index, committed.outcome)
    }
}

/// Converts the outcome of an operation to a result.
pub(crate) fn operated(index: u64, outcome: Outcome) -> Result<Operated, ApiError> {
    match outcome {
        Outcome::Operated(answer) => Ok(Operated { index, answer }),
        Outcome::Refused(refusal) => Err(ApiError::Server(refusal.to_string())),
        other => Err(ApiError::Internal(format!("unexpected outcome of an operation: {other:?}"))),
    }
}
