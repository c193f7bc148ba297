//! Task states and task events.

use std::collections::BTreeMap;

use model::{EventKind, Reported, TaskRunState};
use sorting::Inserted;

use crate::shape::shape;
use crate::time::rfc3339_or_null;

shape! {
    /// What a task does, and what has happened to it.
    TaskState {
        /// The latest events, oldest first.
        "Events" events: Vec<TaskEvent>,
        /// True if the task has failed for good.
        "Failed" failed: bool,
        /// When the task ended, in RFC 3339.
        "FinishedAt" finished_at: Option<String>,
        /// When the task was last restarted, in RFC 3339.
        "LastRestart" last_restart: Option<String>,
        /// Always empty.
        "Paused" paused: String,
        /// How often the task was restarted.
        "Restarts" restarts: u64,
        /// When the task last started, in RFC 3339.
        "StartedAt" started_at: Option<String>,
        /// `pending`, `running` or `dead`.
        "State" state: Reported<TaskRunState>,
    }
    /// Something that happened to a task. `Type`, `Time` and `DisplayMessage` tell it; most other fields repeat an
    /// entry of `Details` for older clients.
    TaskEvent {
        /// The facts of the event, by name.
        "Details" details: BTreeMap<String, String>,
        /// The event in words.
        "DisplayMessage" display_message: String,
        /// The disk space that the task exceeded.
        "DiskLimit" disk_limit: i64,
        /// Why an artifact could not be downloaded.
        "DownloadError" download_error: String,
        /// Why the driver failed.
        "DriverError" driver_error: String,
        /// What the driver reported.
        "DriverMessage" driver_message: String,
        /// The exit code of a task that ended.
        "ExitCode" exit_code: i64,
        /// The task of the group whose failure stopped this one.
        "FailedSibling" failed_sibling: String,
        /// True if the event made the task fail.
        "FailsTask" fails_task: bool,
        /// Always empty.
        "GenericSource" generic_source: String,
        /// Why the task could not be stopped.
        "KillError" kill_error: String,
        /// Why the task was stopped.
        "KillReason" kill_reason: String,
        /// How long the task had to stop, in nanoseconds.
        "KillTimeout" kill_timeout: i64,
        /// A further message, such as why the task ended.
        "Message" message: String,
        /// Why the task was or was not restarted.
        "RestartReason" restart_reason: String,
        /// Why the task could not be prepared.
        "SetupError" setup_error: String,
        /// The number of the signal that ended the task.
        "Signal" signal: i64,
        /// The time until the restart, in nanoseconds.
        "StartDelay" start_delay: i64,
        /// The signal that was sent to the task.
        "TaskSignal" task_signal: String,
        /// Why the signal was sent.
        "TaskSignalReason" task_signal_reason: String,
        /// When it happened, in nanoseconds since 1970.
        "Time" time: i64,
        /// The kind of event, such as `Received`, `Started`, `Terminated`, `Restarting` or `Killed`.
        "Type" kind: EventKind,
        /// Why the task is invalid.
        "ValidationError" validation_error: String,
        /// Why Vault gave no token.
        "VaultError" vault_error: String,
    }
}

impl From<&model::TaskState> for TaskState {
    fn from(state: &model::TaskState) -> Self {
        TaskState {
            state: state.state.into(),
            failed: state.failed,
            restarts: state.restarts,
            last_restart: rfc3339_or_null(state.last_restart_ns),
            started_at: rfc3339_or_null(state.started_at_ns),
            finished_at: rfc3339_or_null(state.finished_at_ns),
            paused: String::new(),
            events: state.events.iter().map(TaskEvent::from).collect(),
        }
    }
}

impl From<&model::TaskEvent> for TaskEvent {
    fn from(event: &model::TaskEvent) -> Self {
        // The flat fields duplicate the details for older clients.
        let detail = |key: &str| event.details.get(key).cloned().unwrap_or_default();
        let duration = |key: &str| {
            let text = detail(key);
            text.parse().ok().or_else(|| model::go_duration::parse(&text).ok()).unwrap_or(0)
        };
        TaskEvent {
            kind: event.kind.clone(),
            time: event.time_ns,
            message: event.message.clone(),
            display_message: event.display_message.clone(),
            fails_task: event.fails_task,
            exit_code: event.exit_code,
            signal: event.signal,
            disk_limit: duration("disk_limit"),
            download_error: detail("download_error"),
            driver_error: detail("driver_error"),
            driver_message: detail("driver_message"),
            failed_sibling: detail("failed_sibling"),
            generic_source: String::new(),
            kill_error: detail("kill_error"),
            kill_reason: detail("kill_reason"),
            kill_timeout: duration("kill_timeout"),
            restart_reason: detail("restart_reason"),
            setup_error: detail("setup_error"),
            start_delay: duration("start_delay"),
            task_signal: detail("task_signal"),
            task_signal_reason: detail("task_signal_reason"),
            validation_error: detail("validation_error"),
            vault_error: detail("vault_error"),
            details: event.details.iter().map(|(key, text)| (key.clone(), text.clone())).inserted(),
        }
    }
}
