//! Client agents and their machines: outages, shutdowns, clones and bad disks.

mod agent_killed;
mod agent_outage;
mod broken_sessions;
mod giving_way;
pub(crate) mod hosts;
mod machines;
pub(crate) mod node_bad_days;
mod node_keys;
mod node_requests;
mod node_shutdown;
mod repairs;
mod silence;
