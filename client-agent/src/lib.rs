//! The client agent: registers its node, keeps a session with a server and runs allocations.
//!
//! It knows protobuf's side of servers and nothing of their state, and it never decides where something runs. What it
//! starts outlives it: see `supervisor.rs`. It is meant to be killed at any instant.

mod agent;
mod alloc;
mod answers;
mod api_client;
mod checks;
mod clock;
mod cni;
mod cores;
mod directory;
mod driver;
mod end_tasks;
mod exec;
mod fingerprint;
mod fs;
mod gc;
mod host;
mod http;
mod identity;
mod logs;
mod metrics;
mod mounts;
mod network;
mod node;
mod open_files;
mod options;
mod outbox;
pub mod reconcile;
mod resolve;
mod roster;
mod services;
mod session;
mod signing;
mod stats;
mod store;
mod supervisor;
mod task;
mod templates;
mod volumes;

pub use agent::{ClientAgent, StartError, start};
pub use artifact::Limits as ArtifactLimits;
pub use cni::Settings as CniSettings;
pub use driver::config::ConfigError;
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
