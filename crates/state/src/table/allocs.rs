//! Allocations, by id, creation, job, node, evaluation and the allocations that they wait for.
//!
//! Only the rows point to allocations; an index holds ids with their create indexes. Every write copies a path of each
//! tree that it changes, and copying a pointer costs a visit to what it points to.

pub mod on_node;

use std::collections::BTreeMap;
use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use model::Allocation;
use model::alloc::DesiredAlloc;
use model::id::{AllocId, EvalId, JobKey, NodeId};
use sorting::SliceOrder;

use self::on_node::{Entry, OnNode};
use super::by_creation::ByCreation;

#[derive(Debug, Clone, Default)]
pub(crate) struct Allocs {
    pub(crate) rows: ByCreation<Allocation>,
    by_job: OrdMap<JobKey, OrdMap<AllocId, u64>>,
    by_node: OrdMap<NodeId, Arc<OnNode>>,
    by_eval: OrdSet<(EvalId, AllocId)>,
    /// Each entry of an allocation's `awaits`, with that allocation.
    by_awaited: OrdSet<(AllocId, AllocId)>,
    /// Those that were told to stop and may still run.
    stopping: OrdSet<(JobKey, AllocId)>,
    /// Those that occupy their nodes, and surge or have been asked to move.
    pub(crate) moving: OrdSet<(JobKey, AllocId)>,
    /// Those that are owed a restart, or have ended after a bad one.
    pub(crate) in_open_round: OrdSet<(JobKey, AllocId)>,
}

const FIRST: AllocId = AllocId::NIL;
const LAST: AllocId = AllocId(uuid::Uuid::max());

impl Allocs {
    /// Builds the table from allocations in any order.
    pub(crate) fn load(mut all: Vec<Arc<Allocation>>) -> Allocs {
        all.order_by_cached_key(|alloc| (alloc.create_index, alloc.id));
        let mut allocs = Allocs::default();
        let mut by_node: BTreeMap<NodeId, Vec<Entry>> = BTreeMap::new();
        for alloc in &all {
            allocs.index(alloc);
            by_node.entry(alloc.node_id).or_default().push(Entry::of(alloc));
        }
        for (node, mut entries) in by_node {
            entries.sort_unstable_by_key(|entry| entry.id);
            allocs.by_node.insert(node, Arc::new(entries.into_iter().collect()));
        }
        allocs.rows.load(all);
        allocs
    }

    /// Returns the previous value.
    pub(crate) fn put(&mut self, alloc: Arc<Allocation>) -> Option<Arc<Allocation>> {
        let (old, entry) = (self.rows.put(alloc.clone()), Entry::of(&alloc));
        if old.as_ref().is_none_or(|old| Entry::of(old) != entry) {
            // `entry` would search twice.
            match self.by_node.get_mut(&alloc.node_id) {
                Some(on_node) => Arc::make_mut(on_node).put(entry),
                None => drop(self.by_node.insert(alloc.node_id, Arc::new(OnNode::from_iter([entry])))),
            }
        }
        let Some(old) = old else {
            self.index(&alloc);
            return None;
        };
        // An in-place update moves an allocation to another evaluation.
        if old.eval_id != alloc.eval_id {
            self.by_eval.remove(&(old.eval_id, old.id));
            self.by_eval.insert((alloc.eval_id, alloc.id));
        }
        let paced = old.pacing.is_some() || alloc.pacing.is_some();
        if paced || (old.is_stopping(), &old.awaits) != (alloc.is_stopping(), &alloc.awaits) {
            self.forget_changing(&old);
            self.index_changing(&alloc);
        }
        Some(old)
    }

    fn index(&mut self, alloc: &Allocation) {
        self.by_job.entry(alloc.job_key()).or_default().insert(alloc.id, alloc.create_index);
        self.by_eval.insert((alloc.eval_id, alloc.id));
        self.index_changing(alloc);
    }

    fn index_changing(&mut self, alloc: &Allocation) {
        self.stopping.extend(alloc.is_stopping().then(|| (alloc.job_key(), alloc.id)));
        self.by_awaited.extend(alloc.awaits.iter().map(|before| (*before, alloc.id)));
        if alloc.occupies() && (alloc.surges() || alloc.asked_move().is_some()) {
            self.moving.insert((alloc.job_key(), alloc.id));
        }
        if !alloc.terminal() && alloc.restart().is_owed() || alloc.left_bad_turn() {
            self.in_open_round.insert((alloc.job_key(), alloc.id));
        }
    }

