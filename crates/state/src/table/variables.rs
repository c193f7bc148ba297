//! Variables, by namespace and path, and which of them are locked.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use model::Variable;

use super::named::Named;

#[derive(Debug, Clone, Default)]
pub(crate) struct Variables {
    rows: Named<Variable>,
    locked: OrdSet<String>,
    /// Bytes of ciphertext by namespace.
    bytes: OrdMap<String, u64>,
}

/// The key of a variable. A namespace cannot contain NUL.
pub(crate) fn name(namespace: &str, path: &str) -> String {
    format!("{namespace}\0{path}")
}

impl Variables {
    pub(crate) fn named(&self, name: &str) -> Option<&Arc<Variable>> {
        self.rows.get(name)
    }

    pub(crate) fn get(&self, namespace: &str, path: &str) -> Option<&Arc<Variable>> {
        self.rows.get(&name(namespace, path))
    }

    pub(crate) fn put(&mut self, variable: Arc<Variable>) {
        let name = name(&variable.namespace, &variable.path);
        match variable.lock {
            Some(_) => self.locked.insert(name.clone()),
            None => self.locked.remove(&name),
        };
        self.resize(&variable.namespace, &name, variable.data.len());
        self.rows.put(&name, variable);
    }

    pub(crate) fn remove(&mut self, namespace: &str, path: &str) {
        let name = name(namespace, path);
        self.locked.remove(&name);
        self.resize(namespace, &name, 0);
        self.rows.remove(&name);
    }

    fn resize(&mut self, namespace: &str, name: &str, bytes: usize) {
        let before = self.rows.get(name).map_or(0, |old| old.data.len());
        match self.bytes_in(namespace) + bytes as u64 - before as u64 {
            0 => self.bytes.remove(namespace),
            total => self.bytes.insert(namespace.to_owned(), total),
        };
    }

    pub(crate) fn bytes_in(&self, namespace: &str) -> u64 {
        self.bytes.get(namespace).copied().unwrap_or(0)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        self.rows.names()
    }

    pub(crate) fn starting_with<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a Arc<Variable>> {
        self.rows.starting_with(name)
    }

    pub(crate) fn locked(&self) -> impl Iterator<Item = &Arc<Variable>> {
        self.locked.iter().filter_map(|name| self.rows.get(name))
    }
}
