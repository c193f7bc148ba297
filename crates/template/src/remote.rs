//! What templates read from a real Consul or Vault.

use std::collections::BTreeMap;

use gotext::budget;
use serde_json::Value;

use crate::function::RenderContext;
use crate::function::dependency::{QUERY_BYTES, received};

/// Where Consul's and Vault's functions get their data.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Backends {
    /// From a real Consul instead of Drover's catalogue and variables.
    pub consul: bool,
    /// Consul gets the agent's token, for which it would issue any service's certificate.
    pub lends_token: bool,
    pub secrets: Secrets,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Secrets {
    #[default]
    Unavailable,
    Vault,
    Variables,
}

/// A request whose answer can change. Its `Debug` leaves out what is written, which may be secret.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Remote {
    Consul(ConsulRead),
    Vault(VaultRead),
}

impl std::fmt::Debug for Remote {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Remote::Consul(read) => write!(formatter, "{}{}", read.route, read.name),
            Remote::Vault(read) => formatter.write_str(&read.path),
        }
    }
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConsulRead {
    /// The path below `/v1/`, up to the name.
    pub route: &'static str,
    pub name: String,
    /// Empty for that of Consul's agent.
    pub datacenter: String,
    pub recurse: bool,
    /// The node by whose distance Consul sorts a list; empty for none.
    pub near: String,
    /// Leaves out the datacenters that have no leader or do not answer.
    pub only_reachable: bool,
}

impl ConsulRead {
    /// The routes of the service mesh.
    pub const ROOTS: &'static str = "agent/connect/ca/roots";
    pub const LEAF: &'static str = "agent/connect/ca/leaf/";
    pub const CONNECT: &'static str = "health/connect/";
    /// The route of the list of datacenters.
    pub const DATACENTERS: &'static str = "catalog/datacenters";
    /// The route whose answer a template gets as a text: the name of the node of Consul's agent.
    pub const OWN_NAME: &'static str = "agent/self";
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct VaultRead {
    pub path: String,
    /// Lists the names below the path.
    pub list: bool,
    /// If there are any, they are written to the path, and the answer is the secret.
    pub write: BTreeMap<String, String>,
    /// Asks for a certificate, which is a write even without any fields.
    pub issue: bool,
}

impl VaultRead {
    pub fn writes(&self) -> bool {
        self.issue || !self.write.is_empty()
    }
}

impl RenderContext<'_> {
    pub(crate) fn backends(&self) -> Backends {
        self.source.map(|source| source.backends()).unwrap_or_default()
    }

    /// `None` while there is no answer.
    pub(crate) fn fetch(&mut self, remote: Remote) -> Result<Option<Value>, String> {
        budget::bytes(if self.remotes.contains(&remote) { 0 } else { QUERY_BYTES })?;
        let answer = self.source.and_then(|source| source.remote(&remote));
        self.remotes.insert(remote);
        Ok(answer.transpose()?.and_then(received))
    }
}
