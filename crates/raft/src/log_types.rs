//! openraft's types for positions, votes and members, with Drover's ids.

use openraft::CommittedLeaderId;
use wal::Position;

use crate::member::Member;

pub(crate) type Vote = openraft::Vote<u64>;
pub(crate) type LogId = openraft::LogId<u64>;
pub(crate) type StoredMembership = openraft::StoredMembership<u64, Member>;
pub(crate) type StorageError = openraft::StorageError<u64>;
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<u64, Member>;

/// openraft's log id as the log's own position.
pub(crate) fn position(log_id: &LogId) -> Position {
    Position { term: log_id.leader_id.term, node: log_id.leader_id.node_id, index: log_id.index }
}

/// The log's position as openraft's log id.
pub(crate) fn log_id(at: Position) -> LogId {
    LogId { leader_id: CommittedLeaderId::new(at.term, at.node), index: at.index }
}
