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
        /// When a prepublished key becomes active, in ns since 1970; 0 for a key that was active at once.
        "PublishTime" publish_time: i64,
        /// `active` for the key in use, `prepublished` for the next one, and `inactive` for an earlier one.
        "State" state: String,
    }
    /// The response to a key rotation.
    Rotated as "KeyRotation" {
        "Index" index: u64,
        /// The new key.
        "Key" key: Option<RootKey>,
    }
    /// Tells others how to verify workload identities (OpenID Connect Discovery 1.0).
    OpenIdConfiguration {
        /// The algorithms of the signatures.
        "id_token_signing_alg_values_supported" algorithms: Vec<String>,
        /// The value of `server.oidc_issuer`, and of the claim `iss`.
        "issuer" issuer: String,
        /// The address of the public keys.
        "jwks_uri" jwks_uri: String,
        /// Always `code`.
        "response_types_supported" response_types: Vec<String>,
        /// Always `public`.
        "subject_types_supported" subject_types: Vec<String>,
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
