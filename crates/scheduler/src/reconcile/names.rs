//! Allocates the indexes in allocation names such as `job.group[0]`, reusing free ones.

use std::collections::BTreeSet;

#[derive(Debug, Clone, Default)]
pub struct Names {
    used: BTreeSet<u64>,
    /// All indexes below this are in use.
    lowest: u64,
}

impl Names {
    /// Marks an index as used.
    pub fn take(&mut self, index: u64) {
        self.used.insert(index);
    }

    /// Takes this index if it is free, or else another.
    pub fn claim(&mut self, index: u64) -> u64 {
        if self.used.insert(index) { index } else { self.lowest_free() }
    }

    /// Takes the lowest free index.
    pub fn lowest_free(&mut self) -> u64 {
        while self.used.contains(&self.lowest) {
            self.lowest += 1;
        }
        self.used.insert(self.lowest);
        self.lowest
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gaps_are_filled_first() {
        let mut names = Names::default();
        names.take(0);
        names.take(2);
        assert_eq!([names.lowest_free(), names.lowest_free(), names.lowest_free()], [1, 3, 4]);
        assert_eq!([names.claim(9), names.claim(9)], [9, 5]);
    }
}
