//! The files of snapshots and backups. It knows no raft, so that a command can read a backup without linking a server.

mod archive;
pub mod cipher;
pub mod format;
mod key;

pub use archive::{Origin, SavedSnapshot, SnapshotArchive, SnapshotInfo, SnapshotRows, TableInfo, save};
pub use format::SnapshotError;
pub use key::SnapshotKey;
