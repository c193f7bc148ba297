//! The `server.snapshot_schedule` block.

use super::{ValidateError, duration};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// `snapshot_schedule { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct SnapshotSchedule {
    /// Time between two backups, at least a second. Default: `"1h"`.
    #[serde(with = "duration")]
    pub interval: Duration,
    /// How many of this cluster's backups stay in the directory, at least 1. Default: `24`.
    pub retain: u32,
    /// The directory of the backups, which the server makes. Required.
    pub path: String,
}

impl Default for SnapshotSchedule {
    fn default() -> Self {
        SnapshotSchedule { interval: Duration::from_hours(1), retain: 24, path: String::new() }
    }
}

impl SnapshotSchedule {
    pub(super) fn validate(&self, faults: &mut Vec<ValidateError>) {
        for (is_wrong, key, problem) in [
            (
                self.interval < Duration::from_secs(1),
                "server.snapshot_schedule.interval",
                "must be at least 1s",
            ),
            (self.retain == 0, "server.snapshot_schedule.retain", "must be at least 1"),
            (self.path.is_empty(), "server.snapshot_schedule.path", "must name a directory"),
        ] {
            if is_wrong {
                faults.push(ValidateError::Range { key, problem: problem.to_owned() });
            }
        }
    }
}
