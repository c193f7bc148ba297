//! Changes to the cluster's CA, members and join tokens.

use model::NodeId;
use model::id::Seed;
use model::machine::{ClusterCa, JoinToken, Machine};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum MembershipChange {
    /// Stores what `cluster init` has prepared.
    Found {
        ca: ClusterCa,
        founder: Machine,
        tokens: Vec<JoinToken>,
    },
    /// Replaces the CA if that still has the `modify_index` of this one.
    PutCa {
        ca: ClusterCa,
        revokes_tokens: bool,
    },
    /// Also drops the tokens that have long expired.
    CreateToken {
        token: JoinToken,
    },
    RevokeToken {
        secret_hash: String,
    },
    /// Uses a token, which gives the machine its role and pool. It does nothing for a member.
    Join {
        machine: Machine,
        secret_hash: String,
    },
    /// Adds a node that a restored backup lacks, as the root with this pin has certified it.
    Readmit {
        machine: Machine,
        issuer: String,
    },
    /// Removes a member together with its node, and keeps no record of its key.
    Remove {
        id: NodeId,
        seed: Seed,
    },
    /// Removes a member together with its node, and records its key.
    Expel {
        id: NodeId,
        seed: Seed,
        /// See [`model::machine::RemovedKey`].
        is_collected: bool,
        /// The keys whose records make room.
        displaced: Vec<NodeId>,
    },
}
