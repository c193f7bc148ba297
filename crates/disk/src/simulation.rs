//! Simulated disks and processes, all decided by one seed.

mod disk;
mod draws;
mod process;

pub use self::disk::{DiskCounts, PowerLoss, SimulatedDisk, SimulatedFile};
pub use self::draws::Draws;
pub(crate) use self::process::current;
pub use self::process::{DiskSpeed, Live, Process, apply_delay, draw, sync_delay, write_delay};
