//! A small map that costs what it holds, and that its clones share.

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::ops::Index;
use std::sync::Arc;

use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Values sorted by name, encoded as any other map.
///
/// An allocation holds several maps with one or two entries. A B-tree would give each a node with room for eleven, and
/// every new version of the allocation would copy it.
#[derive(Clone, PartialEq, Eq)]
pub struct ByName<V>(Arc<[(String, V)]>);

impl<V> ByName<V> {
    pub fn get(&self, name: &str) -> Option<&V> {
        let at = self.0.binary_search_by(|(key, _)| key.as_str().cmp(name)).ok()?;
        Some(&self.0[at].1)
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The entries in the order of their names.
    pub fn iter(&self) -> impl Iterator<Item = (&String, &V)> + Clone {
        self.0.iter().map(|(name, value)| (name, value))
    }

    pub fn keys(&self) -> impl Iterator<Item = &String> + Clone {
        self.iter().map(|(name, _)| name)
    }

    pub fn values(&self) -> impl Iterator<Item = &V> + Clone {
        self.iter().map(|(_, value)| value)
    }

    /// Gives up this map's own memory if `other` holds the same entries.
    pub fn share_with(&mut self, other: &Self)
    where
        V: PartialEq,
    {
        if self == other {
            self.0 = Arc::clone(&other.0);
        }
    }
}

impl<V: Clone> ByName<V> {
    /// Sets a value, which copies all entries.
    pub fn insert(&mut self, name: String, value: V) {
        *self = self.0.iter().cloned().chain([(name, value)]).collect();
    }

    /// Like [`ByName::iter_mut`], without the names.
    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.iter_mut().map(|(_, value)| value)
    }

    /// The entries for changing. They are copied first if another map shares them.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = (&String, &mut V)> {
        Arc::make_mut(&mut self.0).iter_mut().map(|(name, value)| (&*name, value))
    }
}

impl<V> Default for ByName<V> {
    fn default() -> Self {
        ByName(Arc::default())
    }
}

/// Of two entries with one name, the later stays.
impl<V> FromIterator<(String, V)> for ByName<V> {
    fn from_iter<I: IntoIterator<Item = (String, V)>>(entries: I) -> Self {
        let mut entries = entries.into_iter();
        let Some(first) = entries.next() else { return ByName::default() };
        let Some(second) = entries.next() else { return ByName(Arc::new([first])) };
        let entries: Vec<_> = [first, second].into_iter().chain(entries).collect();
        match entries.is_sorted_by(|(one, _), (next, _)| one < next) {
            true => ByName(entries.into()),
            false => ByName(BTreeMap::from_iter(entries).into_iter().collect()),
        }
    }
}

impl<V, const N: usize> From<[(String, V); N]> for ByName<V> {
    fn from(entries: [(String, V); N]) -> Self {
        entries.into_iter().collect()
    }
}

impl<V> Index<&str> for ByName<V> {
    type Output = V;

    fn index(&self, name: &str) -> &V {
        self.get(name).expect("the caller knows that the name is there")
    }
}

impl<V: fmt::Debug> fmt::Debug for ByName<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<V: Serialize> Serialize for ByName<V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

impl<'de, V: Deserialize<'de>> Deserialize<'de> for ByName<V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Entries(PhantomData))
    }
}

struct Entries<V>(PhantomData<V>);

impl<'de, V: Deserialize<'de>> Visitor<'de> for Entries<V> {
    type Value = ByName<V>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<ByName<V>, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect()
    }
}
