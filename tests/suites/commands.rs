//! The command line, as a user runs it. `recorded` compares it with Nomad's, and the other modules test what the
//! recordings lack.

mod addresses;
mod agent;
mod as_typed;
mod boot;
mod clouds;
mod configuration;
mod demo;
mod devices;
pub(crate) mod discovery;
mod docker_node;
mod first_day;
mod golden;
mod guards;
pub(crate) mod hosts;
mod import;
mod ingress;
mod inside;
mod jobs;
mod mesh;
mod metrics;
mod mistakes;
mod monitors;
mod odd_jobs;
mod operators;
mod outbound;
mod own_machine;
mod own_network;
mod port_gate;
mod quotas;
mod recorded;
mod reload;
mod repairs;
mod root_keys;
mod settings;
mod task_start;
