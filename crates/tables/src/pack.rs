//! Packs: several small rows in one compressed value.
//!
//! sled has a high cost per value and writes its bytes about five times, and a registration changes six small, similar
//! rows. Rows with the same [`RowKey::pack_group`] therefore share a value. A row that does not fit is stored alone and
//! never moves back. The pack counts such rows, so that no row is ever in two places.

use std::collections::BTreeMap;

use lz4_flex::block;
use sled::Db;
use state::RowKey;

use super::changes::Changes;
use super::codec::{self, Pieces};

/// Capacity of a pack in uncompressed bytes.
const ROOM: usize = 32 << 10;
/// The largest stored pack. A leaf of sled holds sixteen values, and a leaf over 128 KiB becomes a separate file.
const PACK_BYTES: usize = 6 << 10;
/// Bytes of the checksum and of the count of rows stored alone.
const HEAD: usize = 8;
/// Lengths of key and value.
const ROW_HEAD: usize = 4;

/// Rows of one group.
#[derive(Debug, Default)]
pub(crate) struct Pack {
    /// Values by key.
    rows: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The number of this group's rows that are stored alone.
    alone: u32,
    bytes: usize,
}

impl Pack {
    /// Reads the group's pack; empty if there is none.
    pub(crate) fn get(database: &Db, group: u64) -> Result<Pack, String> {
        let key = codec::pack_key(group);
        let stored = database.get(key).map_err(|error| error.to_string())?;
        stored.map_or_else(|| Ok(Pack::default()), |bytes| Pack::decode(&key, &bytes))
    }

    /// Reads the rows of the pack with this key.
    pub(crate) fn decode(key: &[u8], stored: &[u8]) -> Result<Pack, String> {
        let damaged = |why: &str| format!("pack {key:?}: {why}");
        let (head, packed) = stored.split_at_checked(HEAD).ok_or_else(|| damaged("cut short"))?;
        if crc32c::crc32c(&stored[4..]).to_le_bytes() != head[..4] {
            return Err(damaged("checksum mismatch"));
        }
        let mut rows = vec![0; ROOM];
        let length =
            block::decompress_into(packed, &mut rows).map_err(|error| damaged(&error.to_string()))?;
        let mut rest = &rows[..length];
        let mut pack =
            Pack { alone: u32::from_le_bytes([head[4], head[5], head[6], head[7]]), ..Pack::default() };
        while let Some((lengths, after)) = rest.split_at_checked(ROW_HEAD) {
            let length = |at: usize| usize::from(u16::from_le_bytes([lengths[at], lengths[at + 1]]));
            let (key, after) =
                after.split_at_checked(length(0)).ok_or_else(|| damaged("a key is cut short"))?;
            let (value, after) =
                after.split_at_checked(length(2)).ok_or_else(|| damaged("a row is cut short"))?;
            pack.put(key.to_vec(), value.to_vec());
            rest = after;
        }
        if rest.is_empty() { Ok(pack) } else { Err(damaged("bytes are left over")) }
    }

    fn encode(&self) -> Vec<u8> {
        let mut rows = Vec::with_capacity(self.bytes);
        for (key, value) in &self.rows {
            for part in [key, value] {
                // `put` accepts only rows that fit, so the length fits 16 bits.
                rows.extend(u16::try_from(part.len()).unwrap_or(u16::MAX).to_le_bytes());
            }
            rows.extend(key);
            rows.extend(value);
        }
        let mut bytes = [[0; 4], self.alone.to_le_bytes()].concat();
        bytes.extend(block::compress(&rows));
        let sum = crc32c::crc32c(&bytes[4..]).to_le_bytes();
        bytes[..4].copy_from_slice(&sum);
        bytes
    }

    pub(crate) fn into_rows(self) -> impl Iterator<Item = (RowKey, Vec<u8>)> {
        self.rows.into_iter().map(|(key, value)| (RowKey::from_bytes(&key), value))
    }

    fn put(&mut self, key: Vec<u8>, value: Vec<u8>) {
        self.bytes += size(&key, &value);
        self.rows.insert(key, value);
    }

    /// Removes a row and returns whether it was there.
    fn take(&mut self, key: &[u8]) -> bool {
        let Some(value) = self.rows.remove(key) else { return false };
        self.bytes -= size(key, &value);
        true
    }

    /// Sets or removes a row. Writes outside the pack go to `changes` and `pieces`.
    pub(crate) fn change(
        &mut self,
        database: &Db,
        changes: &mut Changes,
        pieces: &mut Pieces,
        key: &RowKey,
        value: Option<Vec<u8>>,
    ) -> Result<(), String> {
        let packed = self.take(key.as_bytes());
        let was_alone = !packed
            && self.alone > 0
            && database.contains_key(key.as_bytes()).map_err(|error| error.to_string())?;
        match value {
            Some(value) if !was_alone && self.bytes + size(key.as_bytes(), &value) <= ROOM => {
                self.put(key.as_bytes().to_vec(), value);
            }
            Some(value) => {
                self.alone += u32::from(!was_alone);
                codec::put_counted(changes, pieces, key, Some(&value));
            }
            None if was_alone => {
                self.alone -= 1;
                codec::put_counted(changes, pieces, key, None);
            }
            None => {}
        }
        Ok(())
    }

