//! Raft's snapshots: their header, their directory and their transfer. The crate `snapshot-file` has their format.

pub(crate) mod directory;
pub(crate) mod file;
pub(crate) mod header;
