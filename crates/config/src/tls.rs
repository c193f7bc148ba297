//! The `tls` block. SIGHUP reloads all of it but `managed`.

use serde::{Deserialize, Serialize};

use crate::{Config, ValidateError};

const ADDITIONAL_NAMES_MAX: usize = 24;

/// `tls { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Tls {
    /// Use and renew [the certificates of `drover cluster init` and `join`](machines.md), in `<data_dir>/cluster`. This
    /// turns on `http`, `rpc` and `verify_server_hostname`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub managed: bool,
    /// With `managed`, up to 24 further DNS names or IP addresses under which users reach this server.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub additional_names: Vec<String>,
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

impl Tls {
    /// Turns on what `managed` implies.
    pub(crate) fn complete(&mut self) {
        for switch in [&mut self.http, &mut self.rpc, &mut self.verify_server_hostname] {
            *switch |= self.managed;
        }
    }
}

impl Config {
    pub(crate) fn validate_tls(&self, faults: &mut Vec<ValidateError>) {
        let mut refuse =
            |key, problem: &str| faults.push(ValidateError::Range { key, problem: problem.to_owned() });
        let (tls, names) = (&self.tls, &self.tls.additional_names);
        if !(names.is_empty() || tls.managed && self.server.enabled) {
            refuse("tls.additional_names", "can be set only on a server with tls.managed");
        }
        let is_name =
            |name: &String| model::machine::is_plain_name(name) || name.parse::<std::net::IpAddr>().is_ok();
        if names.len() > ADDITIONAL_NAMES_MAX || !names.iter().all(is_name) {
            refuse(
                "tls.additional_names",
                "must be at most 24 DNS names or IP addresses, without ports or wildcards",
            );
        }
        if !tls.managed {
            return;
        }
        let conflicts = [
            ("tls.ca_file", !tls.ca_file.is_empty()),
            ("tls.cert_file", !tls.cert_file.is_empty()),
            ("tls.key_file", !tls.key_file.is_empty()),
            ("tls.verify_https_client", tls.verify_https_client),
            ("tls.rpc_upgrade_mode", tls.rpc_upgrade_mode),
            ("server.bootstrap_expect", self.server.bootstrap_expect != 0),
            (
                "server.authoritative_region",
                !["", &self.region].contains(&self.server.authoritative_region.as_str()),
            ),
        ];
        for (key, _) in conflicts.into_iter().filter(|(_, is_set)| *is_set) {
            refuse(key, "cannot be set together with tls.managed");
        }
        if self.data_dir.is_empty() {
            refuse("data_dir", "must be set together with tls.managed");
        }
        if !self.acl.enabled {
            refuse(
                "acl.enabled",
                "must be true together with tls.managed, or anyone could make a server's join token",
            );
        }
    }
}
