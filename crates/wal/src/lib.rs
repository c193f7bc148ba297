//! The raft log on disk: append-only segments with one writer.
//!
//! Entries, votes, truncations and purges pass through one queue to one thread, so they reach the disk in raft's order.
//! A caller is answered only after fdatasync. This crate does not use openraft.

#[cfg(test)]
mod fuzz;
#[cfg(test)]
#[path = "../../../tests/suites/fuzz/harness.rs"]
mod fuzz_harness;
mod index;
mod record;
mod recovery;
mod scan;
mod segment;
mod spare;
mod stats;
#[cfg(test)]
mod tests;
mod writer;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::Duration;
use std::{io, thread};

use bytes::Bytes;
use disk::{Disk, File};
use parking_lot::Mutex;

use self::index::{Index, Payload};
pub use self::record::Position;
use self::recovery::Segment;
pub use self::recovery::{TornTail, VoteRecord, WalError};
use self::spare::Signals;
pub use self::stats::WalStats;
use self::writer::{Operation, Writer};

/// Operations that may wait for the writer; raft has few in flight, so this is never reached.
const QUEUE: usize = 1024;
/// The first segment is small, so that a small cluster's disk stays small.
const FIRST_SEGMENT_BYTES: u64 = 1 << 20;

/// Ends the process. It is called with the reason when continuing could lose acknowledged writes.
pub type FatalHook = Arc<dyn Fn(&str) + Send + Sync>;
/// Called by the log's writer before each sync; tests make it hang.
pub type SyncHook = Arc<dyn Fn() + Send + Sync>;

/// Called once the operation is on disk, or could not be put there.
pub type Done = Box<dyn FnOnce(io::Result<()>) + Send>;

#[derive(Clone)]
pub struct WalOptions {
    pub disk: Disk,
    pub dir: PathBuf,
    pub segment_bytes: u64,
    /// Bytes of payloads kept in memory.
    pub cache_bytes: usize,
    /// Without it nothing is synced: for `-dev` only.
    pub durable: bool,
    /// While this file exists, syncs wait.
    pub sync_gate: Option<PathBuf>,
    /// Called before each sync; tests make it hang.
    pub sync_hook: Option<SyncHook>,
    pub fatal: FatalHook,
}

/// What the log held when it was opened.
#[derive(Debug, Clone, Default)]
pub struct Opened {
    pub vote: Option<VoteRecord>,
    pub torn: Option<TornTail>,
}

pub(crate) struct Shared {
    disk: Disk,
    dir: PathBuf,
    segment_bytes: u64,
    durable: bool,
    sync_gate: Option<PathBuf>,
    sync_hook: Option<SyncHook>,
    fatal: FatalHook,
    index: Mutex<Index>,
    segments: Mutex<BTreeMap<u64, Segment>>,
    committed: Mutex<Option<Position>>,
    failed: AtomicBool,
    signals: Arc<Signals>,
    stats: WalStats,
    /// Wakes the simulated writer, which is a task.
    #[cfg(feature = "simulation")]
    queued: tokio::sync::Notify,
}

/// A handle to the log; clones share it.
#[derive(Clone)]
pub struct Wal {
    shared: Arc<Shared>,
    queue: SyncSender<Operation>,
}

impl Wal {
    /// Opens or creates the log. Drops a torn tail, refuses any other damage.
    pub fn open(options: WalOptions) -> Result<(Wal, Opened), WalError> {
        let dir = options.dir.clone();
        let mut recovered = recovery::recover(&options.disk, &dir, options.cache_bytes)?;
        if options.durable {
            recovered.make_durable(&options.disk, &dir)?;
        }
        let fail = |source| WalError::Io { path: dir.clone(), source };
        if recovered.tail.is_none() {
            let size = FIRST_SEGMENT_BYTES.min(options.segment_bytes);
            recovered.segments.insert(1, writer::create_first(&options.disk, &dir, size).map_err(fail)?);
            recovered.tail = Some((1, segment::SEGMENT_HEAD as u64, size));
        }
        let (sequence, offset, size) = recovered.tail.expect("an empty log was just given its first segment");
        let file = Arc::clone(&recovered.segments[&sequence].file);
        let opened = Opened { vote: recovered.vote, torn: recovered.torn };
        if let Some(TornTail { file, offset, bytes }) = &opened.torn {
            tracing::warn!(file = %file.display(), offset, bytes, "dropped a torn tail of the log");
        }
        let purged = recovered.index.purged();
        let shared = Arc::new(Shared {
            disk: options.disk,
            dir: options.dir,
            segment_bytes: options.segment_bytes,
            durable: options.durable,
            sync_gate: options.sync_gate,
            sync_hook: options.sync_hook,
            fatal: options.fatal,
            index: Mutex::new(recovered.index),
            segments: Mutex::new(recovered.segments),
            committed: Mutex::new(recovered.committed),
            failed: AtomicBool::new(false),
            signals: Arc::default(),
            stats: WalStats::default(),
            #[cfg(feature = "simulation")]
            queued: tokio::sync::Notify::new(),
        });
        let writer = Writer {
            shared: Arc::clone(&shared),
            spares: None,
            #[cfg(feature = "simulation")]
            simulated_spare: None,
            file,
            segment: sequence,
            offset,
            size,
            vote: recovered.vote,
            committed: recovered.committed,
            purged,
        };
        let (queue, operations) = sync_channel(QUEUE);
        #[cfg(feature = "simulation")]
        if shared.disk.is_simulated() {
            disk::host::spawn(writer::simulated::run(writer, operations));
            return Ok((Wal { shared, queue }, opened));
        }
        runtime::task::vital_thread("wal-writer", move || writer.run(&operations)).map_err(fail)?;
        Ok((Wal { shared, queue }, opened))
    }

