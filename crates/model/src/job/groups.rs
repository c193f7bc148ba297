//! The groups of a job: a list that finds a name without a search. Copies of the job share the list, and its versions
//! share the groups that they have not changed.

use std::collections::BTreeMap;
use std::fmt;
use std::iter::Map;
use std::ops::{Index, IndexMut};
use std::slice;
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sorting::Inserted;

use super::TaskGroup;

/// Up to this many groups, a search costs less than an index.
const SEARCHED_MAX: usize = 8;

type Iter<'a> = Map<slice::Iter<'a, Arc<TaskGroup>>, fn(&Arc<TaskGroup>) -> &TaskGroup>;
type IterMut<'a> = Map<slice::IterMut<'a, Arc<TaskGroup>>, fn(&mut Arc<TaskGroup>) -> &mut TaskGroup>;

/// Used and encoded as a `Vec`. A change first copies what another job shares.
#[derive(Clone, Default)]
pub struct Groups(Arc<Indexed>);

#[derive(Clone, Default)]
struct Indexed {
    list: Vec<Arc<TaskGroup>>,
    /// Made at the first lookup after a change.
    places: OnceLock<BTreeMap<String, usize>>,
}

impl Groups {
    pub fn len(&self) -> usize {
        self.0.list.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.list.is_empty()
    }

    #[inline]
    pub fn iter(&self) -> Iter<'_> {
        self.0.list.iter().map(|group| group)
    }

    /// Each group that this yields is shared no longer.
    pub fn iter_mut(&mut self) -> IterMut<'_> {
        self.list_mut().iter_mut().map(Arc::make_mut)
    }

    pub fn push(&mut self, group: TaskGroup) {
        self.list_mut().push(Arc::new(group));
    }

    /// Gives up the memory of each group that `other` has too, under the same name and equal in all else.
    pub fn share_with(&mut self, other: &Groups) {
        if self == other {
            return *self = other.clone();
        }
        for group in self.list_mut() {
            if let Some(same) = other.named(&group.name).filter(|same| **same == *group) {
                *group = Arc::clone(same);
            }
        }
    }

    /// The first group of this name.
    pub fn named(&self, name: &str) -> Option<&Arc<TaskGroup>> {
        if self.len() <= SEARCHED_MAX {
            return self.0.list.iter().find(|group| group.name == name);
        }
        let index = || self.iter().enumerate().rev().map(|(at, group)| (group.name.clone(), at)).inserted();
        self.0.list.get(*self.0.places.get_or_init(index).get(name)?)
    }

    fn list_mut(&mut self) -> &mut Vec<Arc<TaskGroup>> {
        let indexed = Arc::make_mut(&mut self.0);
        indexed.places.take();
        &mut indexed.list
    }
}

impl Index<usize> for Groups {
    type Output = TaskGroup;

    fn index(&self, at: usize) -> &TaskGroup {
        &self.0.list[at]
    }
}

impl IndexMut<usize> for Groups {
    fn index_mut(&mut self, at: usize) -> &mut TaskGroup {
        Arc::make_mut(&mut self.list_mut()[at])
    }
}

impl PartialEq for Groups {
    fn eq(&self, other: &Groups) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.0.list == other.0.list
    }
}

impl From<Vec<TaskGroup>> for Groups {
    fn from(list: Vec<TaskGroup>) -> Groups {
        list.into_iter().collect()
    }
}

impl FromIterator<TaskGroup> for Groups {
    fn from_iter<I: IntoIterator<Item = TaskGroup>>(groups: I) -> Groups {
        let list = groups.into_iter().map(Arc::new).collect();
        Groups(Arc::new(Indexed { list, places: OnceLock::new() }))
    }
}

impl<'a> IntoIterator for &'a Groups {
    type Item = &'a TaskGroup;
    type IntoIter = Iter<'a>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<'a> IntoIterator for &'a mut Groups {
    type Item = &'a mut TaskGroup;
    type IntoIter = IterMut<'a>;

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
        let list = Vec::deserialize(deserializer)?;
        Ok(Groups(Arc::new(Indexed { list, places: OnceLock::new() })))
    }
}
