//! Startup errors of the agent. Each message says what to change.

use runtime::trace;
use std::path::PathBuf;
use thiserror::Error;

#[derive(Debug, Error)]
pub enum AgentError {
    #[error("{0}")]
    Flag(String),
    #[error("cannot start the agent again with the machine's new address: {0}")]
    StartAgain(std::io::Error),
    #[error("Error loading configuration: {0}")]
    Load(#[from] config::ConfigError),
    #[error("{0}")]
    Invalid(#[from] config::ValidateError),
    #[error("{0}")]
    Address(#[from] config::EndpointError),
    #[error("{0}")]
    TrustedUser(#[from] config::NoSuchUser),
    #[error("Error loading TLS configuration: {0}")]
    Tls(#[from] transport::TlsError),
    #[error("Error loading TLS configuration: {0}")]
    Membership(#[from] enrollment::Error),
    #[error(
        "tls.managed is set, but {0} has no certificate, because {0}/grant.json is missing; run \
         `drover cluster init` or `drover cluster join`"
    )]
    NotJoined(PathBuf),
    #[error(
        "this is the cluster's only server, and its state in {} is gone; put that back, or run `drover cluster reset` and \
         `drover cluster init`, and restore a backup",
        .0.display()
    )]
    StateIsLost(PathBuf),
    #[error(
        "{key} does not fit this machine, which has joined with {joined_with}; change it back, or remove the machine and \
         join again"
    )]
    NotAsJoined { key: &'static str, joined_with: String },
    #[error("Error opening the audit log: {0}")]
    Audit(std::io::Error),
    #[error("Error setting up logging: {0}")]
    Trace(#[from] trace::InitError),
    #[error("Error listening for signals: {0}")]
    Signals(std::io::Error),
    /// Usually a port that is in use.
    #[error("Error starting agent: {0}")]
    Bind(server::StartError),
    #[error("Error starting agent: cannot use the data directory {}: {source}", .path.display())]
    DataDir { path: PathBuf, source: std::io::Error },
    #[error(
        "Error starting agent: {key} {dir} holds Nomad's state ({}), which Drover does not read. Nothing was changed. \
         Set {key} to a directory of Drover's own, and submit the jobs again",
        .file.display()
    )]
    NomadsState { key: &'static str, dir: String, file: PathBuf },
    /// The path of this executable, needed to start supervisors, is unknown.
    #[error("Error starting agent: the path of this binary is not known: {0}")]
    OwnPath(std::io::Error),
    #[error("Error starting agent: server setup failed: {0}")]
    Server(server::StartError),
    #[error("Error starting agent: client setup failed: {0}")]
    Client(client_agent::StartError),
    #[error("Error ending tasks: {0}")]
    EndTasks(client_agent::EndTasksError),
}
