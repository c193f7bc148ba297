//! One allocation on this node: its directory, the order of its tasks, its status and its health.

pub(crate) mod archive;
pub(crate) mod client_status;
pub(crate) mod command;
pub(crate) mod context;
pub(crate) mod deployment_health;
pub(crate) mod dir;
mod disk_migration;
pub(crate) mod disk_usage;
mod health_tracker;
mod max_run_duration;
mod network_lease;
mod record;
pub(crate) mod runner;
pub(crate) mod secrets;
mod service_registrations;
mod setup;
mod status_reporter;
mod sticky_disk;
mod stop_after_disconnect;
pub(crate) mod task_order;
mod task_set;
mod wait_for_predecessors;
