//! The log's writer thread: it drains its queue, writes one group, syncs once, and answers the callers in order.
//!
//! Nothing is acknowledged before its sync. A failed sync is fatal, because the disk's contents are then unknown and a
//! retry could falsely succeed.

#[cfg(feature = "simulation")]
pub(super) mod simulated;

use std::io;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use disk::{Disk, File};
use model::injected_faults::{self, Bug};

use super::index::Place;
use super::record::{self, Kind, OVERHEAD, Position};
use super::recovery::{Segment, VoteRecord};
use super::segment::{self, SEGMENT_HEAD};
use super::spare::{self, Spare};
use super::{Done, Shared};

/// A group takes no more operations once it is this large.
const GROUP_BYTES: usize = 4 << 20;
/// The size of a page of the page cache.
const PAGE: usize = 4 << 10;
/// The size of a segment that is created while the log waits.
const URGENT_BYTES: u64 = 4 << 20;
/// An idle log writes its commit position after this long.
const IDLE: Duration = Duration::from_secs(1);

/// What the writer is asked to do, in order.
pub(crate) enum Operation {
    Append { entries: Vec<(Position, Bytes)>, done: Done },
    Vote { vote: VoteRecord, done: Done },
    Truncate { since: u64, done: Done },
    Purge { upto: Position, done: Done },
    Close { done: Done },
}

pub(crate) struct Writer {
    pub(crate) shared: Arc<Shared>,
    /// Zeroed segments; `None` until the log has grown enough to need any.
    pub(crate) spares: Option<Receiver<Spare>>,
    /// The spare of a simulation, which has no thread to prepare one.
    #[cfg(feature = "simulation")]
    pub(crate) simulated_spare: Option<Spare>,
    pub(crate) file: Arc<File>,
    pub(crate) segment: u64,
    pub(crate) offset: u64,
    pub(crate) size: u64,
    /// Repeated at the start of each segment, so that older ones can go.
    pub(crate) vote: Option<VoteRecord>,
    pub(crate) committed: Option<Position>,
    pub(crate) purged: Option<Position>,
}

/// A group being put together.
#[derive(Default)]
struct Group {
    body: Vec<u8>,
    /// Entry, offset in the body, size of the record.
    entries: Vec<(Position, usize, usize)>,
    done: Vec<Done>,
    purge: Option<Position>,
    close: bool,
}

impl Writer {
    /// Runs until it is closed or fails.
    pub(crate) fn run(mut self, queue: &Receiver<Operation>) {
        loop {
            let mut group = Group::default();
            match queue.recv_timeout(IDLE) {
                Ok(operation) => self.add(&mut group, operation),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => group.close = true,
            }
            self.gather(&mut group, queue);
            if self.finish(group).is_break() {
                return;
            }
        }
    }

    /// Adds the queued operations and the commit position.
    fn gather(&mut self, group: &mut Group, queue: &Receiver<Operation>) {
        while !group.close && group.body.len() < GROUP_BYTES {
            let Ok(operation) = queue.try_recv() else { break };
            self.add(group, operation);
        }
        self.add_committed(group);
    }

