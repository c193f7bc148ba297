//! Sends a snapshot, and leaves out what the follower already has of it.

use std::time::Duration;

use openraft::error::{InstallSnapshotError, RPCError, RaftError, RemoteError};
use openraft::raft::{AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse};

use super::frame::chunk_fields;
use super::heartbeats::{Cargo, empty};
use super::method::Method;
use super::replication::{Failure, Peer};
use crate::log_types::{LogId, Vote};
use crate::type_config::TypeConfig;

/// A follower that could not write a snapshot gets the next one after this time, so that it does not fill the link.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(5);

impl Peer {
    /// Whether the follower has all that a snapshot ending with `last` holds. An earlier sender may have finished it.
    pub(super) async fn has_snapshot(&self, vote: Vote, last: Option<LogId>) -> bool {
        let asked = async {
            let _turn = self.received.turn.lock().await;
            self.received.under(vote).last_shared = None;
            self.append(Method::AppendEntries, empty(vote, last)).await
        };
        matches!(self.with_heartbeats(vote, cargo(last), asked).await, Ok(AppendEntriesResponse::Success))
    }

    pub(super) async fn send_chunk(
        &self,
        chunk: InstallSnapshotRequest<TypeConfig>,
    ) -> Result<InstallSnapshotResponse<u64>, Failure<InstallSnapshotError>> {
        let (vote, last, done) = (chunk.vote, chunk.meta.last_log_id, chunk.done);
        let (id, end) = (chunk.meta.snapshot_id.clone(), chunk.offset + chunk.data.len() as u64);
        let sending = async {
            let _turn = self.received.turn.lock().await;
            if self
                .received
                .under(vote)
                .snapshot
                .as_ref()
                .is_some_and(|(of, bytes)| *of == id && end <= *bytes)
            {
                return Ok(InstallSnapshotResponse { vote });
            }
            let answer: Result<InstallSnapshotResponse<u64>, _> =
                self.send_as_leader(vote, Method::InstallSnapshot, chunk_fields(chunk)).await;
            match &answer {
                Ok(answer) if answer.vote <= vote && !done => {
                    self.received.under(vote).snapshot = Some((id, end))
                }
                // It is whole, or the follower has lost its beginning.
                Ok(_) | Err(RPCError::RemoteError(_)) => self.received.under(vote).snapshot = None,
                Err(_) => {}
            }
            answer
        };
        let answer = self.with_heartbeats(vote, cargo(last), sending).await;
        if let Err(RPCError::RemoteError(RemoteError { source: RaftError::Fatal(_), .. })) = &answer {
            self.peers.links.note(self.id, |events| &mut events.failed_to_store);
            self.with_heartbeats(vote, Cargo::Nothing, tokio::time::sleep(PAUSE_AFTER_FAILURE)).await;
        }
        answer
    }
}

fn cargo(last: Option<LogId>) -> Cargo {
    Cargo::Snapshot { last: last.map_or(0, |last| last.index) }
}
