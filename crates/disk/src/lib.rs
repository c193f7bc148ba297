//! The layer below the log, snapshots and raft: files, and the tasks that write them.
//!
//! Both are the operating system's. The feature `simulation` adds simulated ones, because a test of durability has to
//! stop a process between any two operations of its disk.

mod files;
pub mod host;
#[cfg(feature = "simulation")]
pub mod simulation;

pub use files::{Disk, File, is_full};
