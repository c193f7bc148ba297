//! The `vault` block: a real Vault, or variables in its place.

use super::duration;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// `vault { enabled address }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Vault {
    /// Whether tasks with a `vault` block get tokens from Vault.
    pub enabled: bool,
    /// Without Vault: the node takes such tasks, and `secret` in templates reads variables. Nomad has no such key.
    pub secrets_from_variables: bool,
    /// Vault's URL.
    pub address: String,
    /// Where Vault's JWT auth method is mounted.
    pub jwt_auth_backend_path: String,
    /// The role of tasks that name none. Default: that of the auth method.
    pub create_from_role: String,
    /// The Vault namespace of tasks that name none.
    pub namespace: String,
    /// Pause between two reads of a key-value secret by one task. Nomad has no such key, and waits five minutes.
    #[serde(with = "duration")]
    pub poll_interval: Duration,
    /// The authority of Vault's certificate. Default: those of the machine.
    pub ca_file: String,
    /// A directory of such files.
    pub ca_path: String,
    /// The name in Vault's certificate. Default: that in `address`.
    pub tls_server_name: String,
    /// The certificate that the agent shows.
    pub cert_file: String,
    /// Its private key.
    pub key_file: String,
    /// Accept any certificate of Vault's.
    pub tls_skip_verify: bool,
    /// On servers: the identity of tasks that declare no `vault_default`.
    pub default_identity: VaultIdentity,
}

/// `default_identity { aud ttl }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct VaultIdentity {
    /// Its audiences.
    pub aud: Vec<String>,
    /// How long it is valid.
    #[serde(with = "duration")]
    pub ttl: Duration,
    /// Whether the task gets it as `NOMAD_TOKEN_vault_default`.
    pub env: bool,
    /// Whether the task gets it as `secrets/nomad_vault_default.jwt`.
    pub file: bool,
    /// Claims under `extra_claims`; values may hold `${job.id}`, `${node.pool}` and the like.
    pub extra_claims: BTreeMap<String, String>,
}

impl Default for Vault {
    fn default() -> Self {
        Vault {
            enabled: false,
            secrets_from_variables: false,
            address: "https://vault.service.consul:8200".to_owned(),
            jwt_auth_backend_path: "jwt-nomad".to_owned(),
            create_from_role: String::new(),
            namespace: String::new(),
            poll_interval: Duration::from_secs(1),
            ca_file: String::new(),
            ca_path: String::new(),
            tls_server_name: String::new(),
            cert_file: String::new(),
            key_file: String::new(),
            tls_skip_verify: false,
            default_identity: VaultIdentity::default(),
        }
    }
}

impl Default for VaultIdentity {
    fn default() -> Self {
        let (aud, ttl) = (vec!["vault.io".to_owned()], Duration::from_secs(3600));
        VaultIdentity { aud, ttl, env: false, file: false, extra_claims: BTreeMap::new() }
    }
}
