//! Connections to and between agents: TCP, TLS, the roles of certificates, limits per address
//! (`docs/internals/tls.md`), and when a connection is dead (`docs/internals/networks.md`). It also has the HTTP client
//! for calls that leave the cluster (`docs/internals/outbound.md`).
//!
//! It does not know what a connection carries, or what a role may do.

mod acceptor;
mod agent;
pub mod certificate;
mod client;
mod connector;
mod credentials;
mod dial;
pub mod enrollment;
mod expiry;
mod grpc;
mod lane;
mod names;
pub mod outbound;
pub mod pem;
mod proxy;
mod refusals;
mod role;
mod roster;
mod settings;
mod silence;
mod stream;
mod verifier;

pub use acceptor::{Acceptor, ConnectionLimits, ConnectionSlot, PlainGuard, close_with};
pub use agent::{CONNECT_LIMIT, Port, Target, Transport};
pub use client::ClientTls;
pub use connector::{Connector, Io};
pub use dial::dial;
pub use expiry::Expiry;
pub use grpc::{Channels, STREAM_WINDOW, grpc_server};
pub use lane::Lane;
pub use names::{addresses_of, with_port};
pub use proxy::proxy_for;
pub use refusals::{cut_for_log, log_refusal, may_log_refusal};
pub use role::{Peer, Role};
pub use roster::Roster;
pub use settings::{Settings, TlsError, provider};
pub use silence::{Patience, Silence};
pub use stream::Stream;
