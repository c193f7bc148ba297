//! Types of the keyring API and the JWKS endpoint.

use crate::shape::shape;

shape! {
    RootKey {
        "Algorithm" algorithm: String,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: i64,
        "KeyID" key_id: String,
        "ModifyIndex" modify_index: u64,
        "PublishTime" publish_time: i64,
        "State" state: String,
    }
    /// The response to a key rotation.
    Rotated { "Index" index: u64, "Key" key: Option<RootKey> }
    /// The public signing keys.
    Jwks { "keys" keys: Vec<Jwk> }
    /// One public key (RFC 7517), with modulus and exponent in base64.
    Jwk {
        "alg" algorithm: String,
        "e" exponent: String,
        "kid" key_id: String,
        "kty" key_type: String,
        "n" modulus: String,
        "use" purpose: String,
    }
}
