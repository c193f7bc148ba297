//! The blocks `ports`, `addresses` and `advertise`, as written. `endpoint.rs` turns them into socket addresses.

use serde::{Deserialize, Serialize};

/// `ports { http rpc serf }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Ports {
    /// The HTTP API.
    #[serde(rename(serialize = "HTTP"))]
    pub http: u16,
    /// Between servers and agents (gRPC).
    #[serde(rename(serialize = "RPC"))]
    pub rpc: u16,
    /// A second RPC port of servers, for configurations that name Nomad's gossip port.
    pub serf: u16,
}

impl Default for Ports {
    fn default() -> Self {
        Ports { http: 4646, rpc: 4647, serf: 4648 }
    }
}

/// `addresses { http rpc serf }`: IP addresses to listen on instead of `bind_addr`; empty means `bind_addr`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Addresses {
    /// The HTTP API; separate several addresses by blanks. Default: `bind_addr`.
    #[serde(rename(serialize = "HTTP"))]
    pub http: String,
    /// The RPC port. Default: `bind_addr`.
    #[serde(rename(serialize = "RPC"))]
    pub rpc: String,
    /// The serf port. Default: `bind_addr`.
    pub serf: String,
}

/// `advertise { http rpc serf }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Advertise {
    /// The HTTP API. Default: detected.
    #[serde(rename(serialize = "HTTP"))]
    pub http: String,
    /// The RPC port. Default: detected.
    #[serde(rename(serialize = "RPC"))]
    pub rpc: String,
    /// The serf port. Default: detected.
    pub serf: String,
}