    fn forget_changing(&mut self, alloc: &Allocation) {
        if alloc.is_stopping() {
            self.stopping.remove(&(alloc.job_key(), alloc.id));
        }
        if alloc.pacing.is_some() {
            self.moving.remove(&(alloc.job_key(), alloc.id));
            self.in_open_round.remove(&(alloc.job_key(), alloc.id));
        }
        for before in &alloc.awaits {
            self.by_awaited.remove(&(*before, alloc.id));
        }
    }

    pub(crate) fn remove(&mut self, id: AllocId) -> Option<Arc<Allocation>> {
        let old = self.rows.remove(id)?;
        let key = old.job_key();
        if self.by_job.get_mut(&key).is_some_and(|ids| ids.remove(&id).is_some() && ids.is_empty()) {
            self.by_job.remove(&key);
        }
        if let Some(on_node) = self.by_node.get_mut(&old.node_id).map(Arc::make_mut) {
            on_node.remove(id);
            if on_node.is_empty() {
                self.by_node.remove(&old.node_id);
            }
        }
        self.by_eval.remove(&(old.eval_id, id));
        self.forget_changing(&old);
        Some(old)
    }

    pub(crate) fn has_open_round(&self, key: &JobKey) -> bool {
        !self.in_open_round.is_empty()
            && self.in_open_round.range((key.clone(), FIRST)..=(key.clone(), LAST)).next().is_some()
    }

    pub(crate) fn waiting_for(&self, before: AllocId) -> impl Iterator<Item = AllocId> {
        self.by_awaited.range((before, FIRST)..=(before, LAST)).map(|(_, id)| *id)
    }

    pub(crate) fn of_job(&self, key: &JobKey) -> impl Iterator<Item = &Arc<Allocation>> + use<'_> {
        self.rows.named_together(self.by_job.get(key))
    }

    pub(crate) fn of_namespace<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Arc<Allocation>> {
        let jobs =
            self.by_job.range(JobKey::new(name, "")..).take_while(move |(job, _)| job.namespace() == name);
        self.rows.named(jobs.flat_map(|(_, ids)| ids))
    }

    /// The job's allocations that were told to stop and may still run, by id.
    pub(crate) fn stopping_of(&self, key: &JobKey) -> impl Iterator<Item = &Arc<Allocation>> {
        self.stopping
            .range((key.clone(), FIRST)..=(key.clone(), LAST))
            .filter_map(|(_, id)| self.rows.get(*id))
    }

    fn entries_of(&self, node: NodeId) -> impl Iterator<Item = &Entry> {
        self.by_node.get(&node).into_iter().flat_map(|on_node| on_node.iter())
    }

    pub(crate) fn of_node(&self, node: NodeId) -> impl Iterator<Item = &Arc<Allocation>> {
        self.entries_of(node).filter_map(|entry| self.rows.at(entry.create_index, entry.id))
    }

    pub(crate) fn on_node(&self, node: NodeId, id: AllocId) -> Option<&Arc<Allocation>> {
        self.rows.at(self.by_node.get(&node)?.get(id)?.create_index, id)
    }

    pub(crate) fn ids_of_node(&self, node: NodeId) -> impl Iterator<Item = AllocId> {
        self.entries_of(node).map(|entry| entry.id)
    }

    pub(crate) fn desired_on(&self, node: NodeId) -> impl Iterator<Item = (AllocId, DesiredAlloc)> {
        self.entries_of(node).filter_map(|entry| Some((entry.id, entry.desired?)))
    }

    /// True if the indexes that follow an allocation's changes are what the rows give.
    pub(crate) fn equals_recount(&self) -> bool {
        let counted = Allocs::load(self.rows.all().cloned().collect());
        self.by_node.keys().eq(counted.by_node.keys())
            && self.by_node.keys().all(|node| self.entries_of(*node).eq(counted.entries_of(*node)))
            && self.stopping.iter().eq(&counted.stopping)
            && self.by_eval.iter().eq(&counted.by_eval)
    }

    pub(crate) fn of_eval(&self, eval: EvalId) -> impl Iterator<Item = &Arc<Allocation>> {
        self.by_eval.range((eval, FIRST)..=(eval, LAST)).filter_map(|(_, id)| self.rows.get(*id))
    }
}