    /// Adds entries. They are readable at once; `done` is called when they are on disk.
    pub fn append(&self, entries: Vec<(Position, Bytes)>, done: Done) -> io::Result<()> {
        let mut index = self.shared.index.lock();
        for (at, payload) in &entries {
            if payload.len() > record::MAX_PAYLOAD {
                return Err(io::Error::other(format!("entry {} is too large", at.index)));
            }
            index.append(*at, payload.clone()).map_err(|last| {
                io::Error::other(format!("entry {} does not follow {}", at.index, last.index))
            })?;
        }
        drop(index);
        self.send(Operation::Append { entries, done })
    }

    /// Saves a vote.
    pub fn save_vote(&self, vote: VoteRecord, done: Done) -> io::Result<()> {
        self.send(Operation::Vote { vote, done })
    }

    /// Removes entries from `since` on. They are unreadable at once.
    pub fn truncate(&self, since: u64, done: Done) -> io::Result<()> {
        self.shared.index.lock().truncate(since);
        self.send(Operation::Truncate { since, done })
    }

    /// Removes entries up to and including `upto`. Segments go only after that is durable.
    pub fn purge(&self, upto: Position, done: Done) -> io::Result<()> {
        self.shared.index.lock().purge(upto);
        self.send(Operation::Purge { upto, done })
    }

    /// Records the commit position. It is written with the next group, or after a second.
    pub fn set_committed(&self, committed: Position) {
        let mut slot = self.shared.committed.lock();
        *slot = (*slot).max(Some(committed));
    }

    pub fn committed(&self) -> Option<Position> {
        *self.shared.committed.lock()
    }

    /// The purged position and the last position. They are equal in an empty log.
    pub fn bounds(&self) -> (Option<Position>, Option<Position>) {
        let index = self.shared.index.lock();
        (index.purged(), index.last())
    }

    pub fn entry_count(&self) -> usize {
        self.shared.index.lock().len()
    }

    /// The position of the entry at `index`, without reading it. The last purged entry counts too.
    pub fn position(&self, index: u64) -> Option<Position> {
        let kept = self.shared.index.lock().get(index).map(|(at, _)| at);
        kept.or_else(|| self.bounds().0.filter(|purged| purged.index == index))
    }

    /// The entries of `[start, end)` that exist, stopping at `limit_bytes` but never before the first.
    pub fn read(&self, start: u64, end: u64, limit_bytes: usize) -> io::Result<Vec<(Position, Bytes)>> {
        let known = self.lookup(start, end, limit_bytes);
        let mut entries = Vec::with_capacity(known.len());
        for (at, known) in known {
            let payload = match known {
                Payload::Cached(payload) => payload,
                Payload::OnDisk(place) => self.read_back(at, place)?,
            };
            entries.push((at, payload));
        }
        Ok(entries)
    }

    fn lookup(&self, start: u64, end: u64, limit_bytes: usize) -> Vec<(Position, Payload)> {
        let index = self.shared.index.lock();
        let first = start.max(index.first_index().unwrap_or(end));
        let mut total = 0_usize;
        let mut found = Vec::new();
        for number in first..end {
            let Some((at, known)) = index.get(number) else {
                break;
            };
            total += match &known {
                Payload::Cached(payload) => payload.len(),
                Payload::OnDisk(place) => place.size,
            };
            if total > limit_bytes && !found.is_empty() {
                break;
            }
            found.push((at, known));
        }
        found
    }

    fn read_back(&self, at: Position, place: index::Place) -> io::Result<Bytes> {
        let segment = self.shared.segments.lock().get(&place.segment).cloned();
        let segment =
            segment.ok_or_else(|| io::Error::other(format!("segment {} is gone", place.segment)))?;
        let mut bytes = vec![0; place.size];
        segment.file.read_exact_at(&mut bytes, place.offset)?;
        record::payload_of(Bytes::from(bytes), at).map_err(|why| {
            io::Error::other(format!("{} at offset {}: {why}", segment.path.display(), place.offset))
        })
    }

    /// Whether there is too little disk for another segment.
    pub fn is_space_low(&self) -> bool {
        let signals = &self.shared.signals;
        signals.space_low.load(Ordering::Acquire) || signals.waits_for_space.load(Ordering::Acquire)
    }

    pub fn stats(&self) -> &WalStats {
        &self.shared.stats
    }

    /// Writes what is queued and ends the threads. Later operations fail.
    pub fn close(&self, done: Done) {
        self.shared.signals.closing.store(true, Ordering::Release);
        // A writer that already ended has nothing left to write.
        if let Err(error) = self.send(Operation::Close { done }) {
            tracing::debug!(%error, "the log was closed before");
        }
    }

    fn send(&self, operation: Operation) -> io::Result<()> {
        if self.shared.failed.load(Ordering::Acquire) {
            return Err(io::Error::other("the log failed before"));
        }
        let sent = self.queue.try_send(operation);
        #[cfg(feature = "simulation")]
        self.shared.queued.notify_one();
        sent.map_err(|error| io::Error::other(format!("log queue: {error}")))
    }
}

impl Shared {
    fn is_closing(&self) -> bool {
        self.signals.is_closing()
    }

    /// Syncs `file`, after the tests' gate and hook.
    fn sync(&self, file: &File) -> io::Result<()> {
        if let Some(gate) = &self.sync_gate {
            while gate.exists() && !self.is_closing() {
                thread::sleep(Duration::from_millis(5));
            }
            if gate.exists() {
                return Err(io::Error::other("closed while syncs were held back"));
            }
        }
        if let Some(hook) = &self.sync_hook {
            hook();
        }
        if self.durable { file.sync_data() } else { Ok(()) }
    }
}
