//! The `consul` block: a real Consul agent.

mod identity;

use std::time::Duration;

use serde::{Deserialize, Deserializer, de};

use super::{Config, duration};
use identity::ConsulIdentity;

/// The auth method that `setup consul` creates.
const AUTH_METHOD: &str = "nomad-workloads";
const ID_PREFIX: &str = "_drover-task-";
const ID_PREFIX_BYTES_MAX: usize = 64;

/// `consul { address token }`. The API does not show it, because of the token.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Consul {
    /// `host:port` or URL of Consul's agent. On the servers it sends all nodes' services there; a client agent's own takes its place.
    pub address: String,
    /// The agent's own token. It also serves the services and templates that [do not log in](services.md#logins).
    /// Default: `CONSUL_HTTP_TOKEN`.
    pub token: String,
    /// `user:password` for a proxy in front of Consul. Default: `CONSUL_HTTP_AUTH`.
    pub auth: String,
    /// Time limit of a request that does not block. Default: 30s for the services of tasks, 5s for those of agents.
    #[serde(with = "duration::option")]
    pub timeout: Option<Duration>,
    /// Use HTTPS for an address without a scheme.
    pub ssl: bool,
    /// Check Consul's certificate.
    pub verify_ssl: bool,
    /// The authority of Consul's certificate. Default: those of the machine.
    pub ca_file: String,
    /// The certificate that the agent shows.
    pub cert_file: String,
    /// Its private key.
    pub key_file: String,
    /// The agent [registers its own addresses](services.md#auto-join-through-consul), except in development mode.
    pub auto_advertise: bool,
    /// Their checks use the advertised addresses instead of those that the agent listens on.
    pub checks_use_advertise: bool,
    /// The service of a server.
    pub server_service_name: String,
    /// The name of the check of its RPC port.
    pub server_rpc_check_name: String,
    /// The name of the check of its HTTP API.
    pub server_http_check_name: String,
    /// Failures in a row after which these checks warn.
    pub server_failures_before_warning: u32,
    /// Failures in a row after which they are critical.
    pub server_failures_before_critical: u32,
    /// The service of a client agent.
    pub client_service_name: String,
    /// The name of the check of its HTTP API.
    pub client_http_check_name: String,
    /// Failures in a row after which that check warns.
    pub client_failures_before_warning: u32,
    /// Failures in a row after which it is critical.
    pub client_failures_before_critical: u32,
    /// Further tags of both services.
    pub tags: Vec<String>,
    /// A server without addresses to join [looks for its peers there](services.md#auto-join-through-consul).
    pub server_auto_join: bool,
    /// So does a client agent without addresses of servers.
    pub client_auto_join: bool,
    /// What [the ids](services.md#the-ids-of-entries) of a client agent's services begin with. Nomad has no such key.
    #[serde(deserialize_with = "id_prefix")]
    pub service_id_prefix: String,
    /// The auth method at which a client agent logs services in.
    pub service_auth_method: String,
    /// The auth method at which it logs tasks in.
    pub task_auth_method: String,
    /// On servers: the identity with which services [log in](services.md#logins), unless they declare one.
    pub service_identity: Option<ConsulIdentity>,
    /// On servers: the identity `consul_default` of tasks that declare none, if they or their group have a `consul` block.
    pub task_identity: Option<ConsulIdentity>,
    /// The configuration has the block. Without it the agent registers itself only in a Consul that its cluster has taken.
    #[serde(skip_deserializing, default = "yes")]
    pub is_written: bool,
}

fn yes() -> bool {
    true
}

/// The prefix becomes part of URLs.
fn id_prefix<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    let prefix = String::deserialize(deserializer)?;
    let is_plain = prefix.chars().all(|letter| letter.is_ascii_alphanumeric() || "_-.".contains(letter));
    if is_plain && (1..=ID_PREFIX_BYTES_MAX).contains(&prefix.len()) {
        return Ok(prefix);
    }
    Err(de::Error::custom(format!("expected 1 to {ID_PREFIX_BYTES_MAX} letters, digits, '_', '-' or '.'")))
}

impl Default for Consul {
    fn default() -> Self {
        let [address, token, ca_file, cert_file, key_file] = Default::default();
        Consul {
            address,
            token,
            auth: String::new(),
            timeout: None,
            ssl: false,
            verify_ssl: true,
            ca_file,
            cert_file,
            key_file,
            auto_advertise: true,
            checks_use_advertise: false,
            server_service_name: "nomad".to_owned(),
            server_rpc_check_name: "Drover server RPC".to_owned(),
            server_http_check_name: "Drover server HTTP".to_owned(),
            server_failures_before_warning: 0,
            server_failures_before_critical: 0,
            client_service_name: "nomad-client".to_owned(),
            client_http_check_name: "Drover client HTTP".to_owned(),
            client_failures_before_warning: 0,
            client_failures_before_critical: 0,
            tags: Vec::new(),
            server_auto_join: true,
            client_auto_join: true,
            service_id_prefix: ID_PREFIX.to_owned(),
            service_auth_method: AUTH_METHOD.to_owned(),
            task_auth_method: AUTH_METHOD.to_owned(),
            service_identity: None,
            task_identity: None,
            is_written: false,
        }
    }
}

impl Consul {
    /// The address with a scheme; empty if none is set.
    pub fn url(&self) -> String {
        match self.address.is_empty() || self.address.contains("://") {
            true => self.address.clone(),
            false => format!("{}://{}", if self.ssl { "https" } else { "http" }, self.address),
        }
    }

    /// The auth methods of services and of tasks. Generated files write `""` for the default.
    pub fn auth_methods(&self) -> [String; 2] {
        [&self.service_auth_method, &self.task_auth_method]
            .map(|name| if name.is_empty() { AUTH_METHOD.to_owned() } else { name.clone() })
    }
}

impl Config {
    /// True for an agent that others can find through Consul.
    pub fn registers_in_consul(&self) -> bool {
        !self.dev_mode && self.may_ask_consul() && self.consul.auto_advertise
    }

    /// True for a server that needs peers and has only Consul to find them. Addresses in the configuration come first,
    /// so that two clusters that name their servers can share a Consul.
    pub fn server_joins_through_consul(&self) -> bool {
        let (server, join) = (&self.server, self.server.join());
        let lacks_peers =
            server.bootstrap_expect != 1 && join.retry_join.is_empty() && join.start_join.is_empty();
        server.enabled && lacks_peers && self.may_ask_consul() && self.consul.server_auto_join
    }

    /// True if a client agent may ask Consul when it has no address of a server.
    pub fn client_joins_through_consul(&self) -> bool {
        self.may_ask_consul() && self.consul.client_auto_join
    }
}