    /// Writes a group and answers its callers. Breaks when the log is closed or has failed.
    fn finish(&mut self, group: Group) -> ControlFlow<()> {
        if !group.body.is_empty()
            && let Err(error) = self.commit(&group)
        {
            self.fail(group, &error);
            return ControlFlow::Break(());
        }
        for done in group.done {
            done(Ok(()));
        }
        if let Some(upto) = group.purge
            && let Err(error) = self.delete_segments(upto)
        {
            self.fail(Group::default(), &error);
            return ControlFlow::Break(());
        }
        if group.close { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    fn add(&mut self, group: &mut Group, operation: Operation) {
        match operation {
            Operation::Append { entries, done } => {
                for (at, payload) in entries {
                    let offset = group.body.len();
                    let size = record::push(&mut group.body, Kind::Entry, at, &payload);
                    group.entries.push((at, offset, size));
                }
                group.done.push(done);
            }
            Operation::Vote { vote, done } => {
                push_vote(&mut group.body, vote);
                self.vote = Some(vote);
                group.done.push(done);
            }
            Operation::Truncate { since, done } => {
                let at = Position { index: since, ..Position::default() };
                record::push(&mut group.body, Kind::Truncate, at, b"");
                group.done.push(done);
            }
            Operation::Purge { upto, done } => {
                record::push(&mut group.body, Kind::Purged, upto, b"");
                self.purged = self.purged.max(Some(upto));
                group.purge = group.purge.max(Some(upto));
                group.done.push(done);
            }
            Operation::Close { done } => {
                group.close = true;
                group.done.push(done);
            }
        }
    }

    /// Adds the commit position if it has advanced.
    fn add_committed(&mut self, group: &mut Group) {
        let committed = *self.shared.committed.lock();
        if committed > self.committed
            && let Some(at) = committed
        {
            record::push(&mut group.body, Kind::Committed, at, b"");
            self.committed = committed;
        }
    }

    /// One write, one sync.
    fn commit(&mut self, group: &Group) -> io::Result<()> {
        let span =
            tracing::debug_span!("raft.append", entries = group.entries.len(), bytes = group.body.len());
        let _entered = span.enter();
        let needed = (group.body.len() + OVERHEAD) as u64;
        if self.offset + needed > self.size {
            self.roll(needed)?;
        }
        let mut buffer = Vec::with_capacity(group.body.len() + OVERHEAD + PAGE);
        push_group(&mut buffer, &group.body);
        fill_page(&mut buffer, self.offset, self.size);
        if injected_faults::is_active(Bug::AcknowledgeBeforeSync) {
            self.shared.sync(&self.file)?;
        }
        self.write(&self.file, &buffer, self.offset)?;
        let started = Instant::now();
        if !injected_faults::is_active(Bug::AcknowledgeBeforeSync) {
            self.shared.sync(&self.file)?;
        }
        self.shared.stats.synced(started.elapsed(), group.entries.len());
        self.remember(group);
        self.offset += needed;
        self.shared.signals.filled(self.offset, self.size);
        self.prepare_spares()
    }

    /// Starts preparing spares once a quarter of the first segment is used, so that an idle server's log takes only 1
    /// MiB.
    fn prepare_spares(&mut self) -> io::Result<()> {
        if self.spares.is_none()
            && !self.shared.disk.is_simulated()
            && (self.offset > self.size / 4 || self.segment > 1)
        {
            let shared = &self.shared;
            let sizes = (segment::size_after(self.size, shared.segment_bytes), shared.segment_bytes);
            let place = (shared.disk.clone(), shared.dir.clone());
            self.spares = Some(spare::start(place, sizes, Arc::clone(&shared.signals))?);
        }
        Ok(())
    }

    fn remember(&self, group: &Group) {
        let body = self.offset + OVERHEAD as u64;
        let mut index = self.shared.index.lock();
        for (at, offset, size) in &group.entries {
            index.written(*at, Place { segment: self.segment, offset: body + *offset as u64, size: *size });
        }
        drop(index);
        let highest = group.entries.iter().map(|(at, _, _)| at.index).max();
        if let Some(segment) = self.shared.segments.lock().get_mut(&self.segment) {
            segment.last_index = segment.last_index.max(highest);
        }
    }

    /// Starts a new segment with the vote and the purged and committed positions, so that older segments can be
    /// deleted.
    fn roll(&mut self, needed: u64) -> io::Result<()> {
        let sequence = self.segment + 1;
        let mut first = segment::head(sequence).to_vec();
        let body = self.carried_over();
        push_group(&mut first, &body);
        let offset = first.len() as u64;
        let spare = self.take_spare(offset + needed)?;
        fill_page(&mut first, 0, spare.size);
        self.write(&spare.file, &first, 0)?;
        self.shared.sync(&spare.file)?;
        let path = self.shared.dir.join(segment::file_name(sequence));
        self.shared.disk.rename(&spare.path, &path)?;
        self.shared.disk.sync_dir(&self.shared.dir)?;
        self.file = Arc::new(spare.file);
        self.segment = sequence;
        self.offset = offset;
        self.size = spare.size;
        let opened = Segment { path, file: Arc::clone(&self.file), last_index: None };
        self.shared.segments.lock().insert(sequence, opened);
        Ok(())
    }

    fn carried_over(&self) -> Vec<u8> {
        let mut body = Vec::new();
        if let Some(vote) = self.vote {
            push_vote(&mut body, vote);
        }
        if let Some(purged) = self.purged {
            record::push(&mut body, Kind::Purged, purged, b"");
        }
        if let Some(committed) = self.committed {
            record::push(&mut body, Kind::Committed, committed, b"");
        }
        body
    }

    /// Returns a zeroed file of at least `wanted` bytes: the spare, or a small new one, since callers wait. On a full
    /// disk it waits for space.
    fn take_spare(&mut self, wanted: u64) -> io::Result<Spare> {
        #[cfg(feature = "simulation")]
        if let Some(spare) = self.simulated_spare.take_if(|spare| spare.size >= wanted) {
            return Ok(spare);
        }
        if let Some(Ok(spare)) = self.spares.as_ref().map(Receiver::try_recv) {
            if spare.size >= wanted {
                return Ok(spare);
            }
            self.shared.disk.remove_file(&spare.path)?;
        }
        let size = wanted.max(URGENT_BYTES.min(self.shared.segment_bytes));
        let path = segment::spare_path(&self.shared.dir);
        let file =
            self.retry_while_full(|| segment::create_zeroed(&self.shared.disk, &path, size, |_| {}))?;
        Ok(Spare { path, file, size })
    }

    /// An overwrite can need space too, on copy-on-write file systems such as btrfs and ZFS.
    fn write(&self, file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.retry_while_full(|| file.write_all_at(bytes, offset))
    }

    /// Repeats a write for as long as the disk is full.
    fn retry_while_full<T>(&self, write: impl Fn() -> io::Result<T>) -> io::Result<T> {
        let waits = &self.shared.signals.waits_for_space;
        loop {
            match write() {
                Err(error) if disk::is_full(&error) && !self.shared.is_closing() => {
                    if !waits.swap(true, Ordering::AcqRel) {
                        tracing::error!(%error, "the disk is full; the log waits for space");
                    }
                    std::thread::sleep(Duration::from_millis(200));
                }
                ended => {
                    waits.store(false, Ordering::Release);
                    return ended;
                }
            }
        }
    }

    /// Deletes segments that hold nothing newer than `upto`, which is durable by now.
    fn delete_segments(&self, upto: Position) -> io::Result<()> {
        let mut segments = self.shared.segments.lock();
        let gone: Vec<u64> = segments
            .iter()
            .take_while(|(sequence, segment)| {
                **sequence != self.segment && segment.last_index.is_none_or(|last| last <= upto.index)
            })
            .map(|(sequence, _)| *sequence)
            .collect();
        for sequence in &gone {
            if let Some(segment) = segments.remove(sequence) {
                self.shared.disk.remove_file(&segment.path)?;
            }
        }
        drop(segments);
        if gone.is_empty() { Ok(()) } else { self.shared.disk.sync_dir(&self.shared.dir) }
    }

    fn fail(&self, group: Group, error: &io::Error) {
        let message = format!("log {}: segment {}: {error}", self.shared.dir.display(), self.segment);
        tracing::error!(%error, dir = %self.shared.dir.display(), "the log cannot be written");
        self.shared.failed.store(true, Ordering::Release);
        for done in group.done {
            done(Err(io::Error::new(error.kind(), message.clone())));
        }
        if !self.shared.is_closing() {
            (self.shared.fatal)(&message);
        }
    }
}

/// Writes the first segment of an empty log.
pub(crate) fn create_first(disk: &Disk, dir: &Path, size: u64) -> io::Result<Segment> {
    let path = dir.join(segment::file_name(1));
    let spare = segment::spare_path(dir);
    let file = segment::create_zeroed(disk, &spare, size, |_| {})?;
    file.write_all_at(&segment::head(1), 0)?;
    file.sync_all()?;
    disk.rename(&spare, &path)?;
    disk.sync_dir(dir)?;
    debug_assert!(size > SEGMENT_HEAD as u64, "a segment has room behind its head");
    Ok(Segment { path, file: Arc::new(file), last_index: None })
}

/// Pads the write with zeros to the end of its page. A partly written page may have to be read first, which makes a
/// sync of 0.1 ms take 2 ms.
fn fill_page(buffer: &mut Vec<u8>, offset: u64, size: u64) {
    let end = offset + buffer.len() as u64;
    let filled = end.next_multiple_of(PAGE as u64).min(size.max(end));
    buffer.resize(buffer.len() + usize::try_from(filled - end).expect("less than a page"), 0);
}

fn push_group(buffer: &mut Vec<u8>, body: &[u8]) {
    let at = Position { index: body.len() as u64, ..Position::default() };
    record::push(buffer, Kind::Group, at, b"");
    buffer.extend_from_slice(body);
}

fn push_vote(buffer: &mut Vec<u8>, vote: VoteRecord) {
    let at = Position { term: vote.term, node: vote.node, index: u64::from(vote.committed) };
    record::push(buffer, Kind::Vote, at, b"");
}
