//! The keys that an agent's files set, for telling which of them have changed since its start.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde_json::Value;
use sorting::Inserted;

/// Values by their dotted key, such as `client.meta.rack`. They may be secret, so nothing shows them.
#[derive(Clone, Default)]
pub struct Written(BTreeMap<String, Value>);

impl Written {
    /// `tree` has the blocks and keys of a file.
    pub fn of(tree: Value) -> Self {
        let mut written = Written::default();
        written.add(String::new(), tree);
        written
    }

    fn add(&mut self, key: String, value: Value) {
        match value {
            Value::Object(block) => block.into_iter().for_each(|(name, value)| {
                self.add(if key.is_empty() { name } else { format!("{key}.{name}") }, value);
            }),
            value => drop(self.0.insert(key, value)),
        }
    }

    /// True if the files set this key, or one in the block of this name.
    pub fn has(&self, key: &str) -> bool {
        self.0
            .keys()
            .any(|set| set.strip_prefix(key).is_some_and(|rest| rest.is_empty() || rest.starts_with('.')))
    }

    /// The keys that only one of the two sets, or that differ in their value.
    pub fn changed<'a>(&'a self, later: &'a Written) -> BTreeSet<&'a str> {
        let keys = self.0.keys().chain(later.0.keys());
        keys.filter(|key| self.0.get(*key) != later.0.get(*key)).map(String::as_str).inserted()
    }
}

impl fmt::Debug for Written {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_list().entries(self.0.keys()).finish()
    }
}
