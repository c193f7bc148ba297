//! The public part of a root key, as published at `/.well-known/jwks.json`.

use serde::{Deserialize, Serialize};

/// The replicated part of a root key. Its secrets are in no command or row: servers keep them in files and exchange
/// them directly.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RootKey {
    /// Key id (`kid`).
    pub id: String,
    /// Modulus of the RSA public key, big-endian.
    #[serde(with = "serde_bytes")]
    pub modulus: Vec<u8>,
    /// Exponent of the RSA public key, big-endian.
    #[serde(with = "serde_bytes")]
    pub exponent: Vec<u8>,
    /// The key that new signatures and variables use.
    pub active: bool,
    pub create_time_ns: i64,
    /// When a prepublished key is to become active, ns since 1970; 0 for a key that was active at once.
    pub publish_time_ns: i64,
    /// When another key took its place, ns since 1970; 0 before that, and if an earlier release has retired it.
    pub retire_time_ns: i64,
    /// It had been removed, and a restore has brought it back for the backup's variables. What it signs is not believed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub only_decrypts: bool,
    pub create_index: u64,
    pub modify_index: u64,
}

impl RootKey {
    /// True for a key that verifiers can fetch already, and that waits to become active.
    pub fn is_prepublished(&self) -> bool {
        !self.active && self.publish_time_ns != 0 && self.retire_time_ns == 0
    }
}
