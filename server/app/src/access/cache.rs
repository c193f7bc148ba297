//! Remembers callers and compiled policies. Each entry carries the indexes that it was made from, so none goes stale.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::Arc;

use acl::Rights;
use model::acl::Policy;
use parking_lot::RwLock;
use state::State;

use crate::requests::caller::Caller;

/// A map that has reached this many entries starts again.
const ENTRIES_MAX: usize = 200_000;

#[derive(Default)]
pub(crate) struct Cache {
    /// Holds only secrets that were accepted, and saves their hash or signature check.
    by_secret: RwLock<HashMap<Box<str>, Caller>>,
    /// By the names of the policies, with the index of the last change to any of them.
    by_policies: RwLock<HashMap<Vec<String>, (u64, Rights)>>,
}

impl Cache {
    pub(super) fn caller(&self, secret: &str) -> Option<Caller> {
        self.by_secret.read().get(secret).cloned()
    }

    pub(super) fn keep_caller(&self, secret: &str, caller: &Caller) {
        keep(&self.by_secret, secret.into(), caller.clone());
    }

    /// Compiles a set of policies once for all tokens that have it.
    pub(super) fn rights(&self, state: &State, policies: &[&Arc<Policy>]) -> Rights {
        let names: Vec<_> = policies.iter().map(|policy| policy.name.clone()).collect();
        let index =
            policies.iter().map(|policy| policy.written.modify_index).fold(state.restored_index(), u64::max);
        let known = self.by_policies.read().get(&names).cloned();
        if let Some((_, rights)) = known.filter(|(compiled_at, _)| *compiled_at == index) {
            return rights;
        }
        let parsed: Result<Vec<_>, _> =
            policies.iter().map(|policy| acl::Policy::parse(&policy.rules)).collect();
        // A policy that a newer version wrote may deny something, so the others must not count without it.
        let rights = Rights::of(&parsed.unwrap_or_else(|error| {
            tracing::error!(
                ?names,
                reason = error.detail,
                "cannot read a stored policy; its holders have no permissions"
            );
            Vec::new()
        }));
        keep(&self.by_policies, names, (index, rights.clone()));
        rights
    }
}

fn keep<K: Eq + Hash, V>(map: &RwLock<HashMap<K, V>>, key: K, value: V) {
    let mut map = map.write();
    if map.len() >= ENTRIES_MAX {
        map.clear();
    }
    map.insert(key, value);
}
