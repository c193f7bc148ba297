//! Commands for an allocation runner, from the servers or from API requests.

use std::sync::Arc;

use model::{Allocation, TaskEvent};
use nix::sys::signal::Signal;
use tokio::sync::oneshot;

/// The reply to a request. The error is user-facing.
pub(crate) type Reply = oneshot::Sender<Result<(), String>>;

pub(crate) enum AllocCommand {
    /// The servers sent a new version of the allocation.
    Update(Arc<Allocation>),
    /// Start no task until the servers have sent the allocation again.
    Doubt,
    /// Stop all tasks.
    Stop { no_shutdown_delay: bool },
    /// Stop all tasks, then delete the allocation's files and record.
    Forget,
    /// Send a signal to one task, or to all.
    Signal { task: Option<String>, signal: Signal, reply: Reply },
    /// Restart one task, or those that run.
    Restart {
        task: Option<String>,
        why: String,
        /// The restart counts as a task failure.
        failure: bool,
        reply: Reply,
    },
    /// Restart all tasks in lifecycle order, including finished ones.
    RestartAll { why: String, reply: Reply },
    /// Add an event to every task.
    Note(TaskEvent),
    /// Add an event to one task.
    NoteTask { task: String, event: TaskEvent },
    /// Remove the directory if the allocation is terminal.
    Collect(Reply),
    /// Kill all tasks because the agent is shutting down. The reply is sent when none runs.
    Shutdown(oneshot::Sender<()>),
}
