//! openraft's log storage over [`wal`].
//!
//! A follower's entries and all memberships are reported as written after the sync. A leader's own entries are reported
//! at once, so that followers sync in parallel. Two rules keep that safe: [`Unsynced`] delays every effect of a commit
//! until the local sync, and a restarted leader never resumes, because it could reuse the indexes of entries that it
//! lost.

use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;
use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use disk::host;
use model::injected_faults::{self, Bug};
use openraft::storage::{LogFlushed, LogState, RaftLogStorage};
use openraft::{AnyError, EntryPayload, OptionalSend, RaftLogReader, StorageIOError};
use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::time::Instant;
use wal::{Done, Position, VoteRecord, Wal};

use crate::log_types::{LogId, StorageError, Vote, log_id, position};
use crate::store::machine::Machine;
use crate::type_config::{Entry, TypeConfig};
use crate::write_path::batch::Batch;
use crate::write_path::unsynced::Unsynced;

/// A read for replication stops at this size; the rest goes with the next message.
const REPLICATION_BYTES: usize = 2 << 20;

/// A disk that takes longer has stalled, which says nothing about the next election.
const SYNC_MAX: Duration = Duration::from_secs(2);

const BLANK: u8 = 0;
const NORMAL: u8 = 1;
const MEMBERSHIP: u8 = 2;

/// The log as openraft sees it; also its own reader.
#[derive(Clone)]
pub(crate) struct LogStore {
    me: u64,
    wal: Wal,
    vote: SavedVote,
    unsynced: Arc<Unsynced>,
    /// `None` in openraft's storage suite, which tests the log alone.
    machine: Option<Arc<Machine>>,
}

/// The vote that is saved or being saved. It is never older than the vote behind any reply of this server.
#[derive(Clone, Default)]
pub(crate) struct SavedVote {
    vote: Arc<Mutex<Option<Vote>>>,
    last_sync: Arc<Mutex<Duration>>,
}

impl SavedVote {
    pub(crate) fn get(&self) -> Option<Vote> {
        *self.vote.lock()
    }

    /// How long saving the last vote took, up to [`SYNC_MAX`].
    pub(crate) fn last_sync(&self) -> Duration {
        *self.last_sync.lock()
    }

    fn set(&self, vote: Vote) {
        *self.vote.lock() = Some(vote);
    }

    /// Whether `vote` is still this server's newest vote.
    pub(crate) fn confirms(&self, vote: &Vote) -> bool {
        self.get().is_some_and(|saved| saved.leader_id == vote.leader_id)
    }
}

impl LogStore {
    /// Opens the log of server `me`. A former leader does not resume: an election finds the server that has the entries
    /// that it may have lost.
    pub(crate) fn new(
        me: u64,
        wal: Wal,
        vote: Option<VoteRecord>,
        machine: Option<Arc<Machine>>,
    ) -> LogStore {
        let saved = SavedVote::default();
        if let Some(vote) = vote {
            let leader_id = openraft::LeaderId::new(vote.term, vote.node);
            saved.set(openraft::Vote { leader_id, committed: vote.committed && vote.node != me });
        }
        LogStore { me, wal, vote: saved, unsynced: Arc::default(), machine }
    }

    pub(crate) fn saved_vote(&self) -> SavedVote {
        self.vote.clone()
    }

    pub(crate) fn unsynced(&self) -> Arc<Unsynced> {
        Arc::clone(&self.unsynced)
    }

    /// Whether this server appends the entry as the current leader.
    fn is_own(&self, entry: &Entry) -> bool {
        let leader_term = self.vote.get().filter(|vote| vote.committed && vote.leader_id.node_id == self.me);
        leader_term.is_some_and(|vote| entry.log_id.leader_id == vote.leader_id)
    }

    #[cfg(test)]
    pub(super) fn wal(&self) -> Wal {
        self.wal.clone()
    }

