//! Allocations, by id, creation, job, node, evaluation and the allocations that they wait for.
//!
//! Only the rows point to allocations; an index holds ids with their create indexes. Every write copies a path of each
//! tree that it changes, and copying a pointer costs a visit to what it points to.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use litemap::LiteMap;
use model::Allocation;
use model::id::{AllocId, EvalId, JobKey, NodeId};
use sorting::SliceOrder;

use super::by_creation::ByCreation;

#[derive(Debug, Clone, Default)]
pub(crate) struct Allocs {
    pub(crate) rows: ByCreation<Allocation>,
    by_job: OrdMap<JobKey, OrdMap<AllocId, u64>>,
    /// A plan adds one allocation to each of many nodes. Copying one short list is cheaper than a path for each.
    by_node: OrdMap<NodeId, Arc<LiteMap<AllocId, u64>>>,
    by_eval: OrdSet<(EvalId, AllocId)>,
    /// Each entry of an allocation's `awaits`, with that allocation.
    by_awaited: OrdSet<(AllocId, AllocId)>,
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
        all.iter().for_each(|alloc| allocs.index(alloc));
        allocs.rows.load(all);
        allocs
    }

    /// Returns the previous value.
    pub(crate) fn put(&mut self, alloc: Arc<Allocation>) -> Option<Arc<Allocation>> {
        let Some(old) = self.rows.put(alloc.clone()) else {
            self.index(&alloc);
            return None;
        };
        // An in-place update moves an allocation to another evaluation.
        let paced = old.pacing.is_some() || alloc.pacing.is_some();
        if paced || (old.eval_id, &old.awaits) != (alloc.eval_id, &alloc.awaits) {
            self.forget_changing(&old);
            self.index_changing(&alloc);
        }
        Some(old)
    }

    fn index(&mut self, alloc: &Allocation) {
        self.by_job.entry(alloc.job_key()).or_default().insert(alloc.id, alloc.create_index);
        Arc::make_mut(self.by_node.entry(alloc.node_id).or_default()).insert(alloc.id, alloc.create_index);
        self.index_changing(alloc);
    }

    fn index_changing(&mut self, alloc: &Allocation) {
        self.by_eval.insert((alloc.eval_id, alloc.id));
        self.by_awaited.extend(alloc.awaits.iter().map(|before| (*before, alloc.id)));
        if alloc.occupies() && (alloc.surges() || alloc.asked_move().is_some()) {
            self.moving.insert((alloc.job_key(), alloc.id));
        }
        if !alloc.terminal() && alloc.restart().is_owed() || alloc.left_bad_turn() {
            self.in_open_round.insert((alloc.job_key(), alloc.id));
        }
    }

    fn forget_changing(&mut self, alloc: &Allocation) {
        self.by_eval.remove(&(alloc.eval_id, alloc.id));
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
        if self.by_job.get_mut(&key).is_some_and(|own| own.remove(&id).is_some() && own.is_empty()) {
            self.by_job.remove(&key);
        }
        let of_node = self.by_node.get_mut(&old.node_id).map(Arc::make_mut);
        if of_node.is_some_and(|own| own.remove(&id).is_some() && own.is_empty()) {
            self.by_node.remove(&old.node_id);
        }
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
        self.rows.named(self.by_job.get(key).into_iter().flatten())
    }

    pub(crate) fn of_namespace<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Arc<Allocation>> {
        let jobs =
            self.by_job.range(JobKey::new(name, "")..).take_while(move |(job, _)| job.namespace() == name);
        self.rows.named(jobs.flat_map(|(_, own)| own))
    }

    fn names_of_node(&self, node: NodeId) -> impl Iterator<Item = (&AllocId, &u64)> {
        self.by_node.get(&node).into_iter().flat_map(|own| own.iter())
    }

    pub(crate) fn of_node(&self, node: NodeId) -> impl Iterator<Item = &Arc<Allocation>> {
        self.rows.named(self.names_of_node(node))
    }

    pub(crate) fn ids_of_node(&self, node: NodeId) -> impl Iterator<Item = AllocId> {
        self.names_of_node(node).map(|(id, _)| *id)
    }

    pub(crate) fn of_eval(&self, eval: EvalId) -> impl Iterator<Item = &Arc<Allocation>> {
        self.by_eval.range((eval, FIRST)..=(eval, LAST)).filter_map(|(_, id)| self.rows.get(*id))
    }
}
