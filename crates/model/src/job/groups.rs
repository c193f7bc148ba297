//! The groups of a job: a list that finds a name without a search, and that copies of the job share.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sorting::Inserted;

use super::TaskGroup;

/// Up to this many groups, a search costs less than an index.
const SEARCHED_MAX: usize = 8;

/// Used and encoded as a `Vec`. A change copies the list first if another job shares it.
#[derive(Clone, Default)]
pub struct Groups(Arc<Indexed>);

#[derive(Clone, Default)]
struct Indexed {
    list: Vec<TaskGroup>,
    /// Made at the first lookup after a change.
    places: OnceLock<BTreeMap<String, usize>>,
}

impl Groups {
    /// The first group of this name.
    pub(super) fn named(&self, name: &str) -> Option<&TaskGroup> {
        if self.len() <= SEARCHED_MAX {
            return self.iter().find(|group| group.name == name);
        }
        let index = || self.iter().enumerate().rev().map(|(at, group)| (group.name.clone(), at)).inserted();
        self.get(*self.0.places.get_or_init(index).get(name)?)
    }
}

impl Deref for Groups {
    type Target = Vec<TaskGroup>;

    fn deref(&self) -> &Vec<TaskGroup> {
        &self.0.list
    }
}

impl DerefMut for Groups {
    fn deref_mut(&mut self) -> &mut Vec<TaskGroup> {
        let own = Arc::make_mut(&mut self.0);
        own.places.take();
        &mut own.list
    }
}

impl PartialEq for Groups {
    fn eq(&self, other: &Groups) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.0.list == other.0.list
    }
}

impl From<Vec<TaskGroup>> for Groups {
    fn from(list: Vec<TaskGroup>) -> Groups {
        Groups(Arc::new(Indexed { list, places: OnceLock::new() }))
    }
}

impl FromIterator<TaskGroup> for Groups {
    fn from_iter<I: IntoIterator<Item = TaskGroup>>(groups: I) -> Groups {
        Vec::from_iter(groups).into()
    }
}

impl<'a> IntoIterator for &'a Groups {
    type Item = &'a TaskGroup;
    type IntoIter = std::slice::Iter<'a, TaskGroup>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<'a> IntoIterator for &'a mut Groups {
    type Item = &'a mut TaskGroup;
    type IntoIter = std::slice::IterMut<'a, TaskGroup>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter_mut()
    }
}

impl fmt::Debug for Groups {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.list.fmt(f)
    }
}

impl Serialize for Groups {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.list.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Groups {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Groups, D::Error> {
        Vec::deserialize(deserializer).map(Groups::from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_renews_the_index_and_leaves_other_copies_alone() {
        let group = |count| TaskGroup { name: format!("g{count}"), count, ..TaskGroup::default() };
        let count = |groups: &Groups, name| groups.named(name).map(|group| group.count);
        let before: Groups = (0..20).map(group).collect();
        assert_eq!(count(&before, "g7"), Some(7));
        let mut after = before.clone();
        after.remove(0);
        assert_eq!(
            [count(&after, "g7"), count(&after, "g0"), count(&before, "g0")],
            [Some(7), None, Some(0)]
        );
    }
}
