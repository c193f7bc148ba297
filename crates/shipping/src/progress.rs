//! How far one sink has come in each stream, and what it has lost. Lines are first sent and then confirmed. Only the
//! confirmed positions are stored, and a failure goes back to them.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::AllocId;
use sorting::Inserted;

use crate::batch::Part;
use crate::health::Health;
use crate::position::Position;
use crate::stream::Stream;

/// Further losses are only counted while these wait.
const NOTICES_MAX: usize = 1_000;

/// By the key of the stream.
pub(crate) type Stored = BTreeMap<String, Position>;

pub(crate) struct Progress {
    entries: BTreeMap<String, Entry>,
    /// What the last agent has stored about the streams that are yet to be added. `None` for a new sink.
    inherited: Option<Stored>,
    is_stored: bool,
    unconfirmed_lines: u64,
    notices_made: u64,
    health: Arc<Health>,
}

struct Entry {
    stream: Arc<Stream>,
    confirmed: Position,
    /// `None` if no line awaits a confirmation.
    sent: Option<Position>,
    /// The highest [`Position::lost_bytes`] that has been counted.
    counted_loss: u64,
    is_removed: bool,
}

impl Progress {
    pub(crate) fn new(inherited: Option<Stored>, health: Arc<Health>) -> Progress {
        let is_stored = inherited.is_some();
        Progress {
            entries: BTreeMap::new(),
            inherited,
            is_stored,
            unconfirmed_lines: 0,
            notices_made: 0,
            health,
        }
    }

    pub(crate) fn add(&mut self, stream: &Arc<Stream>) {
        let position = match &mut self.inherited {
            Some(stored) => stored.remove(&stream.key).unwrap_or_default().resumed(&stream.seen.lock()),
            None => Position::at_oldest(&stream.seen.lock()),
        };
        self.is_stored &= position == Position::default();
        self.insert(Arc::clone(stream), position, 0);
    }

    /// The entries stay until [`Progress::sweep`], because lines that are under way may still arrive.
    pub(crate) fn remove(&mut self, alloc: AllocId, streams: &[Arc<Stream>]) {
        for stream in streams {
            self.entries.entry(stream.key.clone()).and_modify(|entry| entry.is_removed = true);
        }
        if let Some(stored) = &mut self.inherited {
            let start = alloc.text();
            stored.retain(|key, _| !key.starts_with(&start));
        }
    }

    /// Drops the streams that have ended, and returns the allocations of which nothing is left.
    pub(crate) fn sweep(&mut self) -> Vec<AllocId> {
        let ended = Vec::from_iter(self.entries.extract_if(.., |_, entry| {
            let is_told = entry.stream.is_notice && entry.confirmed.is_idle(&entry.stream);
            entry.sent.is_none() && (entry.is_removed || is_told)
        }));
        for (_, entry) in ended.iter().filter(|(_, entry)| entry.is_removed) {
            self.is_stored = false;
            let left = entry.confirmed.left(&entry.stream);
            if left > 0 {
                let why = "the allocation was removed before the sink took them";
                let counted = entry.counted_loss.saturating_sub(entry.confirmed.lost_bytes);
                self.health.note_loss(&entry.stream, left.saturating_sub(counted), why);
                self.add_notice(&entry.stream, left, why);
            }
        }
        let is_gone = |alloc: &AllocId| {
            let first = self.entries.range(alloc.text()..).next();
            first.is_none_or(|(_, entry)| entry.stream.task.alloc != *alloc)
        };
        ended.iter().map(|(_, entry)| entry.stream.task.alloc).filter(is_gone).collect()
    }

    /// Sends a line about a loss that has been counted, and that no read of the stream would come upon.
    pub(crate) fn add_notice(&mut self, stream: &Stream, bytes: u64, why: &str) {
        if self.entries.values().filter(|entry| entry.stream.is_notice).count() < NOTICES_MAX {
            self.notices_made += 1;
            self.insert(Arc::new(stream.notice(self.notices_made, bytes, why)), Position::default(), bytes);
        }
    }

    /// An empty part for each stream that may have more lines, in the order of their keys.
    pub(crate) fn unsent(&self) -> Vec<Part> {
        let part_of = |entry: &Entry| {
            let next = entry.sent.unwrap_or(entry.confirmed);
            let has_more = !entry.is_removed && !next.is_idle(&entry.stream);
            has_more.then(|| Part { stream: Arc::clone(&entry.stream), lines: Vec::new(), next })
        };
        self.entries.values().filter_map(part_of).collect()
    }

    /// Counts the losses that a read has found. A read without lines needs no sink to move on.
    pub(crate) fn note_read(&mut self, part: &Part) {
        let Some(entry) = self.entries.get_mut(&part.stream.key) else { return };
        if part.lines.is_empty() {
            *entry.sent.as_mut().unwrap_or(&mut entry.confirmed) = part.next;
        } else if part.next.lost_bytes > entry.counted_loss
            && let Some(why) = part.lines.iter().find_map(|line| line.mark.as_ref()?.cause_of_loss())
        {
            self.health.note_loss(&part.stream, part.next.lost_bytes - entry.counted_loss, why);
            entry.counted_loss = part.next.lost_bytes;
        }
    }

    /// `lines` will count as shipped.
    pub(crate) fn note_sent(&mut self, request: &[Part], lines: u64) {
        self.unconfirmed_lines += lines;
        for part in request {
            self.entries.entry(part.stream.key.clone()).and_modify(|entry| entry.sent = Some(part.next));
        }
    }

    pub(crate) fn confirm(&mut self) {
        self.health.shipped_lines.add(std::mem::take(&mut self.unconfirmed_lines));
        self.is_stored = false;
        for entry in self.entries.values_mut() {
            entry.confirmed = entry.sent.take().unwrap_or(entry.confirmed);
        }
    }

    pub(crate) fn rewind(&mut self) {
        self.unconfirmed_lines = 0;
        self.entries.values_mut().for_each(|entry| entry.sent = None);
    }

    /// The bytes of a stream that the sink has not confirmed.
    pub(crate) fn left_of(&self, stream: &Stream) -> u64 {
        self.entries.get(&stream.key).map_or(0, |entry| entry.confirmed.left(stream))
    }

    /// True if the sink has confirmed all whole lines that have been seen.
    pub(crate) fn is_settled(&self) -> bool {
        self.entries.values().all(|entry| entry.confirmed.is_idle(&entry.stream))
    }

    /// The positions, if they have changed since the last call.
    pub(crate) fn take_for_storing(&mut self) -> Option<Stored> {
        if std::mem::replace(&mut self.is_stored, true) {
            return None;
        }
        let own = self.entries.iter().filter(|(_, entry)| !entry.stream.is_notice);
        let all = own.map(|(key, entry)| (key, &entry.confirmed)).chain(self.inherited.iter().flatten());
        Some(all.map(|(key, position)| (key.clone(), *position)).inserted())
    }

    fn insert(&mut self, stream: Arc<Stream>, confirmed: Position, counted_loss: u64) {
        let entry = Entry { stream, confirmed, sent: None, counted_loss, is_removed: false };
        self.entries.insert(entry.stream.key.clone(), entry);
    }
}
