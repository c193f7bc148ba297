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
    pub create_index: u64,
    pub modify_index: u64,
}
