//! Saving the state, and restoring it on the same servers and on new ones.

mod backup;
mod backup_keys;
mod damaged;
pub(crate) mod restore;
mod restores;
mod scheduled_backups;
mod snapshot;
