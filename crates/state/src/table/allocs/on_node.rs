//! The allocations of one node, with what its agent is told of each.
//!
//! A plan adds one allocation to each of many nodes, and every snapshot has its own lists. So a change copies only the
//! few recent entries, and the long list is copied when those are merged into it.

use std::fmt;
use std::sync::Arc;

use model::Allocation;
use model::alloc::DesiredAlloc;
use model::id::AllocId;
use smallvec::SmallVec;

/// This many recent entries need no memory of their own, and are never merged sooner.
const RECENT_INLINE: usize = 12;
/// A long list is merged after this fraction of its length. A fixed count would make a plan for one node quadratic.
const SETTLED_PER_RECENT: usize = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) id: AllocId,
    pub(crate) create_index: u64,
    /// `None` while the allocation is withheld from its node.
    pub(crate) desired: Option<DesiredAlloc>,
}

/// Both lists are sorted by id. A recent entry replaces a settled one of the same id.
#[derive(Clone, Default)]
pub(super) struct OnNode {
    settled: Arc<Vec<Entry>>,
    recent: SmallVec<[Entry; RECENT_INLINE]>,
}

impl Entry {
    pub(crate) fn of(alloc: &Allocation) -> Entry {
        let desired = (!alloc.is_withheld()).then(|| DesiredAlloc::of(alloc));
        Entry { id: alloc.id, create_index: alloc.create_index, desired }
    }
}

impl OnNode {
    pub(super) fn get(&self, id: AllocId) -> Option<&Entry> {
        [&self.recent[..], &self.settled[..]].into_iter().find_map(|list| Some(&list[find(list, id).ok()?]))
    }

    /// All entries, by id.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Entry> {
        let (mut settled, mut recent) = (&self.settled[..], &self.recent[..]);
        std::iter::from_fn(move || match (settled.first(), recent.first()) {
            (Some(old), new) if new.is_none_or(|new| old.id < new.id) => settled.split_off_first(),
            (old, new) => {
                if old.zip(new).is_some_and(|(old, new)| old.id == new.id) {
                    settled.split_off_first();
                }
                recent.split_off_first()
            }
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.settled.is_empty() && self.recent.is_empty()
    }

    pub(super) fn put(&mut self, entry: Entry) {
        if self.recent.len() >= RECENT_INLINE.max(self.settled.len() / SETTLED_PER_RECENT) {
            let mut merged = Vec::with_capacity(self.settled.len() + self.recent.len());
            merged.extend(self.iter());
            *self = OnNode { settled: Arc::new(merged), recent: SmallVec::new() };
        }
        match find(&self.recent, entry.id) {
            Ok(at) => self.recent[at] = entry,
            Err(at) => self.recent.insert(at, entry),
        }
    }

    pub(super) fn remove(&mut self, id: AllocId) {
        if let Ok(at) = find(&self.recent, id) {
            self.recent.remove(at);
        }
        if let Ok(at) = find(&self.settled, id) {
            Arc::make_mut(&mut self.settled).remove(at);
        }
    }
}

/// Which list holds an entry depends on the history, and equal states must look equal.
impl fmt::Debug for OnNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

/// From entries in the order of their ids.
impl FromIterator<Entry> for OnNode {
    fn from_iter<I: IntoIterator<Item = Entry>>(entries: I) -> OnNode {
        OnNode { settled: Arc::new(entries.into_iter().collect()), recent: SmallVec::new() }
    }
}

fn find(list: &[Entry], id: AllocId) -> Result<usize, usize> {
    list.binary_search_by_key(&id, |entry| entry.id)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use model::id::Seed;

    use super::*;

    #[test]
    fn it_holds_what_an_ordered_map_would() {
        let (mut list, mut map) = (OnNode::default(), BTreeMap::new());
        for step in 0..2_000 {
            let [number, kind, ..] = *Seed(uuid::Uuid::nil()).uuid(step).as_bytes();
            let id = AllocId(uuid::Uuid::from_u128(u128::from(number % 60)));
            let (before, expected) = (list.clone(), map.clone());
            if kind % 4 == 0 {
                list.remove(id);
                map.remove(&id);
            } else {
                list.put(Entry { id, create_index: step, desired: None });
                map.insert(id, Entry { id, create_index: step, desired: None });
            }
            assert!(list.iter().eq(map.values()) && list.get(id) == map.get(&id), "step {step}");
            assert!(before.iter().eq(expected.values()), "step {step} has changed a snapshot");
        }
    }

    #[test]
    fn filling_a_long_list_copies_each_entry_only_a_few_times() {
        let (mut list, mut copied, count) = (OnNode::default(), 0, 10_000);
        for step in 0..count {
            let before = Arc::clone(&list.settled);
            list.put(Entry {
                id: AllocId(Seed(uuid::Uuid::nil()).uuid(step)),
                create_index: step,
                desired: None,
            });
            if !Arc::ptr_eq(&before, &list.settled) {
                copied += list.settled.len() as u64;
            }
        }
        assert_eq!(list.iter().count() as u64, count);
        assert!(copied < 12 * count, "{copied} entries were copied");
    }
}
