//! The kinds of traffic between two agents. Each has connections of its own, so that none waits behind another.

use std::time::Duration;

/// What a connection carries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lane {
    /// Small messages whose delay could be taken for a failure: heartbeats and votes.
    Liveness,
    /// The same from a node to a server, which the node has to leave before the leader takes it for lost.
    Session,
    /// Calls that a user or an agent waits for.
    Requests,
    /// Snapshots, backups, logs and files.
    Bulk,
}

impl Lane {
    /// On an idle connection, the peer is heard this often.
    pub const fn interval(self) -> Duration {
        match self {
            Lane::Liveness | Lane::Session => Duration::from_secs(1),
            Lane::Requests | Lane::Bulk => Duration::from_secs(5),
        }
    }

    /// How long a peer that has always been punctual may be silent.
    pub(crate) const fn silence(self) -> Duration {
        match self {
            Lane::Liveness | Lane::Session => Duration::from_secs(4),
            Lane::Requests => Duration::from_secs(10),
            // A proxy may hold megabytes, and the sender hears nothing while they are passed on.
            Lane::Bulk => Duration::from_secs(30),
        }
    }

    /// How long a peer may be silent, whatever delays it has shown.
    pub(crate) fn silence_max(self) -> Duration {
        match self {
            // By default a node is down ten seconds after its last heartbeat. Those come every second, and a new session
            // on a far link takes up to three.
            Lane::Session => Duration::from_secs(6),
            _ => self.silence() * 4,
        }
    }
}
