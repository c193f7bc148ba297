//! The members, join tokens and CA of a cluster that issues its own certificates. See `docs/internals/cluster-ca.md`.
//!
//! All times are seconds since 1970, as in certificates.

use std::fmt;
use std::ops::{Range, RangeInclusive};
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::NodeId;
use crate::acl::Sealed;

pub const DAY: i64 = 86_400;
pub const MACHINES_MAX: usize = 100_000;
pub const JOIN_TOKENS_MAX: usize = 100_000;
/// How many keys of machines that an operator has removed stay on record.
pub const REMOVED_KEYS_MAX: usize = 100_000;
/// The same for ephemeral machines that the leader has removed. These count apart, so that an autoscaling group cannot
/// push out the key of a stolen machine.
pub const COLLECTED_KEYS_MAX: usize = 10_000;
/// A longer chain of cross-signed roots could not be verified.
pub const ROOTS_MAX: usize = 6;
/// The lifetimes that certificates may have, in seconds.
pub const LIFETIMES: RangeInclusive<i64> = 10..=365 * DAY;
pub const USUAL_TOKEN_SECONDS: i64 = 3_600;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum MachineRole {
    #[default]
    Node,
    Server,
    Both,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Machine {
    /// The digest of its public key. Its node has the same id.
    pub id: NodeId,
    pub name: String,
    pub role: MachineRole,
    pub node_pool: String,
    /// The IP address with which it joined.
    pub address: String,
    pub joined_at: i64,
    pub join_index: u64,
    /// The leader removes it once its node has been garbage-collected.
    pub is_ephemeral: bool,
    /// A restore has brought it from another cluster, so `joined_at` and `join_index` are of another clock and log.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_inherited: bool,
}

/// The record of a key whose machine was removed. No token admits that key again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RemovedKey {
    pub removed_at: i64,
    /// The machine was ephemeral, and the leader has removed it.
    pub is_collected: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct JoinToken {
    /// Hexadecimal.
    pub secret_hash: String,
    pub role: MachineRole,
    pub node_pool: String,
    pub expires_at: i64,
    /// 0 allows any number.
    pub uses_max: u32,
    pub uses: u32,
    pub is_revoked: bool,
    /// See [`Machine::is_ephemeral`].
    pub is_ephemeral: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClusterCa {
    /// The pin of the root that `cluster init` made. It tells the cluster's own backups from others.
    pub origin: String,
    /// From the oldest to the one that signs.
    pub roots: Vec<CaRoot>,
    /// Of the machines' certificates, in seconds.
    pub lifetime: i64,
    pub modify_index: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CaRoot {
    /// The SHA-256 of its SubjectPublicKeyInfo, hexadecimal.
    pub pin: String,
    /// Hexadecimal.
    pub public_key: String,
    pub pem: String,
    pub valid: Range<i64>,
    /// The secret from which its key follows.
    pub secret: Sealed,
    pub trust: Trust,
    /// The indexes at which machines may have joined that a restored backup lacks.
    pub forgotten_joins: Vec<Range<u64>>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Trust {
    #[default]
    Active,
    /// It was replaced, and the last certificate that it has signed expires then.
    Until(i64),
    /// Its key may be in other hands.
    Withdrawn,
}

/// Why a machine cannot join, or why the members, the tokens or the CA cannot be changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum MachineRefusal {
    #[error(
        "this cluster does not know the join token; copy it again, or make one with `drover cluster token create`"
    )]
    UnknownToken,
    #[error("the join token has expired; make another with `drover cluster token create`")]
    ExpiredToken,
    #[error("the join token was revoked; make another with `drover cluster token create`")]
    RevokedToken,
    #[error("the join token has been used; make one for each machine with `drover cluster token create`")]
    UsedToken,
    #[error(
        "this machine is not a member: it was removed, or the cluster has no record of it; to add it, run `drover \
         cluster reset` and `drover cluster join` with a fresh token from `drover cluster token create`"
    )]
    NoMember,
    #[error(
        "the cluster has {MACHINES_MAX} machines; remove those that are gone with `drover cluster remove`"
    )]
    TooManyMachines,
    #[error(
        "the cluster has {JOIN_TOKENS_MAX} join tokens; make one that allows many uses when some have expired"
    )]
    TooManyTokens,
    #[error("the cluster's CA has just changed; try again")]
    CaHasChanged,
    #[error(
        "this machine is no longer a member: it was removed, and its key stays out because copies may exist; run \
         `drover cluster reset`, and repeat this command"
    )]
    RemovedKey,
}

