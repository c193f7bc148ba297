//! Saving and restoring the state, and what a server remembers of its backups. `leader/backups` has the schedule.

pub(crate) mod keys;
pub(crate) mod notes;
pub mod restore;
