//! The changes of one batch, and a checksum over all keys and values that every batch updates.
//!
//! sled treats damage as the end of its log, and may then return valid rows from different times. Only a checksum over
//! all rows detects that.

use std::collections::BTreeMap;

use sled::{Batch, Db};

use super::codec::SUM;
use super::pack::Packs;

/// What the writer keeps in memory about the stored values.
#[derive(Debug, Default)]
pub(crate) struct Contents {
    pub(crate) packs: Packs,
    pub(crate) sum: Sum,
}

/// An order-independent checksum of keys and values.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Sum(u64);

impl Sum {
    pub(crate) fn add(&mut self, key: &[u8], value: &[u8]) {
        self.0 = self.0.wrapping_add(of(key, value));
    }

    fn take(&mut self, key: &[u8], value: &[u8]) {
        self.0 = self.0.wrapping_sub(of(key, value));
    }

    pub(crate) fn to_bytes(self) -> [u8; 8] {
        self.0.to_le_bytes()
    }
}

/// One value's part. The factor is odd and has no pattern: values that are exchanged, or change by the same bits, do not
/// cancel each other out.
fn of(key: &[u8], value: &[u8]) -> u64 {
    const FACTOR: u64 = 0x9E37_79B9_7F4A_7C15;
    let (key, value) = (u64::from(crc32c::crc32c(key)), u64::from(crc32c::crc32c(value)));
    let mixed = (key << 32 | value).wrapping_mul(FACTOR);
    (mixed ^ mixed >> 32).wrapping_mul(FACTOR)
}

/// New values by key; `None` deletes. The last change of a key wins.
#[derive(Debug, Default)]
pub(crate) struct Changes {
    values: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// About how many bytes of memory it takes to apply them.
    pub(crate) memory: usize,
}

impl Changes {
    pub(crate) fn insert(&mut self, key: impl Into<Vec<u8>>, value: impl Into<Vec<u8>>) {
        self.set(key.into(), Some(value.into()));
    }

    pub(crate) fn remove(&mut self, key: impl Into<Vec<u8>>) {
        self.set(key.into(), None);
    }

    fn set(&mut self, key: Vec<u8>, value: Option<Vec<u8>>) {
        // sled copies each value, and a leaf's list for each key. It frees none of that before the batch ends.
        self.memory += (4 << 10) + 2 * value.as_ref().map_or(0, Vec::len);
        self.values.insert(key, value);
    }

    /// Applies the changes atomically and updates `sum`. After an error `sum` is invalid.
    pub(crate) fn apply(self, database: &Db, sum: &mut Sum) -> Result<(), String> {
        let fail = |error: sled::Error| error.to_string();
        let mut batch = Batch::default();
        for (key, value) in self.values {
            if let Some(before) = database.get(&key).map_err(fail)? {
                sum.take(&key, &before);
            }
            match value {
                Some(value) => {
                    sum.add(&key, &value);
                    batch.insert(key, value);
                }
                None => batch.remove(key),
            }
        }
        batch.insert(&SUM, &sum.to_bytes());
        database.apply_batch(batch).map_err(fail)
    }
}
