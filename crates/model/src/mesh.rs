//! The service mesh: its names, its intentions and its authority.

pub mod consul;
mod decision;
mod read;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::acl::Sealed;
pub use decision::{Callers, Rule, deciding};
pub use read::{LEAF, ROOTS, Read};

/// The proxy's driver and command, and the start of its task's name, kind and port.
pub const PROXY: &str = "connect-proxy";
/// The socket in a proxy's control directory. It exists once the proxy's ports are open.
pub const PROXY_SOCKET: &str = "mesh.sock";
/// What a sidecar's name in the catalogue has after that of its service.
pub const SIDECAR_SUFFIX: &str = "-sidecar-proxy";
/// Stands for every service in an intention.
pub const ANY: &str = "*";
/// The start of the name and the kind of an ingress gateway's task.
pub const INGRESS: &str = "connect-ingress";
/// The key in the metadata of an intention that stands for what Consul decided. `intention copy` replaces only those.
pub const FROM_CONSUL: &str = "drover-from-consul";
/// The key in the metadata of an intention that was in force when the cluster began to use Consul. It has the action.
pub const BEFORE_CONSUL: &str = "drover-before-consul";
pub const GATEWAY_TAKES_NO_CALLS: &str =
    "that is a gateway, which takes no calls from the mesh; name the service behind it";
pub const NOT_IN_FORCE: &str = "This cluster uses Consul, whose intentions decide. Drover's take effect only when it \
    leaves Consul, except that a deny from before Consul holds until you delete it or allow the call.";

/// Allows or denies the calls of one service to another.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Intention {
    pub id: String,
    pub source: Party,
    pub destination: Party,
    pub allows: bool,
    pub description: String,
    pub meta: BTreeMap<String, String>,
    pub create_time_ns: i64,
    pub modify_time_ns: i64,
    pub create_index: u64,
    pub modify_index: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Party {
    /// A service, or [`ANY`].
    pub name: String,
    /// The namespace that keeps the name while the intention exists. Empty until one has used the name.
    pub namespace: String,
    /// A team means a service that it does not run yet. That keeps no other team from the name.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_awaited: bool,
}

/// True if the intention with this metadata had this action when the cluster began to use Consul.
pub fn was(meta: &BTreeMap<String, String>, action: &str) -> bool {
    meta.get(BEFORE_CONSUL).is_some_and(|before| before == action)
}

impl Intention {
    /// Consul's number for the order of [`deciding`], by which lists are sorted.
    pub fn precedence(&self) -> u8 {
        5 + 3 * u8::from(self.destination.name != ANY) + u8::from(self.source.name != ANY)
    }

    pub fn action(&self) -> &'static str {
        if self.allows { "allow" } else { "deny" }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Authority {
    pub trust_domain: String,
    /// The one that signs.
    pub active: Root,
    /// The secret from which the active root's key follows.
    pub secret: Sealed,
    /// The active root as its predecessor has signed it, in PEM; or empty.
    pub cross_signed: String,
    pub former: Vec<Root>,
    /// A leaf whose day began before this time names no namespace, in seconds since 1970. So an upgrade changes no leaf.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub plain_until: Option<i64>,
    pub modify_index: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Root {
    pub id: String,
    pub pem: String,
    /// Seconds since 1970. A former root ends with the last leaf that it has signed.
    pub trusted: std::ops::Range<i64>,
}

/// How a registered instance takes calls from the mesh.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Entrance {
    Native,
    Sidecar {
        /// The registration of the service beside it.
        service_id: String,
        local_address: String,
        local_port: u16,
        /// Each with its local port.
        upstreams: Vec<(String, i64)>,
    },
}

/// True for a name that can stand in a certificate's URI, a path and a log as it is.
pub fn is_name(name: &str) -> bool {
    name.len() <= 256
        && name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
}

/// True for what can be the source or the destination of an intention.
pub fn is_party(name: &str) -> bool {
    name == ANY || (is_name(name) && !name.contains(char::is_uppercase))
}

/// The service that a certificate's URI names, in whichever datacenter.
pub fn service_of<'a>(uri: &'a str, trust_domain: &str) -> Option<&'a str> {
    datacenter_and_service_of(uri, trust_domain).map(|(_, service)| service)
}

pub fn datacenter_and_service_of<'a>(uri: &'a str, trust_domain: &str) -> Option<(&'a str, &'a str)> {
    let rest = uri.strip_prefix("spiffe://")?.strip_prefix(trust_domain)?.strip_prefix("/ns/default/dc/")?;
    let (datacenter, rest) = rest.split_once('/')?;
    Some((datacenter, rest.strip_prefix("svc/").filter(|name| is_name(name))?))
}
