//! The containers that the agent watches, by name, for what it does in their cgroups without the engine.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;

use super::handle::Container;

#[derive(Default)]
pub(super) struct Running(Mutex<BTreeMap<String, Weak<Container>>>);

impl Running {
    /// The entry lasts as long as the task's runner holds the container.
    pub(super) fn add(&self, name: String, container: Arc<Container>) -> Arc<Container> {
        let mut all = self.0.lock();
        all.retain(|_, known| known.strong_count() > 0);
        all.insert(name, Arc::downgrade(&container));
        container
    }

    pub(super) fn all(&self) -> Vec<Arc<Container>> {
        self.0.lock().values().filter_map(Weak::upgrade).collect()
    }

    pub(super) fn get(&self, name: &str) -> Option<Arc<Container>> {
        self.0.lock().get(name)?.upgrade()
    }
}
