//! The times at which a task with a `schedule` block may run.

use super::ScheduleCron;
use crate::cron::{Cron, CronError, UnknownZone, Zone};

const SECOND_NS: i64 = 1_000_000_000;
/// An end recurs every day, but a change of the clocks can skip one.
const ENDS_APART_MAX_NS: i64 = 50 * 3600 * SECOND_NS;

/// Why a `schedule` block cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ScheduleError {
    #[error("start {0:?} must have the fields minute, hour, day, month, weekday and optionally year")]
    StartFields(String),
    #[error("end {0:?} must have the fields minute and hour")]
    EndFields(String),
    #[error("invalid {0}: {1}")]
    Cron(&'static str, CronError),
    #[error(transparent)]
    Zone(#[from] UnknownZone),
}

/// Each window opens at a start and closes at the first end after it.
#[derive(Debug, Clone)]
pub struct Windows {
    start: Cron,
    end: Cron,
    zone: Zone,
}

impl ScheduleCron {
    /// `local` names the zone of a schedule that has none, or `Local`.
    pub fn windows(&self, local: &str) -> Result<Windows, ScheduleError> {
        if !(5..=6).contains(&self.start.split_whitespace().count()) {
            return Err(ScheduleError::StartFields(self.start.clone()));
        }
        if self.end.split_whitespace().count() != 2 || self.end.contains('@') {
            return Err(ScheduleError::EndFields(self.end.clone()));
        }
        let read = |key, text: &str| text.parse().map_err(|error| ScheduleError::Cron(key, error));
        let is_local = ["", "Local"].contains(&self.timezone.as_str());
        Ok(Windows {
            start: read("start", &self.start)?,
            end: read("end", &format!("{} * * *", self.end))?,
            zone: Zone::named(if is_local { local } else { &self.timezone })?,
        })
    }
}

impl Windows {
    /// True if a start, and no end after it, lies at or before this time, ns since 1970.
    pub fn is_open(&self, now_ns: i64) -> bool {
        let next_end = |after_ns: &i64| self.end.next(&self.zone, *after_ns).filter(|at| *at <= now_ns);
        let last_end = std::iter::successors(Some(now_ns - ENDS_APART_MAX_NS), next_end).last();
        let start = last_end.and_then(|end_ns| self.start.next(&self.zone, end_ns - SECOND_NS));
        start.is_some_and(|start_ns| start_ns <= now_ns)
    }
}
