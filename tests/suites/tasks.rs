//! What a task gets from its node: its start and stop, its files, its templates and its logs.

mod disk;
mod docker_node;
mod exec;
mod handover;
mod inside;
mod log_sinks;
mod logs;
pub(crate) mod node_tasks;
mod odd_neighbours;
mod task_start;
mod templates;
