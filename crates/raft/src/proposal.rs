//! The result of proposing a command.

use serde::{Deserialize, Serialize};
use state::Outcome;

/// A command that was committed and applied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Committed {
    /// The command's index, as clients see it.
    pub index: u64,
    pub outcome: Outcome,
}

/// Why a command has no outcome.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// This server does not lead. Nothing happened; the leader can be asked.
    #[error("not the leader")]
    NotLeader,
    /// The queue is full. Nothing happened.
    #[error("proposal queue is full")]
    Full,
    /// The command is larger than 8 MiB. Nothing happened.
    #[error("command of {bytes} bytes is too large")]
    TooLarge { bytes: usize },
    /// There is no room for the log. Nothing happened.
    #[error("no space left for the log")]
    DiskFull,
    /// It may have happened or may still happen.
    #[error("outcome unknown: {0}")]
    Unknown(String),
    /// The server stops. Nothing happened.
    #[error("server is stopping")]
    Stopped,
}

/// The index and outcome of each command of an entry, in order.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Reply(pub(crate) Vec<(u64, Outcome)>);
