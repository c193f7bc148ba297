//! Who may read a quota.

use acl::{Capability, Rights, Scope};
use state::State;

/// A team may read the quota that limits it.
pub fn may_read_quota(rights: &Rights, state: &State, quota: &str) -> bool {
    rights.cluster(Scope::Quota, Capability::Read)
        || state.namespaces_of_quota(quota).any(|name| rights.anything_in(Scope::Namespace, name))
}
