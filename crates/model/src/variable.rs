//! A variable: a small set of secrets under a path.
//!
//! Only ciphertext is replicated. The server that handles a request encrypts or decrypts the items.

use serde::{Deserialize, Serialize};

use crate::eval::named;
use crate::id::LockId;

/// Maximum total size of keys and values, in bytes.
pub const VARIABLE_MAX: usize = 64 << 10;
/// Longest path, bytes.
pub const PATH_MAX: usize = 128;
pub const LOCK_TTL_MIN_NS: i64 = 10_000_000_000;
pub const LOCK_TTL_MAX_NS: i64 = 86_400_000_000_000;
/// The default for both a lock's TTL and its delay.
pub const LOCK_DEFAULT_NS: i64 = 15_000_000_000;

/// A variable as it is replicated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Variable {
    pub namespace: String,
    pub path: String,
    /// Id of the root key that it is encrypted with.
    pub key_id: String,
    /// Nonce and ciphertext of its items; empty for a variable that is only a lock.
    #[serde(with = "serde_bytes")]
    pub data: Vec<u8>,
    pub lock: Option<Lock>,
    /// After a lock expires, it cannot be acquired before this time, ns since 1970.
    pub locked_until_ns: i64,
    pub create_index: u64,
    pub create_time_ns: i64,
    pub modify_index: u64,
    /// Time of the last change of its items, ns since 1970.
    pub modify_time_ns: i64,
}

/// A held lock on a variable.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Lock {
    /// A write to a locked variable must present this id.
    pub id: LockId,
    /// How long the lock lasts without renewal.
    pub ttl_ns: i64,
    /// How long the lock stays unavailable after it expires.
    pub delay_ns: i64,
}

named!(
    LockOperation {
        #[default]
        Acquire = "lock-acquire",
        Renew = "lock-renew",
        Release = "lock-release",
    }
);

/// Why a path is invalid. The messages are Nomad's.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidPath {
    #[error("missing path")]
    Missing,
    /// The path has invalid characters or is too long.
    #[error("invalid path \"{0}\"")]
    Characters(String),
    /// The top-level directory `nomad` is reserved.
    #[error(
        "only paths at \"nomad/jobs\" or \"nomad/job-templates\" and below are valid paths under the top-level \
         \"nomad\" directory"
    )]
    Reserved,
}

/// Validates a variable's path.
///
/// # Errors
/// [`InvalidPath`].
pub fn check_path(path: &str) -> Result<(), InvalidPath> {
    if path.is_empty() {
        return Err(InvalidPath::Missing);
    }
    let fits = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '~' | '/');
    if path.len() > PATH_MAX || !path.chars().all(fits) {
        return Err(InvalidPath::Characters(path.to_owned()));
    }
    let mut parts = path.splitn(3, '/');
    match (parts.next(), parts.next()) {
        (Some("nomad"), Some("jobs" | "job-templates" | "sentinel")) => Ok(()),
        (Some("nomad"), _) => Err(InvalidPath::Reserved),
        _ => Ok(()),
    }
}

/// Validates a lock's TTL and delay.
///
/// # Errors
/// Every validation error, with Nomad's messages.
pub fn check_lock(lock: &Lock) -> Result<(), Vec<String>> {
    let mut faults = Vec::new();
    if lock.delay_ns < 0 || lock.ttl_ns < 0 {
        faults.push("Lock delay and TTL must be positive".to_owned());
    }
    if !(LOCK_TTL_MIN_NS..=LOCK_TTL_MAX_NS).contains(&lock.ttl_ns) {
        faults.push("TTL must be between 10 seconds and 24 hours".to_owned());
    }
    if faults.is_empty() { Ok(()) } else { Err(faults) }
}
