//! The client agent: registers its node, keeps a session with a server and runs allocations.
//!
//! It knows the servers only through `proto` and makes no placement decisions. It can be killed at any moment, and its
//! tasks keep running. See `docs/internals/client-agent.md`.
//!
//! The modules are layers, the lowest first. Each uses only those before it.

#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "tests set up and inspect files by their paths")
)]

#[macro_use]
extern crate drivers;

mod clock;
mod options;

/// Clients of Consul, Vault and the cluster's API. They take and return plain values.
mod peers {
    pub(crate) mod api_client;
    pub(crate) mod consul;
    pub(crate) mod json_client;
    pub(crate) mod publisher;
    pub(crate) mod services;
    pub(crate) mod vault;
}

/// The node: its identity, fingerprint, metadata, cores, devices and volumes, and the store.
mod node {
    pub(crate) mod access;
    pub(crate) mod consul_in_use;
    pub(crate) mod cores;
    pub(crate) mod csi;
    pub(crate) mod damaged_files;
    pub(crate) mod devices;
    pub(crate) mod disk_probe;
    pub(crate) mod disk_survey;
    pub(crate) mod disk_watch;
    pub(crate) mod fingerprint;
    pub(crate) mod firmware;
    pub(crate) mod identity;
    pub(crate) mod listeners;
    pub(crate) mod live;
    pub(crate) mod marks;
    pub(crate) mod mount_guard;
    pub(crate) mod plugin_program;
    pub(crate) mod secret_plugins;
    pub(crate) mod signing;
    pub(crate) mod store;
    pub(crate) mod task_addresses;
    pub(crate) mod tokens;
    pub(crate) mod volumes;
}

/// One task: its pure lifecycle, and the runner that carries it out.
mod task {
    mod api;
    mod changing_file;
    pub(crate) mod config;
    pub(crate) mod consul_token;
    pub(crate) mod context;
    pub(crate) mod counters;
    mod csi_plugin;
    pub(crate) mod env;
    pub(crate) mod event;
    pub(crate) mod given_files;
    pub(crate) mod halt;
    pub(crate) mod hook;
    pub(crate) mod identities;
    pub(crate) mod ingress;
    pub(crate) mod interpolate;
    mod kept;
    #[cfg(test)]
    mod key_walk;
    pub(crate) mod lifecycle;
    pub(crate) mod mesh;
    pub(crate) mod oom;
    pub(crate) mod ports;
    mod redaction;
    pub(crate) mod resolv_conf;
    pub(crate) mod restart;
    pub(crate) mod role;
    pub(crate) mod runner;
    mod schedule;
    pub(crate) mod scope;
    mod secret_blocks;
    pub(crate) mod services;
    mod short_names;
    pub(crate) mod template_changes;
    pub(crate) mod template_data;
    pub(crate) mod templates;
    pub(crate) mod unkept_files;
    pub(crate) mod vault_token;
    pub(crate) mod volumes;
    pub(crate) mod warnings;
}

/// One allocation with its services and checks, and the set of them.
mod alloc {
    pub(crate) mod allocations;
    pub(crate) mod archive;
    pub(crate) mod checks;
    pub(crate) mod client_status;
    pub(crate) mod command;
    pub(crate) mod context;
    pub(crate) mod daemon_ports;
    pub(crate) mod deployment_health;
    mod disk_migration;
    pub(crate) mod disk_usage;
    mod files_watch;
    pub(crate) mod gc;
    pub(crate) mod guard;
    mod health_tracker;
    pub(crate) mod log_shipping;
    mod max_run_duration;
    mod mesh_member;
    mod network_lease;
    pub(crate) mod network_probe;
    mod network_turns;
    pub(crate) mod network_watch;
    pub(crate) mod oom_watch;
    pub(crate) mod outbox;
    mod port_gate;
    pub mod reconcile;
    mod record;
    pub(crate) mod registry;
    mod removal;
    mod rolling_restart;
    pub(crate) mod runner;
    mod service_registrations;
    mod setup;
    mod status_reporter;
    mod sticky_disk;
    mod stop_after_disconnect;
    pub(crate) mod task_order;
    mod task_set;
    mod turn;
    mod volume_lease;
    mod wait_for_predecessors;
    mod withdrawal;
}

/// What callers ask of a node: files, logs, exec, statistics, metrics and DNS.
mod api {
    pub(crate) mod discovery;
    pub(crate) mod dns;
    pub(crate) mod exec;
    pub(crate) mod fs;
    pub(crate) mod http;
    pub(crate) mod logs;
    pub(crate) mod metrics;
    pub(crate) mod stats;
}

mod session;

mod agent;

pub use agent::end_tasks::{EndTasksError, end_tasks};
pub use agent::first_probe::FirstProbe;
pub use agent::{ClientAgent, Reloaded, StartError, start};
pub use alloc::guard::remove_public_link_rules;
pub use alloc::reconcile;
pub use api::http::HttpAnswer;
pub use api::stats::Stats;
pub use artifact::{Isolation as ArtifactIsolation, Limits as ArtifactLimits};
pub use drivers::cni::Settings as CniSettings;
pub use drivers::device_settings::Settings as DeviceSettings;
pub use drivers::firewall::active::ActiveFirewall;
pub use drivers::firewall::advice::Allowance;
pub use drivers::network::guard::CLOUD_METADATA;
pub use drivers::network::own_device;
pub use drivers::network::probe::fault::private_network;
pub use node::devices::devices_in;
pub use node::identity::IdentityError;
pub use node::plugin_program::{Printed, RunError, run_program};
pub use options::{
    BridgeNetwork, DEFAULT_SERVER_PORT, DockerSettings, ExecSettings, GcLimits, JavaOptions, NoRoom, Options,
    QemuOptions, QemuSettings, RawExecSettings, StreamBudget, UserRules, VolumeSettings,
};
pub use peers::consul::beside::look_for_consul;
pub use peers::consul::servers::{AgentEntry, ServerDirectory};
pub use supervisor::{Rlimits, raise_open_files, supervisor_main};
pub use workdir::mounts::detach_below;
