//! An allocation's directories, and the only way to the files below them. See `docs/internals/client-agent.md`.
//!
//! A task can change everything below its directories at any moment, also between a check and a use. So this crate
//! never gives the kernel a path into them. It opens one name at a time, and works on the handles.
//!
//! Each change of a [`Dir`] runs [`runtime::blocking::in_place`]. A disk that hangs would otherwise take the agent's
//! few async threads, and with them its heartbeats.

mod access_list;
mod alloc_dir;
mod contents;
mod csi_dirs;
mod dir;
mod dir_identity;
mod found;
mod log_group;
pub mod mounts;
mod overlay;
mod pins;
mod remove;
mod resolve;
mod secrets;
pub mod space;
mod special_files;
mod state_file;
mod task_dirs;
mod users;
mod write;

pub use alloc_dir::AllocDir;
pub use contents::Extent;
pub use csi_dirs::{CsiDirs, dir_name};
pub use dir::Dir;
pub use dir_identity::DirIdentity;
pub use found::Found;
pub use log_group::show_allocations_to;
pub use pins::{PinOptions, PinProbe, Pins};
pub use resolve::{clean, flatten};
pub use secrets::HELD;
pub use state_file::{Damage, DamageCause, Loaded, StateFile, sync_parent};
pub use task_dirs::{TaskDirs, valid_task_name};
pub use write::{Owner, SET_ID_BITS};

/// The subdirectory of an allocation for what the agent keeps about it. No path of a job or a request leads there.
const CONTROL: &str = ".drover";
