//! A table keyed by a string, used for namespaces, node pools, variables and services.

use std::sync::Arc;

use imbl::OrdMap;

/// Rows by name.
#[derive(Debug, Clone)]
pub struct Named<T> {
    rows: OrdMap<String, Arc<T>>,
}

impl<T> Default for Named<T> {
    fn default() -> Self {
        Named { rows: OrdMap::new() }
    }
}

impl<T> Named<T> {
    pub fn get(&self, name: &str) -> Option<&Arc<T>> {
        self.rows.get(name)
    }

    pub(crate) fn put(&mut self, name: &str, row: Arc<T>) {
        self.rows.insert(name.to_owned(), row);
    }

    pub(crate) fn remove(&mut self, name: &str) -> Option<Arc<T>> {
        self.rows.remove(name)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        self.rows.keys()
    }

    /// The names of the rows that only one of the tables has, or that differ. The cost follows their number.
    pub(crate) fn differing<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a String>
    where
        T: PartialEq,
    {
        crate::state::difference::differing(&self.rows, &other.rows)
    }

    /// Rows whose name has this prefix, by name.
    pub fn starting_with<'a>(&'a self, prefix: &str) -> impl Iterator<Item = &'a Arc<T>> + use<'a, T> {
        let prefix = prefix.to_owned();
        let rows = self.rows.range(prefix.clone()..);
        rows.take_while(move |(name, _)| name.starts_with(&prefix)).map(|(_, row)| row)
    }
}
