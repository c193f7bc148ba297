//! Commits a [`state::Operation`].

use state::{Answer, Command, Operation, Outcome};

use super::App;
use crate::requests::error::ApiError;

pub struct Operated {
    /// Index of the command.
    pub index: u64,
    /// The value that `apply` returned.
    pub answer: Answer,
}

impl App {
    /// Commits an operation. A refusal becomes an error with Nomad's message.
    pub async fn operate(&self, operation: Operation) -> Result<Operated, ApiError> {
        let committed = self.propose(Command::Operate { operation }).await?;
        operated(committed.index, committed.outcome)
    }

    /// Commits one operation after the other, up to the first that fails. Returns the index of the last.
    pub async fn operate_each(
        &self,
        operations: impl IntoIterator<Item = Operation>,
    ) -> Result<u64, ApiError> {
        let mut index = self.state().index();
        for operation in operations {
            index = self.operate(operation).await?.index;
        }
        Ok(index)
    }
}

/// Converts the outcome of an operation to a result.
pub fn operated(index: u64, outcome: Outcome) -> Result<Operated, ApiError> {
    match outcome {
        Outcome::Operated(answer) => Ok(Operated { index, answer }),
        Outcome::Refused(refusal @ state::Refusal::UnknownQuota) => {
            Err(ApiError::Unknown(refusal.to_string()))
        }
        Outcome::Refused(refusal) => Err(refusal.into()),
        other => Err(ApiError::Internal(format!("unexpected outcome of an operation: {other:?}"))),
    }
}
