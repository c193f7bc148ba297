//! A grant is a machine's certificate with all else that it needs to connect. This file issues it.

use authority::{Key, PublicKey, cluster};
use model::machine::{CaRoot, ClusterCa, DAY, Machine};
use serde::{Deserialize, Serialize};
use transport::Role;

use crate::Error;

/// A certificate is valid this many seconds before it is issued, for clocks that are behind.
const BACKDATING: i64 = 3_600;
const ROOT_SECONDS: i64 = 3_650 * DAY;

/// Times are seconds since 1970.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Grant {
    pub machine: Machine,
    pub region: String,
    /// The certificate, and the roots from the newest to the oldest, each signed by the next.
    pub chain_pem: String,
    /// The roots to trust.
    pub ca_pem: String,
    /// The pin of the root that has signed the certificate.
    pub ca_pin: String,
    /// The CA's `modify_index`.
    pub ca_index: u64,
    /// The addresses and DNS names in the certificate, beside those that every machine gets.
    pub names: Vec<String>,
    /// `ip:port` of the servers' RPC ports.
    pub servers: Vec<String>,
    pub issued_at: i64,
    pub expires_at: i64,
}

impl Grant {
    pub fn is_valid(&self, now: i64) -> bool {
        (self.issued_at.saturating_sub(BACKDATING)..self.expires_at).contains(&now)
    }

    /// True after a third of its lifetime.
    pub fn is_due(&self, now: i64) -> bool {
        !self.is_valid(now)
            || now.saturating_sub(self.issued_at) >= self.expires_at.saturating_sub(self.issued_at) / 3
    }

    /// False if a machine with this grant would find none of the other's servers.
    pub fn shares_a_server_with(&self, other: &Grant) -> bool {
        self.servers.iter().any(|server| other.servers.contains(server))
    }

    /// True if the two differ in more than their dates.
    pub fn differs_from(&self, other: &Grant) -> bool {
        let Grant { chain_pem, issued_at, expires_at, .. } = other.clone();
        *other != Grant { chain_pem, issued_at, expires_at, ..self.clone() }
    }
}

/// Makes a root whose secret is not sealed yet.
///
/// # Errors
/// The signature fails.
pub fn new_root(secret: &[u8], now: i64) -> Result<CaRoot, Error> {
    let (key, valid) = (Key::from_secret(secret), now - DAY..now + ROOT_SECONDS);
    let pem = cluster::root(&key, key.public(), valid.clone())?;
    Ok(CaRoot { pin: key.public().pin(), public_key: key.public().to_hex(), pem, valid, ..CaRoot::default() })
}

pub struct Issuer<'a> {
    pub ca: &'a ClusterCa,
    pub region: &'a str,
    pub servers: Vec<String>,
    pub now: i64,
}

impl Issuer<'_> {
    /// The grant without its chain, which costs no signature.
    pub fn draft(&self, machine: &Machine, names: &[String]) -> Grant {
        Grant {
            machine: machine.clone(),
            region: self.region.to_owned(),
            chain_pem: String::new(),
            ca_pem: self.ca.trusted_pem(self.now),
            ca_pin: self.ca.pin().to_owned(),
            ca_index: self.ca.modify_index,
            names: names.to_vec(),
            servers: self.servers.clone(),
            issued_at: self.now,
            expires_at: self.now + self.ca.lifetime,
        }
    }

    /// Adds the chain to a draft. A former root whose secret cannot be opened is left out.
    ///
    /// # Errors
    /// The newest root's secret cannot be opened, or a name is not ASCII.
    pub fn sign(
        &self,
        draft: Grant,
        key: &PublicKey,
        open: impl Fn(&CaRoot) -> Option<Vec<u8>>,
    ) -> Result<Grant, Error> {
        let mut roots = self.ca.roots.iter().rev().map(|root| Some((root, Key::from_secret(&open(root)?))));
        let (mut root, mut root_key) = roots.next().flatten().ok_or(Error::NoCaKey)?;
        let role = if draft.machine.role.is_server() { Role::Server } else { Role::Client };
        let mut names = vec![role.name_in(self.region), "localhost".to_owned(), "127.0.0.1".to_owned()];
        // Nomad's clients ask for this name when they call a node directly.
        names.extend((role == Role::Server).then(|| Role::Client.name_in(self.region)));
        names.extend_from_slice(&draft.names);
        let valid = draft.issued_at - BACKDATING..draft.expires_at;
        let mut chain_pem = cluster::leaf(&root_key, key, &names, &crate::claim::uri(&draft.machine), valid)?;
        for (former, former_key) in roots.flatten() {
            chain_pem += &cluster::root(&former_key, root_key.public(), root.valid.clone())?;
            (root, root_key) = (former, former_key);
        }
        // A joining machine has only a pin, and needs the key that belongs to it.
        chain_pem += &root.pem;
        Ok(Grant { chain_pem, ..draft })
    }
}
