//! Plans the writes that make this region's shared objects like those of the authoritative region.

use std::collections::BTreeMap;

use model::acl::Object;
use sorting::Inserted;
use state::State;
use state::shared::{Shared, SharedKey, SharedKind};

/// A shared object as it travels between regions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Original {
    pub object: Shared,
    /// Its secret in the clear; empty if it has none, or if its root key is lost.
    pub secret: String,
}

/// What the authoritative region has said about some keys. `None` stands for an object that it does not have.
pub type Told = BTreeMap<SharedKey, Option<Original>>;

/// One write: the key, and the object to store under it or `None` to delete it.
pub type Write = (SharedKey, Option<Original>);

/// The writes for what `told` says, in stages. The writes of one stage do not depend on each other. `open` gives the
/// secret of an object of this region.
pub fn plan(state: &State, told: &Told, open: impl Fn(&SharedKey, Shared) -> String) -> Vec<Vec<Write>> {
    let mut stages: BTreeMap<(Phase, i8), Vec<Write>> = BTreeMap::new();
    let mut write = |phase, key: &SharedKey, original: Option<&Original>| {
        let order = if original.is_some() { key.0 as i8 } else { -(key.0 as i8) };
        stages.entry((phase, order)).or_default().push((key.clone(), original.cloned()));
    };
    let claims: BTreeMap<_, _> =
        told.iter().filter_map(|(key, original)| Some((claim(&original.as_ref()?.object)?, key))).inserted();
    let is_claimed = |key, object: &Shared| {
        claim(object).and_then(|claimed| claims.get(&claimed)).is_some_and(|by| *by != key)
    };
    for (key, original) in told {
        match (state.shared(key), original) {
            (None, None) => {}
            // A role's name and a token's secret must be free before another object takes them.
            (Some(Shared::Acl(_)), None) => write(Phase::MakeRoom, key, None),
            (Some(_), None) => write(Phase::Delete, key, None),
            (Some(own), Some(original)) if is_copy(key, &own, original, &open) => {}
            (own, Some(original)) => {
                if own.is_some_and(|own| is_claimed(key, &own)) {
                    write(Phase::MakeRoom, key, None);
                }
                write(Phase::Put, key, Some(original));
            }
        }
    }
    stages.into_values().collect()
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    MakeRoom,
    Put,
    /// After the writes, because a namespace may have to let go of a quota first.
    Delete,
}

/// The objects that an operator has made here, and that `told` would delete or replace.
pub fn losses(state: &State, told: &Told) -> Vec<SharedKey> {
    let is_lost = |key: &SharedKey, original: Option<&Original>| match (state.shared(key), original) {
        (None, _) => false,
        (Some(own), _) if own.is_untouched() => false,
        (Some(_), None) => true,
        (Some(own), Some(original)) => !own.is_like(&original.object),
    };
    told.iter()
        .filter(|(key, original)| is_lost(key, original.as_ref()))
        .map(|(key, _)| key.clone())
        .collect()
}

fn is_copy(
    key: &SharedKey,
    own: &Shared,
    original: &Original,
    open: impl Fn(&SharedKey, Shared) -> String,
) -> bool {
    // A token's hash stands for its secret.
    let same_secret = || key.0 != SharedKind::AuthMethod || open(key, own.clone()) == original.secret;
    own.is_like(&original.object) && (original.secret.is_empty() || same_secret())
}

/// What the object holds that no other of its kind may: a role's name, or the place of the default auth method.
fn claim(object: &Shared) -> Option<(SharedKind, String)> {
    match object {
        Shared::Acl(Object::Role(role)) => Some((SharedKind::Role, role.name.clone())),
        Shared::Acl(Object::AuthMethod(method)) if method.default => {
            Some((SharedKind::AuthMethod, String::new()))
        }
        _ => None,
    }
}
