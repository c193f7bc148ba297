//! The encoding of a row in sled: with its own checksum, and in chunks if it is large.
//!
//! sled moves large values to a blob directory that leaks space, so values are cut at 12 KiB.

use std::borrow::Cow;
use std::collections::BTreeMap;

use sled::Tree;
use state::RowKey;

use super::changes::Changes;

/// The largest value that is stored whole.
const PIECE: usize = 12 << 10;
/// Prefix of the pieces of large values; no table has this tag.
const CHUNK: u8 = 0xFE;
/// Prefix of packs; no table has this tag.
const PACK: u8 = 0xFD;
/// Key of [`crate::Position`]; no table has this tag.
pub(crate) const APPLIED: [u8; 2] = [0xFF, b'a'];
/// Key of the [`Sum`](super::changes::Sum) of all other values.
pub(crate) const SUM: [u8; 2] = [0xFF, b's'];
/// Key of the layout's number.
pub(crate) const LAYOUT: [u8; 2] = [0xFF, b'l'];
/// The layout that this version writes.
pub(crate) const CURRENT: [u8; 1] = [6];
/// The layout that stores each allocation alone. It is read like the current one, and then written again.
pub(crate) const UNPACKED_ALLOCS: [u8; 1] = [5];

/// The number of chunks of each chunked row, by key.
pub(crate) type Pieces = BTreeMap<Vec<u8>, u16>;

const WHOLE: u8 = 0;
const CHUNKED: u8 = 1;

/// Whether a key read from the tree names a row.
pub(crate) fn is_row(key: &[u8]) -> bool {
    key.first().is_some_and(|tag| *tag < PACK)
}

/// Whether a key read from the tree names a pack.
pub(crate) fn is_pack(key: &[u8]) -> bool {
    key.first() == Some(&PACK)
}

pub(crate) fn pack_key(group: u64) -> [u8; 9] {
    let mut key = [PACK; 9];
    key[1..].copy_from_slice(&group.to_be_bytes());
    key
}

/// Calls [`put`] and updates the row's count in `pieces`.
pub(crate) fn put_counted(changes: &mut Changes, pieces: &mut Pieces, key: &RowKey, value: Option<&[u8]>) {
    let before = pieces.remove(key.as_bytes()).unwrap_or(0);
    let now = put(changes, key, value, before);
    if now > 0 {
        pieces.insert(key.as_bytes().to_vec(), now);
    }
}

/// Adds a row that had `before` chunks to `changes`. Returns its new number of chunks.
fn put(changes: &mut Changes, key: &RowKey, value: Option<&[u8]>, before: u16) -> u16 {
    let mut pieces = 0;
    match value {
        None => changes.remove(key.as_bytes()),
        Some(value) => {
            let mut head = vec![WHOLE];
            head.extend_from_slice(&crc32c::crc32c(value).to_le_bytes());
            if value.len() <= PIECE {
                head.extend_from_slice(value);
            } else {
                head[0] = CHUNKED;
                for piece in value.chunks(PIECE) {
                    changes.insert(chunk_key(key, pieces), piece);
                    pieces += 1;
                }
                head.extend_from_slice(&pieces.to_le_bytes());
            }
            changes.insert(key.as_bytes(), head);
        }
    }
    for piece in pieces..before {
        changes.remove(chunk_key(key, piece));
    }
    pieces
}

/// Returns a row's value and its number of chunks.
pub(crate) fn get<'a>(tree: &Tree, key: &RowKey, stored: &'a [u8]) -> Result<(Cow<'a, [u8]>, u16), String> {
    let damaged = |why: &str| format!("row {:?}: {why}", key.as_bytes());
    let (Some(form), Some(sum)) = (stored.first(), stored.get(1..5)) else {
        return Err(damaged("cut short"));
    };
    let (value, pieces) = match *form {
        WHOLE => (Cow::Borrowed(&stored[5..]), 0),
        CHUNKED => {
            let pieces = stored.get(5..7).ok_or_else(|| damaged("cut short"))?;
            let pieces = u16::from_le_bytes([pieces[0], pieces[1]]);
            let mut value = Vec::new();
            for piece in 0..pieces {
                let bytes = tree.get(chunk_key(key, piece)).map_err(|error| error.to_string())?;
                value.extend_from_slice(&bytes.ok_or_else(|| damaged("a piece is missing"))?);
            }
            (Cow::Owned(value), pieces)
        }
        _ => return Err(damaged("unknown form")),
    };
    if crc32c::crc32c(&value).to_le_bytes() != sum {
        return Err(damaged("checksum mismatch"));
    }
    Ok((value, pieces))
}

fn chunk_key(key: &RowKey, piece: u16) -> Vec<u8> {
    let mut chunk = vec![CHUNK];
    // The length makes keys of different rows differ even when one is the other's beginning.
    chunk.extend_from_slice(&u32::try_from(key.as_bytes().len()).unwrap_or(u32::MAX).to_be_bytes());
    chunk.extend_from_slice(key.as_bytes());
    chunk.extend_from_slice(&piece.to_be_bytes());
    chunk
}
