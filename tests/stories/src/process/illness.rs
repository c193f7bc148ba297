//! What the steps of `accident.rs` do to a task, and what its agent reports of that.

use model::{EventKind, TaskEvent, TaskRunState};

use super::{Phase, Process};
use crate::SECOND_NS;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Illness {
    Hangs,
    Flaps,
    Loops,
}

impl Process {
    /// The task lives on.
    pub(crate) fn run_out_of_memory(&mut self, now_ns: i64) {
        let mut event = TaskEvent::new(EventKind::Driver, now_ns, String::new());
        event.details.insert(TaskEvent::OOM_KILLS.into(), "1".into());
        self.history.push(event);
        self.unreported = true;
    }

    /// One second.
    pub(crate) fn suffer(&mut self, now_ns: i64, lacks_secret: bool) {
        let is_deaf = match self.illness {
            Some(Illness::Hangs) => true,
            Some(Illness::Flaps) => now_ns / SECOND_NS % 20 >= 2,
            _ => false,
        };
        self.unreported |= std::mem::replace(&mut self.is_deaf, is_deaf) != is_deaf;
        let event = |kind| TaskEvent::new(kind, now_ns, String::new());
        if lacks_secret != self.history.missing_data().is_some() {
            self.history.push(event(if lacks_secret {
                EventKind::TemplateDataMissing
            } else {
                EventKind::TemplateDataFound
            }));
            self.unreported = true;
        }
        let is_due =
            matches!(self.phase, Phase::Running(_)) && now_ns >= self.task.started_at_ns + 15 * SECOND_NS;
        if self.illness == Some(Illness::Loops) && is_due {
            (self.phase, self.unreported) = (Phase::Waiting(now_ns + SECOND_NS), true);
            self.task.state = TaskRunState::Pending;
            self.task.restarts += 1;
            self.crashes_ns.push(now_ns);
            let mut restarting = event(EventKind::Restarting);
            restarting.details.insert("restart_reason".into(), "Restart within policy".into());
            self.history.push(restarting);
        }
    }
}
