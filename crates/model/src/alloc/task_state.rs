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
    /// End, ns since 1970; 0 for none.
    pub finished_at_ns: i64,
    /// Oldest first.
    pub events: Vec<TaskEvent>,
}

impl TaskState {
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

    /// Adds an event, dropping the oldest beyond [`TASK_EVENTS_MAX`]. Those of [`Self::missing_data`],
    /// [`Self::failing_upstreams`] and [`Self::lost_disk`] stay.
    pub fn push(&mut self, event: TaskEvent) {
        self.events.push(event);
        while self.events.len() > TASK_EVENTS_MAX {
            let kept = [self.missing_data(), self.failing_upstreams(), self.lost_disk()];
            let oldest = self.events.iter().position(|event| !kept.contains(&Some(event)));
            self.events.remove(oldest.unwrap_or(0));
        }
    }
}
