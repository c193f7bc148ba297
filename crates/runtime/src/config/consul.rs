//! The `consul` block: a real Consul agent.

use serde::Deserialize;

/// `consul { address token }`. The API does not show it, because of the token.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Consul {
    /// `host:port` or URL of Consul's agent. On the servers it sends all nodes' services there; a client agent's own takes its place.
    pub address: String,
    /// The token with which a client agent registers services and its templates read. Default: `CONSUL_HTTP_TOKEN`.
    pub token: String,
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
}

impl Default for Consul {
    fn default() -> Self {
        let [address, token, ca_file, cert_file, key_file] = Default::default();
        Consul { address, token, ssl: false, verify_ssl: true, ca_file, cert_file, key_file }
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
}