#[derive(Debug, thiserror::Error)]
#[error("the role must be node, server or both")]
pub struct UnknownRole;

impl MachineRole {
    pub fn is_server(self) -> bool {
        self != MachineRole::Node
    }

    pub fn is_node(self) -> bool {
        self != MachineRole::Server
    }

    pub fn as_str(self) -> &'static str {
        match self {
            MachineRole::Node => "node",
            MachineRole::Server => "server",
            MachineRole::Both => "both",
        }
    }
}

impl fmt::Display for MachineRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for MachineRole {
    type Err = UnknownRole;

    fn from_str(text: &str) -> Result<Self, UnknownRole> {
        [Self::Node, Self::Server, Self::Both]
            .into_iter()
            .find(|role| role.as_str() == text)
            .ok_or(UnknownRole)
    }
}

impl JoinToken {
    /// The name under which it is listed and revoked.
    pub fn id(&self) -> &str {
        self.secret_hash.get(..12).unwrap_or_default()
    }

    /// # Errors
    /// Says why no further machine can join with it.
    pub fn check(&self, now: i64) -> Result<(), MachineRefusal> {
        if self.is_revoked {
            Err(MachineRefusal::RevokedToken)
        } else if self.uses_max != 0 && self.uses >= self.uses_max {
            Err(MachineRefusal::UsedToken)
        } else if now >= self.expires_at {
            Err(MachineRefusal::ExpiredToken)
        } else {
            Ok(())
        }
    }
}

impl ClusterCa {
    /// The pin of the root that signs.
    pub fn pin(&self) -> &str {
        self.roots.last().map_or("", |root| &root.pin)
    }

    /// The roots that agents trust now, the newest first.
    pub fn trusted_pem(&self, now: i64) -> String {
        let is_trusted = |root: &&CaRoot| match root.trust {
            Trust::Active => true,
            Trust::Until(end) => now < end,
            Trust::Withdrawn => false,
        };
        self.roots.iter().rev().filter(is_trusted).map(|root| root.pem.as_str()).collect()
    }

    /// Retires the root that signs in favour of the last of `successors`, and drops the oldest roots beyond the limit.
    pub fn hand_over(&mut self, successors: impl IntoIterator<Item = CaRoot>, now: i64) {
        for root in self.roots.iter_mut().filter(|root| root.trust == Trust::Active) {
            root.trust = Trust::Until(now.saturating_add(self.lifetime));
        }
        self.roots.extend(successors);
        self.roots.drain(..self.roots.len().saturating_sub(ROOTS_MAX));
    }
}

impl CaRoot {
    pub fn may_have_forgotten(&self, join_index: u64) -> bool {
        self.trust != Trust::Withdrawn && self.has_gap_at(join_index)
    }

    /// True if a restored backup lacks the machine that has joined at this index, if there was one.
    pub fn has_gap_at(&self, join_index: u64) -> bool {
        self.forgotten_joins.iter().any(|range| range.contains(&join_index))
    }

    /// Takes an index out of [`CaRoot::forgotten_joins`].
    pub fn remember(&mut self, join_index: u64) {
        let around = |range: &Range<u64>| {
            [range.start..range.end.min(join_index), range.start.max(join_index.saturating_add(1))..range.end]
        };
        self.forgotten_joins =
            self.forgotten_joins.iter().flat_map(around).filter(|range| !range.is_empty()).collect();
    }
}

/// True for what can stand in a certificate as the name of a machine, a pool or a region.
pub fn is_plain_name(name: &str) -> bool {
    (1..=253).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}
