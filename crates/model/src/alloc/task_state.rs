//! State and history of one task of an allocation.

use serde::{Deserialize, Serialize};

use super::TaskEvent;
use crate::eval::named;

named!(
    TaskRunState {
        /// Not started.
        #[default]
        Pending = "pending",
        /// Its process runs, or will be restarted.
        Running = "running",
        /// Ended, and will not be restarted.
        Dead = "dead",
    }
);

/// Maximum number of events kept per task.
pub const TASK_EVENTS_MAX: usize = 10;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct TaskState {
    pub state: TaskRunState,
    pub failed: bool,
    pub restarts: u64,
    /// Last restart, ns since 1970; 0 for none.
    pub last_restart_ns: i64,
    /// Latest start, ns since 1970; 0 while it waits for its place in the lifecycle order.
    pub started_at_ns: i64,
    /// The start of the first of the runs that only normal exits have ended, ns since 1970; 0 if the last was not one.
    #[serde(skip_serializing_if = "is_unset")]
    pub first_run_ns: i64,
    /// End, ns since 1970; 0 for none.
    pub finished_at_ns: i64,
    /// Oldest first.
    pub events: Vec<TaskEvent>,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_unset(time_ns: &i64) -> bool {
    *time_ns == 0
}

impl TaskState {
    /// True in the short pause after an exit that `clean_exit_is_normal` allows. Any news but the driver's ends it,
    /// such as a wait for a template.
    pub fn is_between_runs(&self) -> bool {
        use crate::EventKind::{Driver, Restarting, TaskSetup};
        let last = || self.events.iter().rfind(|event| !matches!(event.kind, Driver | TaskSetup));
        self.state == TaskRunState::Pending
            && self.first_run_ns != 0
            && last().is_some_and(|event| event.kind == Restarting)
    }

    /// Since when it has run without a restart, ns since 1970. A normal exit is none.
    pub fn steady_since_ns(&self) -> i64 {
        if self.first_run_ns == 0 { self.started_at_ns } else { self.first_run_ns }
    }

    pub fn successful(&self) -> bool {
        self.state == TaskRunState::Dead && !self.failed
    }

    /// True once it has had its first attempt. Unlike `started_at_ns`, this outlasts a restart of its whole group.
    pub fn has_begun(&self) -> bool {
        self.started_at_ns != 0 || self.last_restart_ns != 0
    }

    /// The event which says that a template has lost its data since the task's last start, unless the data is back.
    pub fn missing_data(&self) -> Option<&TaskEvent> {
        use crate::EventKind::{Started, TemplateDataFound, TemplateDataMissing};
        let last = self
            .events
            .iter()
            .rfind(|event| matches!(event.kind, Started | TemplateDataFound | TemplateDataMissing));
        last.filter(|event| event.kind == TemplateDataMissing)
    }

    /// The event which says that calls through this proxy keep failing, unless that has ended or it has started again.
    pub fn failing_upstreams(&self) -> Option<&TaskEvent> {
        use crate::EventKind::{Started, UpstreamAvailable, UpstreamUnavailable};
        let last = self
            .events
            .iter()
            .rfind(|event| matches!(event.kind, Started | UpstreamAvailable | UpstreamUnavailable));
        last.filter(|event| event.kind == UpstreamUnavailable)
    }

    /// The event which says that the predecessor's disk could not be migrated, unless a user has restarted the task since.
    pub fn lost_disk(&self) -> Option<&TaskEvent> {
        use crate::ErrorCode;
        use crate::EventKind::{EphemeralDisk, RestartSignaled};
        let last = self.events.iter().rfind(|event| match event.kind {
            EphemeralDisk => {
                let code = ErrorCode::of(event.details.get(TaskEvent::ERROR_CODE), &event.display_message);
                code == ErrorCode::DiskNotMigrated
            }
            RestartSignaled => event.display_message.starts_with(TaskEvent::BY_USER),
            _ => false,
        });
        last.filter(|event| event.kind == EphemeralDisk)
    }

    /// The event which says that the task waits for its predecessor's disk, unless it has gone on since.
    pub fn awaited_disk(&self) -> Option<&TaskEvent> {
        let is_pending = self.state == TaskRunState::Pending;
        self.events.last().filter(|event| is_pending && event.details.get(TaskEvent::AWAITS_DISK).is_some())
    }

    /// The volumes of its image in which the task has written files, and at which the job mounts nothing.
    pub fn unkept_paths(&self) -> impl Iterator<Item = &str> {
        let listed = self.unkept_files().and_then(|event| event.details.get(TaskEvent::UNKEPT_PATHS));
        listed.into_iter().flat_map(|paths| paths.lines())
    }

    fn unkept_files(&self) -> Option<&TaskEvent> {
        self.events.iter().rfind(|event| event.details.get(TaskEvent::UNKEPT_PATHS).is_some())
    }

    /// The event of the kernel's last kill for lack of memory, whether or not that has ended the task.
    pub fn last_oom_kill(&self) -> Option<&TaskEvent> {
        use crate::EventKind::{Driver, Terminated};
        self.events.iter().rfind(|event| match event.kind {
            Terminated => event.details.get(TaskEvent::OOM_KILLED).is_some_and(|value| value == "true"),
            Driver => event.details.get(TaskEvent::OOM_KILLS).is_some(),
            _ => false,
        })
    }

    /// Adds an event, dropping the oldest beyond [`TASK_EVENTS_MAX`]. Those of [`Self::missing_data`],
    /// [`Self::failing_upstreams`], [`Self::lost_disk`] and [`Self::unkept_paths`] stay, and for an hour that of
    /// [`Self::last_oom_kill`].
    pub fn push(&mut self, event: TaskEvent) {
        let now_ns = event.time_ns;
        self.events.push(event);
        while self.events.len() > TASK_EVENTS_MAX {
            let oom_kill = self.last_oom_kill().filter(|kill| kill.is_within_oom_hour(now_ns));
            let kept = [
                self.missing_data(),
                self.failing_upstreams(),
                self.lost_disk(),
                self.unkept_files(),
                oom_kill,
            ];
            let oldest = self.events.iter().position(|event| !kept.contains(&Some(event)));
            self.events.remove(oldest.unwrap_or(0));
        }
    }
}
