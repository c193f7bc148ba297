//! The stored state of a task. `task/lifecycle.rs` has its transitions.

use model::TaskState;
use serde::{Deserialize, Serialize};

/// The stored state of a task.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct TaskRow {
    /// The state reported to the servers.
    pub(crate) state: TaskState,
    pub(crate) phase: Phase,
    /// Number of the last start; 0 before the first.
    pub(crate) generation: u64,
    /// When that generation started, ns since 1970; 0 if it is not known to have.
    pub(crate) generation_started_ns: i64,
    /// Restarts used up.
    pub(crate) tracker: RestartTracker,
    /// The task is being killed, so its exit does not count as a failure.
    pub(crate) killing: bool,
    /// The task is being killed because it failed.
    pub(crate) failing: bool,
    /// A restart was requested, so the exit does not count against the restart policy.
    pub(crate) restart_asked: bool,
    /// The once-per-allocation hooks, such as artifacts, have run.
    pub(crate) furnished: bool,
    /// In the restart under way, the task waits for its place in the lifecycle order.
    pub(crate) restart_anew: bool,
    /// The address that the driver gave the task at its last start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) address: Option<drivers::TaskAddress>,
    /// The running task is being stopped in order to start again.
    pub(crate) restarting: bool,
    /// The running task is being stopped because the machine shuts down, so its exit is neither success nor failure.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) halting: bool,
    /// The task is being stopped, or is not started, because of its schedule.
    pub(crate) paused: bool,
    /// The restart under way leaves the group's services in the catalogue. One that follows a change of the catalogue
    /// would otherwise cause the next, and that of a proxy is over before its callers would have heard of it.
    #[serde(rename = "follows_catalogue")]
    pub(crate) keeps_services: bool,
    /// The directory `secrets` may have been emptied since the task was furnished.
    pub(crate) secrets_lost: bool,
    pub(crate) rolling: RollingCounts,
    /// The last generation whose `pre_stop` has begun, and until when it may run, ns since 1970; 0 once it has ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) handover: Option<(u64, i64)>,
}

/// What a task contributes to the rolling restarts of its allocation. The counts only grow.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct RollingCounts {
    /// Changes of rolling templates under the running task.
    pub(crate) changes: u64,
    /// The task has not started since the last of them.
    pub(crate) owed: bool,
    /// The value of [`TaskRow::keeps_services`] for the restart that is owed.
    pub(crate) follows_catalogue: bool,
    /// Starts for which a rolling template gave another text than before.
    pub(crate) changed_starts: u64,
    /// Restarts that counted against the restart policy.
    pub(crate) crashes: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
pub(crate) enum Phase {
    /// Waiting for the order to start.
    #[default]
    Pending,
    /// The intent to start this generation is stored. The process may already exist.
    Intended,
    /// Started under the row's generation.
    Running,
    /// Waiting to restart at this time, ns since 1970.
    Waiting {
        until_ns: i64,
    },
    Dead,
}

/// Restarts used up in the current interval; kept across restarts of the agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct RestartTracker {
    /// Restarts in the interval so far.
    pub(crate) count: i64,
    /// Start of the interval, ns since 1970; 0 before the first end of the task.
    pub(crate) interval_start_ns: i64,
}