    /// Puts the pack itself into `changes`; an empty one is removed.
    pub(crate) fn write(mut self, changes: &mut Changes, pieces: &mut Pieces, group: u64) {
        let key = codec::pack_key(group);
        if self.rows.is_empty() && self.alone == 0 {
            changes.remove(key);
            return;
        }
        let mut bytes = self.encode();
        if bytes.len() > PACK_BYTES {
            // The rows hardly compress, so keep only those that fit uncompressed.
            self.shrink(changes, pieces);
            bytes = self.encode();
        }
        changes.insert(key, bytes);
    }

    /// Moves the largest rows out of the pack.
    fn shrink(&mut self, changes: &mut Changes, pieces: &mut Pieces) {
        while self.bytes > PACK_BYTES {
            let largest = self.rows.iter().max_by_key(|(_, value)| value.len());
            let Some((key, value)) = largest.map(|(key, value)| (RowKey::from_bytes(key), value.clone()))
            else {
                return;
            };
            self.take(key.as_bytes());
            self.alone += 1;
            codec::put_counted(changes, pieces, &key, Some(&value));
        }
    }
}

fn size(key: &[u8], value: &[u8]) -> usize {
    ROW_HEAD + key.len() + value.len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::changes::Sum;

    fn key(number: u8) -> RowKey {
        RowKey::from_bytes(&[4, 0, 0, 0, 0, 0, 0, 0, 1, number])
    }

    fn change(database: &Db, pieces: &mut Pieces, number: u8, value: Option<Vec<u8>>) {
        let group = key(number).pack_group().unwrap();
        let mut changes = Changes::default();
        let mut pack = Pack::get(database, group).unwrap();
        pack.change(database, &mut changes, pieces, &key(number), value).unwrap();
        pack.write(&mut changes, pieces, group);
        changes.apply(database, &mut Sum::default()).unwrap();
    }

    /// The lengths of the rows in the pack, and of those stored alone.
    fn places(database: &Db) -> (Vec<usize>, Vec<usize>) {
        let group = key(0).pack_group().unwrap();
        let packed = Pack::get(database, group).unwrap().into_rows().map(|(_, value)| value.len());
        let alone = database.iter().map(Result::unwrap).filter(|(key, _)| codec::is_row(key));
        let values = alone
            .map(|(key, stored)| codec::get(database, &RowKey::from_bytes(&key), &stored).unwrap().0.len());
        (packed.collect(), values.collect())
    }

    #[test]
    fn a_row_is_in_one_place_however_it_grows() {
        let dir = tempfile::tempdir().unwrap();
        let database = sled::Config::new().path(dir.path()).open().unwrap();
        let mut pieces = Pieces::new();
        let mut change = |number, bytes: usize| {
            let value = (bytes > 0).then(|| vec![number; bytes]);
            change(&database, &mut pieces, number, value);
            (places(&database), pieces.values().copied().collect::<Vec<_>>())
        };
        change(1, 16_000);
        change(2, 12_000);
        assert_eq!(change(3, 12_000).0, (vec![16_000, 12_000], vec![12_000]), "no room for the third");
        let grown = change(1, 50_000);
        assert_eq!(grown, ((vec![12_000], vec![50_000, 12_000]), vec![5]), "too large for any pack");
        change(1, 10);
        assert_eq!(change(3, 20).0, (vec![12_000], vec![10, 20]), "a row never moves back into its pack");
        change(4, 0);
        for number in 1..=3 {
            change(number, 0);
        }
        assert!(database.len() == 1 && pieces.is_empty(), "only the sum is left of a group that is gone");
    }

    #[test]
    fn what_cannot_be_compressed_makes_no_large_value() {
        let dir = tempfile::tempdir().unwrap();
        let database = sled::Config::new().path(dir.path()).open().unwrap();
        let mut pieces = Pieces::new();
        for number in 0..10 {
            let noise = (0..60u8).flat_map(|at| model::codec::digest(&[number, at]));
            change(&database, &mut pieces, number, Some(noise.collect()));
        }
        let (packed, alone) = places(&database);
        assert!(packed.len() == 3 && alone.len() == 7, "{packed:?}, {alone:?}");
        let pack = database.get(codec::pack_key(key(0).pack_group().unwrap())).unwrap().unwrap();
        assert!(pack.len() <= PACK_BYTES, "{}", pack.len());
        (0..10).for_each(|number| change(&database, &mut pieces, number, None));
        assert_eq!(places(&database), (vec![], vec![]));
    }

    #[test]
    fn every_bit_of_a_pack_is_checked() {
        let mut pack = Pack::default();
        pack.put(key(1).as_bytes().to_vec(), vec![7; 100]);
        let stored = pack.encode();
        assert_eq!(Pack::decode(&[], &stored).unwrap().rows, pack.rows);
        for at in 0..stored.len() {
            let mut damaged = stored.clone();
            damaged[at] ^= 1;
            assert!(Pack::decode(&[], &damaged).is_err(), "byte {at}");
        }
    }
}
