//! Lists a namespace's short names once for all sessions, since each node with one of its tasks follows them.

use std::collections::HashMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;
use std::time::Duration;

use catalog::ShortNames;
use parking_lot::Mutex;
use state::{State, Table};
use tokio::time::Instant;

/// A list is not made again for this long, for each full thousand of the namespace's instances.
const REST: Duration = Duration::from_millis(20);

#[derive(Default)]
pub struct Listings(Mutex<HashMap<String, Arc<Listing>>>);

pub struct Listing {
    pub names: ShortNames,
    pub digest: u64,
    index: u64,
    rests_until: Instant,
}

impl Listing {
    pub fn is_behind(&self, state: &State) -> bool {
        self.index < state.last_index(&[Table::Services, Table::Nodes]).max(state.restored_index())
    }
}

impl Listings {
    /// The list of a large namespace may be [behind](Listing::is_behind). The caller then has to ask again.
    pub fn of(&self, state: &State, namespace: &str) -> Arc<Listing> {
        let mut all = self.0.lock();
        let last = all.get(namespace);
        if let Some(last) = last.filter(|last| !last.is_behind(state) || Instant::now() < last.rests_until) {
            return Arc::clone(last);
        }
        let names = ShortNames::of(state, namespace);
        if names.is_cut && !last.is_some_and(|last| last.names.is_cut) {
            tracing::warn!(namespace, "the namespace has too many services for all to get a short name");
        }
        if last.is_none() {
            all.retain(|name, _| state.namespace(name).is_some());
        }
        let thousands = state.services_of_namespace(namespace).count() / 1_000;
        let listing = Arc::new(Listing {
            digest: BuildHasherDefault::<DefaultHasher>::new().hash_one(&names),
            names,
            index: state.index(),
            rests_until: Instant::now() + REST * thousands as u32,
        });
        all.insert(namespace.to_owned(), Arc::clone(&listing));
        listing
    }
}
