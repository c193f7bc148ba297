//! The proxy beside a service in the mesh: `drover connect-proxy`. See `docs/internals/mesh.md`.

mod failing;
mod inbound;
mod listen;
mod outbound;
mod plain_http;
mod proxy;
mod pump;
mod refusal;
mod report;
mod room;
pub mod settings;
mod start;
mod tcp_state;
mod tls;
mod wire;

pub use proxy::{Limits, Proxy};
pub use start::{StartError, run};
pub use tls::TlsError;
