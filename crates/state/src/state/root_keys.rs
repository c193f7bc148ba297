//! Which root keys are believed, and which must stay in the keyring.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Allocation, RootKey};
use sorting::Inserted;

use crate::State;
use crate::rules::Rule;

impl State {
    /// The keys whose signatures count.
    pub fn trusted_root_keys(&self) -> impl Iterator<Item = &Arc<RootKey>> {
        self.root_keys().filter(|key| !key.only_decrypts)
    }

    /// The ids of the keys that are active or prepublished, that have encrypted something stored, or that may have
    /// signed an identity which a task holds at `now_ns`. It walks all variables and allocations.
    pub fn needed_root_keys(&self, now_ns: i64) -> BTreeSet<String> {
        let spares_identities = self.has_rule(Rule::RootKeysRotate);
        let needed = self.root_keys().filter(|key| {
            key.active
                || key.is_prepublished()
                || (spares_identities && self.allocs().any(|alloc| may_hold_identity(alloc, key, now_ns)))
        });
        needed.map(|key| &key.id).chain(self.root_keys_in_use()).cloned().inserted()
    }
}

/// Identities are signed at each start of a task, so any key that was active in the allocation's life counts.
fn may_hold_identity(alloc: &Allocation, retired: &RootKey, now_ns: i64) -> bool {
    // Indexes do not depend on the leaders' clocks, and times outlast a restore.
    let is_older =
        alloc.create_index <= retired.modify_index || alloc.create_time_ns <= retired.retire_time_ns;
    let is_valid = |ttl_ns: i64| ttl_ns <= 0 || retired.retire_time_ns.saturating_add(ttl_ns) >= now_ns;
    let tasks = alloc.group().into_iter().flat_map(|group| &group.tasks);
    let mut identities = tasks.flat_map(|task| task.identity.iter().chain(task.identities.iter()));
    is_older
        && !alloc.client_status.terminal()
        && identities.any(|identity| (identity.env || identity.file) && is_valid(identity.ttl.0))
}
