//! Types of the keyring API and the JWKS endpoint.

use crate::shape::shape;

shape! {
    /// A key that encrypts variables and signs identities, without its secret.
    RootKey {
        /// The cipher for variables.
        "Algorithm" algorithm: String,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: i64,
        /// The id of the key.
        "KeyID" key_id: String,
        "ModifyIndex" modify_index: u64,
        /// Always 0.
        "PublishTime" publish_time: i64,
        /// `active` for the key in use, and `inactive` for an earlier one.
        "State" state: String,
    }
    /// The response to a key rotation.
    Rotated as "KeyRotation" {
        "Index" index: u64,
        /// The new key.
        "Key" key: Option<RootKey>,
    }
    /// The public signing keys.
    Jwks {
        /// One entry for each key.
        "keys" keys: Vec<Jwk>,
    }
    /// One public key (RFC 7517), with modulus and exponent in base64.
    Jwk {
        /// The algorithm of the signatures.
        "alg" algorithm: String,
        /// The exponent.
        "e" exponent: String,
        /// The id of the root key.
        "kid" key_id: String,
        /// The type of the key.
        "kty" key_type: String,
        /// The modulus.
        "n" modulus: String,
        /// Always `sig`.
        "use" purpose: String,
    }
}