    #[cfg(test)]
    pub(super) fn of(self, machine: Arc<Machine>) -> LogStore {
        LogStore { machine: Some(machine), ..self }
    }
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + std::fmt::Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, StorageError> {
        let start = match range.start_bound() {
            Bound::Included(start) => *start,
            Bound::Excluded(start) => start.saturating_add(1),
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(end) => end.saturating_add(1),
            Bound::Excluded(end) => *end,
            Bound::Unbounded => u64::MAX,
        };
        self.read(start, end, usize::MAX)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>, StorageError> {
        self.read(start, end, REPLICATION_BYTES)
    }
}

impl LogStore {
    fn read(&self, start: u64, end: u64, limit_bytes: usize) -> Result<Vec<Entry>, StorageError> {
        let found =
            self.wal.read(start, end, limit_bytes).map_err(|error| StorageIOError::read_logs(&error))?;
        found
            .into_iter()
            .map(|(at, payload)| {
                decode(at, &payload)
                    .map_err(|error| StorageIOError::read_log_at_index(at.index, &error).into())
            })
            .collect()
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = LogStore;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, StorageError> {
        let (purged, last) = self.wal.bounds();
        Ok(LogState { last_purged_log_id: purged.map(log_id), last_log_id: last.map(log_id) })
    }

    async fn get_log_reader(&mut self) -> LogStore {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), StorageError> {
        let node = vote.leader_id.node_id;
        // A leader's own vote is saved as uncommitted, so that it does not resume after a restart.
        let committed = vote.committed && node != self.me;
        let record = VoteRecord { term: vote.leader_id.term, node, committed };
        // Set before the sync, so that the previous leader is no longer confirmed.
        self.vote.set(*vote);
        let began = Instant::now();
        if !injected_faults::is_active(Bug::VoteBeforeSync) {
            wait(|done| self.wal.save_vote(record, done))
                .await
                .map_err(|e| StorageIOError::write_vote(&e))?;
        }
        *self.vote.last_sync.lock() = began.elapsed().min(SYNC_MAX);
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, StorageError> {
        Ok(self.vote.get())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), StorageError> {
        if let Some(committed) = committed {
            // openraft applies and acknowledges the entry next.
            let written = self.unsynced.written(committed.index).await;
            written.map_err(|error| StorageIOError::write_logs(&error))?;
            self.wal.set_committed(position(&committed));
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, StorageError> {
        // A committed entry was synced, so it is in the log. If it is not, ignore the record and let the leader say
        // what is committed.
        let (_, last) = self.wal.bounds();
        Ok(self.wal.committed().filter(|committed| Some(*committed) <= last).map(log_id))
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<TypeConfig>) -> Result<(), StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut records = Vec::new();
        let mut own = true;
        let mut proposed = None;
        for entry in entries {
            own = own && matches!(entry.payload, EntryPayload::Normal(_)) && self.is_own(&entry);
            let payload =
                encode(&entry).map_err(|error| StorageIOError::write_log_entry(entry.log_id, &error))?;
            records.push((position(&entry.log_id), payload));
            if let (EntryPayload::Normal(batch), Some(machine)) = (entry.payload, &self.machine)
                && let Some(group) = &batch.group
            {
                machine.groups.appended(entry.log_id, group);
                proposed = Some((Arc::clone(machine), entry.log_id, batch));
            }
        }
        let fail = |error| StorageIOError::write_logs(&error);
        let Some((first, _)) = records.first().filter(|_| own) else {
            let done: Done = Box::new(move |result| callback.log_io_completed(result));
            return Ok(self.wal.append(records, done).map_err(fail)?);
        };
        let append = self.unsynced.begin(first.index);
        let last = records.last().map(|(last, _)| last.index);
        let written: Done = Box::new(move |result| append.end(&result));
        self.wal.append(records, written).map_err(fail)?;
        if let (Some(machine), Some(last)) = (&self.machine, last) {
            machine.interest.appended(last);
        }
        callback.log_io_completed(Ok(()));
        if let Some((machine, at, batch)) = proposed {
            host::spawn(async move {
                // Let replication send the entry first.
                tokio::task::yield_now().await;
                machine.apply_speculatively(at, batch).await;
            });
        }
        Ok(())
    }

    async fn truncate(&mut self, since: LogId) -> Result<(), StorageError> {
        wait(|done| self.wal.truncate(since.index, done))
            .await
            .map_err(|error| StorageIOError::write_logs(&error).into())
    }

    async fn purge(&mut self, upto: LogId) -> Result<(), StorageError> {
        if let Some(machine) = &self.machine {
            machine.covers(upto).await.map_err(|error| StorageIOError::write_logs(&error))?;
        }
        wait(|done| self.wal.purge(position(&upto), done))
            .await
            .map_err(|error| StorageIOError::write_logs(&error).into())
    }
}

/// Waits for an operation of the log to be on disk.
pub(crate) async fn wait(start: impl FnOnce(Done) -> io::Result<()>) -> io::Result<()> {
    let (sender, receiver) = oneshot::channel();
    start(Box::new(move |result| {
        // The caller may have given up.
        let _ = sender.send(result);
    }))?;
    receiver.await.unwrap_or_else(|_closed| Err(io::Error::other("the log writer ended")))
}

pub(crate) fn encode(entry: &Entry) -> io::Result<Bytes> {
    let mut payload = BytesMut::new();
    match &entry.payload {
        EntryPayload::Blank => payload.put_u8(BLANK),
        EntryPayload::Normal(batch) => {
            payload.reserve(1 + batch.bytes.len());
            payload.put_u8(NORMAL);
            payload.put_slice(&batch.bytes);
        }
        EntryPayload::Membership(membership) => {
            payload.put_u8(MEMBERSHIP);
            payload.put_slice(&rmp_serde::to_vec_named(membership).map_err(io::Error::other)?);
        }
    }
    Ok(payload.freeze())
}

pub(crate) fn decode(at: Position, payload: &Bytes) -> Result<Entry, AnyError> {
    let payload = match payload.first() {
        Some(&BLANK) => EntryPayload::Blank,
        Some(&NORMAL) => EntryPayload::Normal(Batch { bytes: payload.slice(1..), group: None }),
        Some(&MEMBERSHIP) => EntryPayload::Membership(
            rmp_serde::from_slice(&payload[1..]).map_err(|error| AnyError::new(&error))?,
        ),
        _ => return Err(AnyError::error("unknown kind of entry")),
    };
    Ok(Entry { log_id: log_id(at), payload })
}
