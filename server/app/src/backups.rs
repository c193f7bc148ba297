//! Saving and restoring the state, and what a server remembers of its backups. `leader/backups` has the schedule.

mod directory;
pub(crate) mod keys;
pub(crate) mod names;
pub(crate) mod notes;
mod place;
pub mod restore;

pub use directory::Directory;
pub use names::Names;
pub use place::{Place, Retention};
