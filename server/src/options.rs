//! What the entry points are started with, and why a start fails.

use std::net::SocketAddr;
use std::sync::Arc;

use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot};

/// Asks the process to reload its configuration, and takes the outcome. The error is a sentence for the caller.
pub type ReloadRequest = oneshot::Sender<Result<(), String>>;

/// The options of an HTTP listener, of a server or a client-only agent.
#[derive(Clone, Default)]
pub struct HttpOptions {
    pub transport: transport::Transport,
    pub callers: Arc<config::Callers>,
    /// Whether the servers check tokens, as far as this agent knows now. `None` if they do not.
    pub has_acls: Option<Arc<dyn Fn() -> bool + Send + Sync>>,
    pub limits: config::Limits,
    pub throttle: Arc<crate::Throttle>,
    pub audit: Option<Arc<crate::AuditLog>>,
    /// `enable_debug`.
    pub debug: bool,
    /// `None` in a process that cannot reload.
    pub reloads: Option<mpsc::Sender<ReloadRequest>>,
}

/// Sockets that are bound already, so that a port in use is an error before anything else starts.
pub struct Listeners {
    /// HTTP API.
    pub http: Vec<TcpListener>,
    /// gRPC: the RPC port, and the serf port for configurations that name it.
    pub rpc: Vec<TcpListener>,
}

/// Why a server did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// An address could not be listened on.
    #[error("cannot listen on {address} for {purpose}: {source}")]
    Bind { purpose: &'static str, address: SocketAddr, source: std::io::Error },
    /// The threads for background work could not be started.
    #[error("cannot start threads for background work: {0}")]
    Threads(std::io::Error),
    #[error("{0}")]
    Raft(raft::StartError),
    #[error("{0}")]
    RefusedPeers(crate::rpc::plain::RefusedPeers),
}
