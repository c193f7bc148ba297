//! Fault injection for links, processes, disks and clocks.

pub mod damage;
pub mod host;
pub mod owner;
pub mod process;
pub mod proxy;
pub mod relay;
