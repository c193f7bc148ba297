//! Keys of the curve P-256, which sign without chance as RFC 6979 says.

use p256::SecretKey;
use p256::ecdsa::signature::{Signer, Verifier};
use p256::ecdsa::{DerSignature, Signature, SigningKey, VerifyingKey};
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
        let public = PublicKey(key.verifying_key().to_sec1_point(false).as_bytes().to_vec());
        Key(key, public)
    }
}

impl PublicKey {
    /// # Errors
    /// The text is not what [`PublicKey::to_hex`] gives.
    pub fn from_hex(text: &str) -> Result<PublicKey, Error> {
        PublicKey::from_point(&hex::decode(text).map_err(|_| Error::Key)?)
    }

    pub(crate) fn from_point(point: &[u8]) -> Result<PublicKey, Error> {
        p256::PublicKey::from_sec1_bytes(point).map(|_| PublicKey(point.to_vec())).map_err(|_| Error::Key)
    }

    pub fn to_hex(&self) -> String {
        hex::encode(&self.0)
    }

    /// A digest, as hexadecimal pairs between colons.
    pub fn id(&self) -> String {
        crate::with_colons(&self.digest()[..20])
    }

    /// The SHA-256 of its SubjectPublicKeyInfo.
    pub fn digest(&self) -> [u8; 32] {
        Sha256::digest(self.subject_public_key_info()).into()
    }

    /// That digest in hexadecimal.
    pub fn pin(&self) -> String {
        hex::encode(self.digest())
    }

    pub(crate) fn has_signed(&self, message: &[u8], signature: &[u8]) -> bool {
        VerifyingKey::from_sec1_bytes(&self.0)
            .and_then(|key| key.verify(message, &Signature::from_der(signature)?))
            .is_ok()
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
