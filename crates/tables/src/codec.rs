//! The encoding of a value in sled: with its own checksum, and in chunks if it is large.
//!
//! sled moves large values to a blob directory that leaks space, so values are cut at 6 KiB.

use std::borrow::Cow;
use std::collections::BTreeMap;

use sled::Tree;

use super::changes::Changes;

/// The largest value that is stored whole. A leaf of sled holds sixteen, and one over 128 KiB becomes a blob.
const PIECE: usize = 6 << 10;
/// Prefix of the pieces of large values; no table has this tag.
const CHUNK: u8 = 0xFE;
/// Prefix of packs; no table has this tag.
const PACK: u8 = 0xFC;
/// Prefix of the packs of the former layouts.
const FORMER_PACK: u8 = 0xFD;
/// Key of [`crate::Position`]; no table has this tag.
pub(crate) const APPLIED: [u8; 2] = [0xFF, b'a'];
/// Key of the [`Sum`](super::changes::Sum) of all other values.
pub(crate) const SUM: [u8; 2] = [0xFF, b's'];
/// Key of the layout's number.
pub(crate) const LAYOUT: [u8; 2] = [0xFF, b'l'];
/// The layout that this version writes.
pub(crate) const CURRENT: [u8; 1] = [7];
/// The layouts that change each row in its place. They are read, and then written again.
pub(crate) const FORMER: [&[u8]; 2] = [&[5], &[6]];

/// The number of chunks of each chunked value, by key.
pub(crate) type Pieces = BTreeMap<Vec<u8>, u16>;

const WHOLE: u8 = 0;
const CHUNKED: u8 = 1;

/// What a key of the tree names.
pub(crate) enum Stored {
    /// With its number.
    Pack(u64),
    FormerPack,
    /// A row that a former layout has stored alone.
    FormerRow,
    Other,
}

impl Stored {
    pub(crate) fn at(key: &[u8]) -> Stored {
        match key {
            [PACK, number @ ..] => {
                number.try_into().map_or(Stored::Other, |number| Stored::Pack(!u64::from_be_bytes(number)))
            }
            [FORMER_PACK, ..] => Stored::FormerPack,
            [..PACK, ..] => Stored::FormerRow,
            _ => Stored::Other,
        }
    }
}

/// Newer packs sort first, so that a scan meets a row's newest change first.
pub(crate) fn pack_key(number: u64) -> [u8; 9] {
    let mut key = [PACK; 9];
    key[1..].copy_from_slice(&(!number).to_be_bytes());
    key
}

/// Adds a value under a key that has none.
pub(crate) fn put(changes: &mut Changes, pieces: &mut Pieces, key: &[u8], value: &[u8]) {
    let mut head = vec![WHOLE];
    head.extend_from_slice(&crc32c::crc32c(value).to_le_bytes());
    if value.len() <= PIECE {
        head.extend_from_slice(value);
    } else {
        head[0] = CHUNKED;
        let mut count = 0;
        for piece in value.chunks(PIECE) {
            changes.insert(chunk_key(key, count), piece);
            count += 1;
        }
        head.extend_from_slice(&count.to_le_bytes());
        pieces.insert(key.to_vec(), count);
    }
    changes.insert(key, head);
}

pub(crate) fn remove(changes: &mut Changes, pieces: &mut Pieces, key: &[u8]) {
    changes.remove(key);
    for piece in 0..pieces.remove(key).unwrap_or(0) {
        changes.remove(chunk_key(key, piece));
    }
}

/// Returns a value and its number of chunks.
pub(crate) fn get<'a>(tree: &Tree, key: &[u8], stored: &'a [u8]) -> Result<(Cow<'a, [u8]>, u16), String> {
    let damaged = |why: &str| format!("value {key:?}: {why}");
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

fn chunk_key(key: &[u8], piece: u16) -> Vec<u8> {
    let mut chunk = vec![CHUNK];
    // The length makes keys of different rows differ even when one is the other's beginning.
    chunk.extend_from_slice(&u32::try_from(key.len()).unwrap_or(u32::MAX).to_be_bytes());
    chunk.extend_from_slice(key);
    chunk.extend_from_slice(&piece.to_be_bytes());
    chunk
}
