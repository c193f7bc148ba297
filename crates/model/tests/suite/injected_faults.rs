//! The names of the planted bugs.

use model::injected_faults::{Bug, is_active};

#[test]
fn every_bug_is_found_by_its_name() {
    assert_eq!(Bug::AcknowledgeBeforeSync.to_string(), "acknowledge-before-sync");
    for bug in Bug::ALL.into_iter().chain(Bug::OF_SCHEDULING) {
        assert_eq!(Bug::named(&bug.to_string()), Some(bug));
        assert!(!is_active(bug), "{bug} is active without being planted");
    }
    assert_eq!(Bug::named("none"), None);
}
