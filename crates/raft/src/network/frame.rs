//! The payloads of raft messages.

use bytes::Bytes;
use openraft::raft::InstallSnapshotRequest;
use proto::v1::Payload;
use rmp_serde::config::BytesMode;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize, Serializer};
use tonic::Status;

use crate::member::Member;
use crate::type_config::TypeConfig;

/// A message with its envelope.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Frame<T> {
    /// The sender's cluster; `None` before it has one.
    pub(crate) cluster: Option<String>,
    pub(crate) from: u64,
    /// The receiver; 0 when the sender only knows an address.
    pub(crate) to: u64,
    pub(crate) body: T,
}

/// A server's description of itself and its peers.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Greeting {
    pub(crate) me: Member,
    pub(crate) bootstrap_expect: usize,
    /// The member set it would promise now, sorted.
    pub(crate) proposal: Vec<u64>,
    /// The member set it has promised, sorted.
    pub(crate) promise: Option<Vec<u64>>,
    /// All servers that the sender knows.
    pub(crate) known: Vec<Member>,
    /// Ids in its cluster's membership.
    pub(crate) members: Vec<u64>,
    pub(crate) leader: Option<Member>,
}

/// Answer to a server that wants to be a member, or whose address changed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum JoinReply {
    /// It is in the membership; `voter` says whether it votes already.
    Accepted {
        voter: bool,
    },
    /// The server should ask `leader`.
    NotLeader {
        leader: Option<Member>,
    },
    /// A membership change is under way; ask again.
    Busy,
    Refused {
        why: String,
    },
}

/// Answer to a follower that asks for a read point.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum ReadReply {
    /// Raft index up to which the follower must have applied, and the leader's clients' index.
    Point {
        log_index: Option<u64>,
        index: u64,
    },
    NotLeader,
    NoQuorum,
}

/// The fields of `chunk`, with its data in one piece. openraft's own encoding visits each byte, and raft's thread sends
/// no heartbeat meanwhile.
pub(super) fn chunk_fields(chunk: InstallSnapshotRequest<TypeConfig>) -> impl Serialize {
    let InstallSnapshotRequest { vote, meta, offset, data, done } = chunk;
    (vote, meta, offset, OnePiece(data), done)
}

struct OnePiece(Vec<u8>);

impl Serialize for OnePiece {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

pub(crate) fn encode<T: Serialize>(message: &T) -> Result<Payload, Status> {
    let mut body = Vec::with_capacity(128);
    // This mode writes a list of bytes as bytes, and not as numbers.
    let mut writer = rmp_serde::Serializer::new(&mut body).with_bytes(BytesMode::ForceIterables);
    message.serialize(&mut writer).map_err(|error| Status::internal(error.to_string()))?;
    Ok(Payload { body: Bytes::from(body) })
}

pub(crate) fn decode<T: DeserializeOwned>(payload: &Payload) -> Result<T, Status> {
    rmp_serde::from_slice(&payload.body).map_err(|error| Status::invalid_argument(error.to_string()))
}

#[cfg(test)]
mod tests {
    use openraft::SnapshotMeta;

    use super::*;
    use crate::log_types::Vote;

    #[test]
    fn a_piece_of_a_snapshot_goes_as_bytes() {
        let data = vec![200; 1 << 16];
        let (vote, meta) = (Vote::new_committed(1, 7), SnapshotMeta::default());
        let piece = InstallSnapshotRequest::<TypeConfig> { vote, meta, offset: 3, data, done: false };
        let sent = encode(&chunk_fields(piece.clone())).unwrap();
        assert!(sent == encode(&piece).unwrap(), "the message differs from that of 0.2");
        assert!(sent.body.len() < piece.data.len() + 128, "{} bytes", sent.body.len());
        assert_eq!(decode::<InstallSnapshotRequest<TypeConfig>>(&sent).unwrap(), piece);
    }
}
