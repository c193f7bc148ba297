//! The error for a job whose index has changed.

use model::job::IndexConflict;

#[test]
fn an_error_gives_its_conflict_back() {
    let changed = IndexConflict::Changed { wanted: 7, actual: 19 };
    for conflict in [IndexConflict::Exists, IndexConflict::Missing { wanted: 7 }, changed] {
        let error = format!("Unexpected response code: 500 ({conflict})");
        assert_eq!(IndexConflict::within(&error), Some(conflict));
    }
    assert_eq!(IndexConflict::within("Unexpected response code: 500 (no leader)"), None);
}
