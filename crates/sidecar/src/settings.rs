//! What the agent tells a proxy. A new agent speaks to old proxies, so a field never changes its meaning.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use model::mesh::Callers;
use serde::{Deserialize, Serialize};

/// The file with the [`Settings`], in the proxy's working directory.
pub const FILE: &str = "mesh.json";

/// The JSON on one connection to [`model::mesh::PROXY_SOCKET`].
#[derive(Serialize, Deserialize)]
pub enum Order {
    /// Changes all but the [`Ports`].
    Settings(Box<Settings>),
    /// While this is true, the proxy sends Drover's proxies to other instances.
    Stopping(bool),
}

/// The reason for each upstream whose calls keep failing. A connection without an order gets them as lines of JSON. A
/// proxy of 0.4.0 closes such a connection, whereas it would log an unknown order as an error.
pub type FailingUpstreams = BTreeMap<String, String>;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Settings {
    pub service: String,
    /// The task's limit, which decides how many connections it takes.
    pub memory_mb: usize,
    pub ports: Ports,
    pub credentials: Credentials,
    pub callers: Callers,
    /// The healthy instances of each upstream, as `host:port`.
    pub instances: BTreeMap<String, Vec<String>>,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Ports {
    /// Where the mesh reaches the proxy. A gateway has none.
    pub inbound: Option<SocketAddr>,
    /// Where the proxy reaches its service, as `host:port`.
    pub local: String,
    /// The name of the service that each address leads to.
    pub upstreams: BTreeMap<SocketAddr, String>,
    /// The paths that each address serves without TLS, with the task's port for each.
    pub exposed: BTreeMap<SocketAddr, BTreeMap<String, u16>>,
    pub metrics: Option<SocketAddr>,
}

/// Certificates and the key are in PEM.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Credentials {
    pub trust_domain: String,
    pub roots: String,
    /// The leaf, and then what leads from it to a root.
    pub chain: String,
    pub key: String,
}

impl Credentials {
    /// # Errors
    /// A proxy could not use them.
    pub fn check(&self) -> Result<(), crate::TlsError> {
        crate::tls::Tls::new(self).map(drop)
    }
}
