//! The CA, the machines and the join tokens of a cluster from `drover cluster init`.

use model::machine::{JoinToken as StoredToken, MachineRefusal};
use model::wire::List;

use crate::shape::shape;
use crate::time::{GoDuration, rfc3339};

shape! {
    /// What a caller needs to verify and reach the servers.
    ClusterCa {
        /// How long the machines' certificates last, such as `720h0m0s`.
        "CertificateLifetime" certificate_lifetime: String,
        /// The CAs to trust, in PEM, the newest first.
        "Certificates" certificates: String,
        /// When the newest CA expires, in RFC 3339. The servers replace it a year before.
        "ExpiresAt" expires_at: String,
        /// The SHA-256 of the newest CA's SubjectPublicKeyInfo, hexadecimal.
        "Pin" pin: String,
        /// The region in the servers' name `server.<region>.nomad`.
        "Region" region: String,
        /// `ip:port` of each server's HTTP API.
        "Servers" servers: List<String>,
    }
    /// Asks for a new CA.
    RotateCaRequest {
        /// How long certificates last from now on. The default is no change.
        "CertificateLifetime" certificate_lifetime: GoDuration,
        /// If true, the former CAs and all join tokens end at once.
        "Distrust" distrust: bool,
    }
    /// A member of the cluster.
    Machine {
        /// The IP address that it advertises, or else the one with which it joined.
        "Address" address: String,
        /// The digest of its key. Its node has the same id.
        "ID" id: String,
        /// When it joined, in RFC 3339.
        "JoinedAt" joined_at: String,
        /// The name with which it joined.
        "Name" name: String,
        /// The pool in which its node may run.
        "NodePool" node_pool: String,
        /// The status of its node, or `absent` if it has none. It is empty for the role `server`.
        "NodeStatus" node_status: String,
        /// `node`, `server` or `both`.
        "Role" role: String,
        /// `leader`, `voter`, `standby`, `unreachable`, or `absent` if it is not in raft. It is empty for the role `node`.
        "ServerStatus" server_status: String,
    }
    /// What the removal of a machine involves.
    MachineRemoval {
        /// True if its node is connected, so that it can be drained.
        "CanDrain" can_drain: bool,
        /// How many allocations on its node have not ended.
        "LiveAllocations" live_allocations: u64,
        /// How many servers the cluster has without it.
        "ServersLeft" servers_left: u64,
    }
    /// Asks for a join token.
    JoinTokenRequest {
        /// If true, a machine that joins with it is removed an hour after its node was garbage-collected. Only for the role `node`.
        "Ephemeral" ephemeral: bool,
        /// The pool of the machine's node. The default is `default`.
        "NodePool" node_pool: String,
        /// `node`, `server` or `both`. The default is `node`.
        "Role" role: String,
        /// How long it is valid: an hour by default, and at most a day for a server and ten years for a node.
        "TTL" ttl: GoDuration,
        /// How many machines may join with it. The default is 1, and 0 allows any number. A server's token has one use.
        "Uses" uses: Option<u32>,
    }
    /// A token with which machines join.
    JoinToken {
        /// The RPC address of a server to join. Only a new token has it.
        "Address" address: String = empty,
        /// True if its machines are removed when they are gone.
        "Ephemeral" ephemeral: bool = empty,
        /// When it expires, in RFC 3339.
        "ExpiresAt" expires_at: String,
        /// Its public name.
        "ID" id: String,
        /// The pool of the machine's node.
        "NodePool" node_pool: String,
        /// `node`, `server` or `both`.
        "Role" role: String,
        /// `valid`, `used`, `expired` or `revoked`.
        "Status" status: String,
        /// The secret text for `drover cluster join`. Only a new token has it.
        "Token" token: String = empty,
        /// How many machines have joined with it.
        "Used" used: u32,
        /// How many machines may join with it; 0 allows any number.
        "Uses" uses: u32,
    }
}

impl JoinToken {
    /// `now` is in seconds since 1970.
    pub fn of(token: &StoredToken, now: i64) -> JoinToken {
        let status = match token.check(now) {
            Ok(()) => "valid",
            Err(MachineRefusal::UsedToken) => "used",
            Err(MachineRefusal::RevokedToken) => "revoked",
            Err(_) => "expired",
        };
        JoinToken {
            ephemeral: token.is_ephemeral,
            expires_at: time(token.expires_at),
            id: token.id().to_owned(),
            node_pool: token.node_pool.clone(),
            role: token.role.to_string(),
            status: status.to_owned(),
            used: token.uses,
            uses: token.uses_max,
            ..JoinToken::default()
        }
    }
}

/// Seconds since 1970 in RFC 3339.
pub fn time(seconds: i64) -> String {
    rfc3339(seconds.saturating_mul(1_000_000_000))
}
