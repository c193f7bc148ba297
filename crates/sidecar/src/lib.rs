//! The proxy beside a service in the mesh: `drover connect-proxy`. See `docs/internals/mesh.md`.

mod failing;
mod inbound;
mod listen;
mod outbound;
mod plain_http;
mod pump;
mod refusal;
mod report;
pub mod settings;
mod start;
mod tls;
mod wire;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use tokio::sync::{Semaphore, watch};

pub use start::{StartError, run};

/// What all connections share. It lives as long as the process.
struct Proxy {
    current: watch::Sender<Arc<Current>>,
    is_stopping: AtomicBool,
    /// A permit for each connection that the memory allows.
    room: Semaphore,
    report: report::Report,
    failing: failing::Failing,
}

/// The settings in force.
struct Current {
    settings: settings::Settings,
    tls: tls::Tls,
}

impl Proxy {
    fn now(&self) -> Arc<Current> {
        self.current.borrow().clone()
    }
}
