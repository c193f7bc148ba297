//! The rollback in the description of a deployment.

use model::deployment::Rollback;

#[test]
fn a_description_gives_its_rollback_back() {
    let reason = "Failed due to unhealthy allocations";
    for rollback in [
        Rollback::To(12),
        Rollback::NoStableVersion,
        Rollback::SameSpecification(0),
        Rollback::SameRevision(1),
        Rollback::Forbidden(3),
    ] {
        assert_eq!(Rollback::of_description(&rollback.describe(reason)), Some(rollback));
    }
    assert_eq!(Rollback::To(1).describe(reason), format!("{reason} - rolling back to job version 1"));
    assert_eq!(Rollback::of_description(reason), None);
}
