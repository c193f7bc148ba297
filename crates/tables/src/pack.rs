//! Packs: many changes of rows in one compressed value, because sled has a high cost per value.
//!
//! A pack is never changed. Each batch appends new ones, and of all changes of a row the newest counts. Rewriting a row in
//! its place would cost a whole pack, and the allocations of a drained node lie in as many packs as there are of them.

use std::collections::HashMap;
use std::hash::BuildHasher;
use std::ops::Range;

use lz4_flex::block;

use super::changes::Changes;
use super::codec::{self, Pieces};

/// A pack is closed when it has this many uncompressed bytes.
const FULL_BYTES: usize = 32 << 10;
/// In the place of a value's length, for a row that was removed.
const REMOVED: u32 = u32::MAX;
/// The lengths of key and value.
const CHANGE_HEAD_BYTES: usize = 8;
/// Fewer outdated bytes are not worth a compaction.
const OUTDATED_BYTES_MIN: usize = 1 << 20;

/// What is known of the stored packs, and the one that is being filled. All sizes are uncompressed.
#[derive(Debug, Default)]
pub(crate) struct Packs {
    /// Of the stored packs, from the oldest.
    pub(crate) numbers: Range<u64>,
    /// Those that are cut into pieces.
    pub(crate) pieces: Pieces,
    open: Vec<u8>,
    /// The size of each row, by a hash of its key. A collision only makes a compaction a little earlier.
    row_bytes: HashMap<u64, usize>,
    current_bytes: usize,
    /// Of removals, and of the changes that a newer one replaces.
    pub(crate) outdated_bytes: usize,
}

/// A row's key, with its new value or `None` for its removal.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RowChange<'a> {
    pub(crate) key: &'a [u8],
    pub(crate) value: Option<&'a [u8]>,
}

impl RowChange<'_> {
    pub(crate) fn bytes(self) -> usize {
        CHANGE_HEAD_BYTES + self.key.len() + self.value.map_or(0, <[u8]>::len)
    }
}

impl Packs {
    /// Adds a change to the open pack, which must have none of that row yet.
    pub(crate) fn push(&mut self, change: RowChange<'_>) {
        let length = |part: &[u8]| u32::try_from(part.len()).expect("a row is far smaller than 4 GiB");
        self.open.extend_from_slice(&length(change.key).to_le_bytes());
        self.open.extend_from_slice(&change.value.map_or(REMOVED, length).to_le_bytes());
        self.open.extend_from_slice(change.key);
        self.open.extend_from_slice(change.value.unwrap_or_default());
        self.count_newest(change);
    }

    pub(crate) fn is_full(&self) -> bool {
        self.open.len() >= FULL_BYTES
    }

    /// Puts the open pack into `changes`, unless it is empty.
    pub(crate) fn close(&mut self, changes: &mut Changes) {
        if self.open.is_empty() {
            return;
        }
        let compressed = block::compress_prepend_size(&self.open);
        codec::put(changes, &mut self.pieces, &codec::pack_key(self.numbers.end), &compressed);
        self.numbers.end += 1;
        self.open.clear();
        self.open.shrink_to(2 * FULL_BYTES);
    }

    /// No other pack may go, because it could hold the removal of a row that an older one has.
    pub(crate) fn remove_oldest(&mut self, changes: &mut Changes) {
        if let Some(number) = self.numbers.next() {
            codec::remove(changes, &mut self.pieces, &codec::pack_key(number));
        }
    }

    /// True if more than half is outdated. A compaction then writes less than the batches since the last one have outdated.
    pub(crate) fn needs_compaction(&self) -> bool {
        self.outdated_bytes > self.current_bytes.max(OUTDATED_BYTES_MIN)
    }

    /// Counts the newest change of a row.
    pub(crate) fn count_newest(&mut self, change: RowChange<'_>) {
        let hash = self.row_bytes.hasher().hash_one(change.key);
        let replaced = if change.value.is_some() {
            self.current_bytes += change.bytes();
            self.row_bytes.insert(hash, change.bytes())
        } else {
            self.outdated_bytes += change.bytes();
            self.row_bytes.remove(&hash)
        };
        self.current_bytes -= replaced.unwrap_or(0);
        self.outdated_bytes += replaced.unwrap_or(0);
    }
}

/// Visits each change in a stored pack. `None` if it is malformed.
pub(crate) fn read(compressed: &[u8], mut visit: impl FnMut(RowChange<'_>)) -> Option<()> {
    let bytes = block::decompress_size_prepended(compressed).ok()?;
    let mut rest = bytes.as_slice();
    while !rest.is_empty() {
        let mut next_length = || Some(u32::from_le_bytes(rest.split_off(..4)?.try_into().ok()?));
        let key_length = next_length()?;
        let value_length = next_length()?;
        let key = rest.split_off(..key_length as usize)?;
        let value =
            if value_length == REMOVED { None } else { Some(rest.split_off(..value_length as usize)?) };
        visit(RowChange { key, value });
    }
    Some(())
}

/// Like [`read`], for a pack of the layouts 5 and 6. Those have each row in one place only.
pub(crate) fn read_former(stored: &[u8], mut visit: impl FnMut(RowChange<'_>)) -> Option<()> {
    const BYTES_MAX: usize = 32 << 10;
    let (sum, checked) = stored.split_first_chunk()?;
    if crc32c::crc32c(checked).to_le_bytes() != *sum {
        return None;
    }
    let (_rows_outside, compressed) = checked.split_first_chunk::<4>()?;
    let bytes = block::decompress(compressed, BYTES_MAX).ok()?;
    let mut rest = bytes.as_slice();
    while !rest.is_empty() {
        let mut next_length = || Some(u16::from_le_bytes(rest.split_off(..2)?.try_into().ok()?));
        let key_length = usize::from(next_length()?);
        let value_length = usize::from(next_length()?);
        visit(RowChange { key: rest.split_off(..key_length)?, value: Some(rest.split_off(..value_length)?) });
    }
    Some(())
}
