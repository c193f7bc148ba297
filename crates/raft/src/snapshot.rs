//! Snapshot files: their format, their directory, their transfer, and the backups that operators save.

pub(crate) mod archive;
pub(crate) mod directory;
pub(crate) mod file;
pub(crate) mod format;
