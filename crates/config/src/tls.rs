//! The `tls` block. SIGHUP reloads all of it.

use serde::{Deserialize, Serialize};

/// `tls { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Tls {
    /// Serve the API over HTTPS only.
    #[serde(rename(serialize = "EnableHTTP"))]
    pub http: bool,
    /// Use TLS between agents. Both ends need a certificate from an authority in `ca_file`.
    #[serde(rename(serialize = "EnableRPC"))]
    pub rpc: bool,
    /// PEM file with one or more authorities.
    #[serde(rename(serialize = "CAFile"))]
    pub ca_file: String,
    /// PEM file with this agent's certificate, followed by any intermediate ones.
    pub cert_file: String,
    /// PEM file with the certificate's key.
    pub key_file: String,
    /// Require the name `server.<region>.nomad` of servers and `client.<region>.nomad` of client agents. Without it,
    /// any certificate of the authority can act as a server.
    pub verify_server_hostname: bool,
    /// Require a certificate from an authority in `ca_file` of every HTTPS caller.
    #[serde(rename(serialize = "VerifyHTTPSClient"))]
    pub verify_https_client: bool,
    /// Also talk to agents that have no TLS yet. RPC is not protected while this is on.
    #[serde(rename(serialize = "RPCUpgradeMode"))]
    pub rpc_upgrade_mode: bool,
    /// `tls12` or `tls13`. Default: `tls12`.
    #[serde(rename(serialize = "TLSMinVersion"))]
    pub tls_min_version: String,
    /// Cipher suites of TLS 1.2, separated by commas. Those with CBC or without ECDHE are never used.
    #[serde(rename(serialize = "TLSCipherSuites"))]
    pub tls_cipher_suites: String,
    /// Choose the cipher suite by this agent's order instead of the caller's.
    #[serde(skip_serializing)]
    pub tls_prefer_server_cipher_suites: bool,
}
