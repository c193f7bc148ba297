//! The client agent: registers its node, keeps a session with a server and runs allocations.
//!
//! It knows the servers only through `proto` and makes no placement decisions. It can be killed at any moment, and its
//! tasks keep running. See `docs/design/client-agent.md`.

#[macro_use]
mod log_macros;

mod access;
mod agent;
mod alloc;
mod alloc_registry;
mod allocations;
mod api_client;
mod checks;
mod clock;
mod cni;
mod consul;
mod cores;
mod discovery;
mod dns;
mod driver;
mod durable_file;
mod end_tasks;
mod exec;
mod fingerprint;
mod fs;
mod gc;
mod host;
mod http;
mod identity;
mod json_client;
mod logs;
mod metrics;
mod mounts;
mod network;
mod node;
mod node_tokens;
mod open_files;
mod options;
mod outbox;
pub mod reconcile;
mod resolve;
mod services;
mod session;
mod signing;
mod stats;
mod store;
mod supervisor;
mod task;
mod template_data;
mod templates;
mod vault;
mod volumes;

pub use agent::{ClientAgent, StartError, start};
pub use artifact::Limits as ArtifactLimits;
pub use cni::Settings as CniSettings;
pub use driver::config_reader::ConfigError;
pub use end_tasks::{EndTasksError, end_tasks};
pub use gc::GcLimits;
pub use http::HttpAnswer;
pub use identity::IdentityError;
pub use mounts::detach_below;
pub use open_files::raise_open_files;
pub use options::{
    BridgeNetwork, DEFAULT_SERVER_PORT, DockerSettings, ExecSettings, JavaOptions, Options, QemuOptions,
    QemuSettings, RawExecSettings, UserRules,
};
pub use stats::Stats;
pub use supervisor::supervisor_main;
pub use volumes::VolumeSettings;
