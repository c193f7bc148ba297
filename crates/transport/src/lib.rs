//! Connections to and between agents: TCP, TLS, the roles of certificates and limits per address
//! (`docs/design/tls.md`).
//!
//! It does not know what a connection carries, or what a role may do.

mod acceptor;
mod agent;
mod client;
mod connector;
mod credentials;
mod grpc;
pub mod pem;
mod proxy;
mod refusals;
mod role;
mod settings;
mod stream;
mod verifier;

pub use acceptor::{Acceptor, ConnectionLimits, ConnectionSlot, close_with};
pub use agent::{Port, Target, Transport};
pub use client::ClientTls;
pub use connector::{Connector, Io};
pub use grpc::GrpcConnector;
pub use proxy::proxy_for;
pub use refusals::log_refusal;
pub use role::{Peer, Role};
pub use settings::{Settings, TlsError, provider};
pub use stream::Stream;
