//! How a task ended. Supervisors store this, so its field names never change.

use serde::{Deserialize, Serialize};

/// How a task ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ExitResult {
    /// Exit code; 128 + signal for a task that a signal ended.
    pub exit_code: i64,
    /// Signal that ended it; 0 for none.
    pub signal: i64,
    /// The kernel has killed one of the task's processes for lack of memory, at any time of this run.
    pub oom_killed: bool,
    /// Some of its output has not reached the log files.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub output_lost: bool,
    /// Further detail; usually empty.
    pub message: String,
    /// The message if the task has outlived its OOM kill, which only the agent can tell.
    #[serde(skip)]
    pub message_if_survived: String,
}

impl ExitResult {
    /// The exit of a task that has ended for another reason than its OOM kill.
    pub fn after_surviving(&self) -> Self {
        ExitResult { oom_killed: false, message: self.message_if_survived.clone(), ..self.clone() }
    }

    pub fn successful(&self) -> bool {
        self.exit_code == 0 && self.signal == 0 && self.message.is_empty()
    }
}
