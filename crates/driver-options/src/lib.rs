//! The `config` blocks of the built-in drivers. A node reads a task's options with this code, and the servers and the
//! command line use it to find what every node would refuse.

pub mod capabilities;
mod certain;
pub mod docker;
pub mod exec;
pub mod java;
pub mod mock;
pub mod podman;
pub mod port_map;
pub mod qemu;
pub mod raw_exec;
mod reader;

pub use certain::{Checked, Parsed, check};
pub use reader::{ConfigError, ConfigReader};

/// The drivers that a job can name. The last is for tests.
pub const DRIVERS: [&str; 7] =
    [docker::NAME, podman::NAME, exec::NAME, raw_exec::NAME, java::NAME, qemu::NAME, mock::NAME];

/// True if the driver's tasks have a file system of their own, into which it can mount a volume.
pub fn mounts_volumes(driver: &str) -> bool {
    matches!(driver, docker::NAME | podman::NAME | exec::NAME | java::NAME)
}
