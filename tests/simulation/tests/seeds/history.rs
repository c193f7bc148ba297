//! The checker of histories accepts sound ones, and finds each kind of violation.

use simulation::Promise;
use simulation::history::{History, Operation, OperationKind};

fn history(operations: Vec<(u64, u64, OperationKind)>) -> Option<Promise> {
    let mut history = History::default();
    for (called, returned, what) in operations {
        history.push(Operation { client: 0, key: "k".into(), called, returned, what });
    }
    history.check().broken.map(|(promise, _)| promise)
}

fn wrote(value: u64, index: u64, expected: Option<u64>) -> OperationKind {
    OperationKind::Wrote { value, index, expected }
}

fn read(modified: u64, value: u64) -> OperationKind {
    OperationKind::Read { modified, value }
}

#[test]
fn sound_histories_pass() {
    assert_eq!(history(vec![(1, 2, wrote(7, 10, Some(0))), (3, 4, read(10, 7))]), None);
    // Concurrent: the read may come before the write.
    assert_eq!(history(vec![(1, 4, wrote(7, 10, None)), (2, 3, read(0, 0))]), None);
    // A write without an answer that a read shows, and one that never happens.
    let open = OperationKind::MayHaveWritten { value: 8 };
    assert_eq!(history(vec![(1, u64::MAX, open.clone()), (5, 6, read(11, 8))]), None);
    assert_eq!(history(vec![(1, u64::MAX, open), (5, 6, read(0, 0))]), None);
}

#[test]
fn every_rule_detects_its_violation() {
    // A stale read, a lost write, and a value that was never written.
    assert_eq!(history(vec![(1, 2, wrote(7, 10, None)), (3, 4, read(0, 0))]), Some(Promise::Durability));
    assert_eq!(
        history(vec![(1, 2, wrote(7, 10, None)), (3, 4, wrote(8, 12, None)), (5, 6, read(10, 7))]),
        Some(Promise::Durability)
    );
    assert_eq!(history(vec![(1, 2, read(3, 9))]), Some(Promise::Durability));
    // Two successful writes that expect the same index, and an unfounded refusal.
    let both =
        vec![(1, 2, wrote(7, 10, Some(0))), (3, 6, wrote(8, 12, Some(10))), (4, 7, wrote(9, 13, Some(10)))];
    assert_eq!(history(both), Some(Promise::CheckAndSet));
    let refused = OperationKind::Refused { index: 11, expected: 5, actual: Some(5) };
    assert_eq!(history(vec![(1, 2, refused)]), Some(Promise::CheckAndSet));
}
