//! What the schedule needs of the place that keeps its backups.

use std::{fmt, io};

use snapshot_file::SavedSnapshot;

/// A directory or a bucket. It is displayed as its path or URL, and every method blocks.
pub trait Place: fmt::Display + Send + Sync {
    /// The time of this cluster's newest backup that is not from the future.
    fn newest_until(&self, now_ns: i64) -> Option<i64>;

    /// Writes a backup, which gets its name only once it is whole. Returns its path or URL.
    fn write(&self, saved: &mut SavedSnapshot, at_ns: i64) -> io::Result<String>;

    /// Keeps the backup of `written_ns`, and those that `retain` names.
    fn delete_old(&self, written_ns: i64, retain: Retention) -> io::Result<()>;
}

/// Which backups stay.
#[derive(Debug, Clone, Copy)]
pub struct Retention {
    pub newest: usize,
    /// The last of each of so many days before today stays too, because a loss may be noticed only after a weekend.
    pub days: u32,
}
