//! What differs between two snapshots, for readers that keep derived data up to date.
//!
//! The comparison skips what the snapshots share, so its cost follows the number of changes. Either may be the older.

use std::collections::BTreeSet;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;
use model::id::{JobKey, NodeId};
use sorting::Inserted;

use super::State;

impl State {
    /// The jobs that were written or removed, or whose allocations, evaluations, deployments, services or launches were,
    /// in order. For states that were loaded separately, these are all jobs.
    pub fn jobs_that_differ<'a>(&'a self, other: &'a State) -> Vec<&'a JobKey> {
        differing(&self.jobs.records, &other.jobs.records).collect()
    }

    /// The nodes that differ in themselves or in what is allocated on them, in order.
    pub fn nodes_that_differ<'a>(&'a self, other: &'a State) -> Vec<&'a NodeId> {
        let nodes = differing(&self.nodes.by_id, &other.nodes.by_id);
        let ids: BTreeSet<_> = nodes.chain(differing(&self.capacity.used, &other.capacity.used)).inserted();
        ids.into_iter().collect()
    }
}

pub(crate) fn differing<'a, K: Ord, V: PartialEq>(
    one: &'a OrdMap<K, V>,
    other: &'a OrdMap<K, V>,
) -> impl Iterator<Item = &'a K> {
    one.diff(other).map(|item| match item {
        DiffItem::Add(key, _) | DiffItem::Remove(key, _) | DiffItem::Update { new: (key, _), .. } => key,
    })
}
