//! Shared test support: clusters of real processes, polling, and for the fault suites workloads, faults, simulated
//! client agents, histories and promise checks.

pub mod agent;
pub mod agent_process;
pub mod browser;
pub mod chaos;
pub mod cluster;
pub mod counts;
pub mod csi;
pub mod fault;
pub mod history;
pub mod image;
pub mod invariant;
pub mod job;
pub mod program;
pub mod region;
pub mod reserve;
pub mod swarm;
pub mod workload;

pub use eventually;
pub use program::bin;
