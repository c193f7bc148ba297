//! Finds the followers that answer after the quorum.
//!
//! A write waits only for a majority, so later followers get several entries at a time. The roles are not fixed: if a
//! fast follower slows down, the next one completes the quorum and gets each entry at once.

use std::collections::BTreeMap;

use parking_lot::Mutex;

/// The newest entry that each follower has confirmed.
#[derive(Default)]
pub(crate) struct QuorumProgress(Mutex<BTreeMap<u64, u64>>);

impl QuorumProgress {
    /// Records that `follower` has the entries up to `index`. Returns whether a quorum had them already.
    pub(crate) fn arrived_after_quorum(&self, follower: u64, index: u64) -> bool {
        let mut reached = self.0.lock();
        reached.insert(follower, index);
        let others = reached.iter().filter(|(id, theirs)| **id != follower && **theirs >= index).count();
        // The leader has them too, and is not in `reached`.
        others >= reached.len().div_ceil(2)
    }

    pub(crate) fn forget(&self, follower: u64) {
        self.0.lock().remove(&follower);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_follower_that_completes_a_quorum_is_not_delayed() {
        let three = QuorumProgress::default();
        assert!(!three.arrived_after_quorum(2, 5), "no other follower has it");
        assert!(three.arrived_after_quorum(3, 5));
        assert!(!three.arrived_after_quorum(3, 6), "the other one is late this time");
        assert!(three.arrived_after_quorum(2, 6));

        let five = QuorumProgress::default();
        let had = [2, 3, 4, 5].map(|follower| five.arrived_after_quorum(follower, 1));
        assert_eq!(had[2..], [true, true]);
        let had = [2, 3, 4, 5].map(|follower| five.arrived_after_quorum(follower, 2));
        assert_eq!(had, [false, false, true, true]);
        five.forget(4);
        five.forget(5);
        assert_eq!(
            [2, 3].map(|follower| five.arrived_after_quorum(follower, 3)),
            [false, true],
            "three again"
        );
    }
}
