//! Statistics of the agent, its host and its allocations.

pub(crate) mod alloc;
pub(crate) mod history;
pub(crate) mod host;
pub(crate) mod processes;
pub(crate) mod recent;
pub(crate) mod sampler;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Stats {
    pub allocs: usize,
    /// Number of running allocations.
    pub running: usize,
    /// Status updates that no server has acknowledged yet.
    pub updates_waiting: usize,
    /// A session with a server is up.
    pub connected: bool,
}
