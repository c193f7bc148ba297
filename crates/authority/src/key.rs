//! Keys of the curve P-256, which sign without chance as RFC 6979 says.

use p256::SecretKey;
use p256::ecdsa::signature::Signer;
use p256::ecdsa::{DerSignature, SigningKey};
use p256::pkcs8::{DecodePrivateKey, EncodePrivateKey, LineEnding};
use rcgen::{PKCS_ECDSA_P256_SHA256, PublicKeyData, SignatureAlgorithm};
use sha2::{Digest, Sha256};

use crate::Error;

pub struct Key(SigningKey, PublicKey);

/// A point in its uncompressed form.
pub struct PublicKey(Vec<u8>);

impl Key {
    /// The key that follows from a secret, which must hold 32 random bytes.
    pub fn from_secret(secret: &[u8]) -> Key {
        let digest = Sha256::digest(secret);
        // One digest in four billion is beyond the order of the curve.
        SigningKey::from_slice(&digest).map_or_else(|_| Key::from_secret(&digest), Key::new)
    }

    /// Another key for each purpose. It tells nothing about this one, or about that of another purpose.
    pub fn derive(&self, purpose: &str) -> Key {
        Key::from_secret(&[&self.0.to_bytes()[..], &Sha256::digest(purpose)[..]].concat())
    }

    /// # Errors
    /// The text is not what [`Key::to_pem`] gives.
    pub fn from_pem(pem: &str) -> Result<Key, Error> {
        SecretKey::from_pkcs8_pem(pem).map(|key| Key::new(key.into())).map_err(|_| Error::Key)
    }

    /// In the form of PKCS #8.
    pub fn to_pem(&self) -> String {
        SecretKey::from(&self.0).to_pkcs8_pem(LineEnding::LF).expect("a key has a fixed size").to_string()
    }

    pub fn public(&self) -> &PublicKey {
        &self.1
    }

    fn new(key: SigningKey) -> Key {
        let public = PublicKey(key.verifying_key().to_encoded_point(false).as_bytes().to_vec());
        Key(key, public)
    }
}

impl PublicKey {
    /// # Errors
    /// The text is not what [`PublicKey::to_hex`] gives.
    pub fn from_hex(text: &str) -> Result<PublicKey, Error> {
        let point = hex::decode(text).ok().filter(|point| p256::PublicKey::from_sec1_bytes(point).is_ok());
        point.map(PublicKey).ok_or(Error::Key)
    }

    pub fn to_hex(&self) -> String {
        hex::encode(&self.0)
    }

    /// A digest, as hexadecimal pairs between colons.
    pub fn id(&self) -> String {
        crate::with_colons(&Sha256::digest(self.subject_public_key_info())[..20])
    }
}

impl PublicKeyData for PublicKey {
    fn der_bytes(&self) -> &[u8] {
        &self.0
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ECDSA_P256_SHA256
    }
}

impl PublicKeyData for Key {
    fn der_bytes(&self) -> &[u8] {
        self.1.der_bytes()
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        self.1.algorithm()
    }
}

impl rcgen::SigningKey for Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        let signature: DerSignature = self.0.try_sign(message).map_err(|_| rcgen::Error::RemoteKeyError)?;
        Ok(signature.as_bytes().to_vec())
    }
}
