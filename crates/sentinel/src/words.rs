//! A guess at what policies will read, from the names, fields and strings in their text.

const BITS: usize = 2048;

/// A set that has all words that were added, and a few others. It has one bit for each hash, so that a request joins the
/// sets of all its policies without allocating.
#[derive(Debug, Clone, Default)]
pub(crate) struct Words([u64; BITS / 64]);

impl Words {
    pub(crate) fn add(&mut self, word: &[u8]) {
        let bit = bit(word);
        self.0[bit / 64] |= 1 << (bit % 64);
    }

    pub(crate) fn add_all(&mut self, other: &Words) {
        self.0.iter_mut().zip(&other.0).for_each(|(own, other)| *own |= other);
    }

    pub(crate) fn may_have(&self, word: &str) -> bool {
        let bit = bit(word.as_bytes());
        self.0[bit / 64] & (1 << (bit % 64)) != 0
    }
}

/// Case and underscores do not count, so the field `ParentID` is found without first spelling it `parent_id`.
fn bit(word: &[u8]) -> usize {
    let letters = word.iter().filter(|byte| **byte != b'_').map(|byte| usize::from(byte | 0x20));
    letters.fold(0, |hash: usize, letter| hash.wrapping_mul(33).wrapping_add(letter)) % BITS
}
