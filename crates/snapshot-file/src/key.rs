//! The operator's key, which seals the root keys in a backup.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use runtime::Mint;

use crate::cipher::{open, seal};

const CONTEXT: &[u8] = b"root key in a snapshot";

#[derive(Clone)]
pub struct SnapshotKey([u8; 32]);

impl SnapshotKey {
    /// Derives the key from its text, or explains why the text is invalid.
    pub fn new(text: &[u8]) -> Result<Self, String> {
        Ok(SnapshotKey(model::codec::digest(
            api::snapshot::key_in(&String::from_utf8_lossy(text))?.as_bytes(),
        )))
    }

    /// Tells keys apart, and opens nothing. It is never 0.
    pub fn fingerprint(&self) -> u64 {
        let digest = model::codec::digest(&[b"fingerprint of a snapshot key".as_slice(), &self.0].concat());
        u64::from_be_bytes(std::array::from_fn(|at| digest[at])).max(1)
    }

    /// Encrypts a root key file.
    pub fn seal(&self, mint: &Mint, root_key: &[u8]) -> Option<String> {
        seal(&self.0, mint, root_key, CONTEXT).map(|sealed| STANDARD.encode(sealed))
    }

    /// Decrypts a root key file. `None` if it was sealed with another key.
    pub fn open(&self, sealed: &str) -> Option<Vec<u8>> {
        open(&self.0, &STANDARD.decode(sealed).ok()?, CONTEXT)
    }
}
