//! One allocation on this node: its directory, the order of its tasks, its status and its health.

pub(crate) mod archive;
pub(crate) mod command;
pub(crate) mod context;
pub(crate) mod dir;
mod disk;
pub(crate) mod disk_usage;
pub(crate) mod health;
mod health_tracker;
mod max_run_duration;
mod migration;
mod network_lease;
pub(crate) mod order;
mod record;
pub(crate) mod rollup;
pub(crate) mod runner;
pub(crate) mod secrets;
mod service_registrations;
mod setup;
mod status_reporter;
mod stop_after_disconnect;
mod task_set;
mod wait_for_predecessors;
