//! What the servers tell the node of a proxy: which hosts it asks for, and whose certificates it orders.

use serde::{Deserialize, Serialize};

use super::{Certificate, Order, Settings};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Assignment {
    pub settings: Settings,
    /// That of the ACME account's key, with which every node answers every challenge.
    pub thumbprint: String,
    /// True if several namespaces share the CA's limits for the account.
    pub shares_account: bool,
    pub hosts: Vec<Host>,
    /// Each list of instances once, as `ip:port`.
    pub services: Vec<Vec<String>>,
    /// Only one node gets these.
    pub unused: Vec<Unused>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Host {
    pub name: String,
    pub namespace: String,
    /// It has an instance of any health.
    pub is_registered: bool,
    /// This node orders its next certificate.
    pub orders_here: bool,
    pub certificate: Option<Certificate>,
    pub order: Option<Order>,
    pub routes: Vec<Route>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Route {
    /// Its name in the proxy's counts.
    pub router: String,
    /// Empty for the whole host.
    pub path: String,
    /// A position in `services`. `None` if the route is closed or has no healthy instance.
    pub service: Option<usize>,
    pub is_grpc: bool,
}

/// A variable that belongs to no host and no proxy.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Unused {
    pub path: String,
    pub modify_index: u64,
    /// From when it may be removed.
    pub from: i64,
}
