//! Allocations, by id, creation, job, node, evaluation and the allocations that they wait for.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use model::Allocation;
use model::id::{AllocId, EvalId, JobKey, NodeId};

#[derive(Debug, Clone, Default)]
pub(crate) struct Allocs {
    pub(crate) by_id: OrdMap<AllocId, Arc<Allocation>>,
    pub(crate) by_creation: OrdSet<(u64, AllocId)>,
    pub(crate) by_job: OrdSet<(JobKey, AllocId)>,
    pub(crate) by_node: OrdSet<(NodeId, AllocId)>,
    pub(crate) by_eval: OrdSet<(EvalId, AllocId)>,
    /// Each entry of an allocation's `awaits`, with that allocation.
    pub(crate) by_awaited: OrdSet<(AllocId, AllocId)>,
}

const FIRST: AllocId = AllocId::NIL;
const LAST: AllocId = AllocId(uuid::Uuid::max());

impl Allocs {
    /// Returns the previous value.
    pub(crate) fn put(&mut self, alloc: Arc<Allocation>) -> Option<Arc<Allocation>> {
        let old = self.by_id.insert(alloc.id, alloc.clone());
        match &old {
            None => {
                self.by_creation.insert((alloc.create_index, alloc.id));
                self.by_job.insert((alloc.job_key(), alloc.id));
                self.by_node.insert((alloc.node_id, alloc.id));
                self.by_eval.insert((alloc.eval_id, alloc.id));
            }
            // An in-place update moves an allocation to another evaluation.
            Some(old) if old.eval_id != alloc.eval_id => {
                self.by_eval.remove(&(old.eval_id, alloc.id));
                self.by_eval.insert((alloc.eval_id, alloc.id));
            }
            Some(_) => {}
        }
        let awaited = old.as_ref().map_or(&[][..], |old| &old.awaits);
        if awaited != alloc.awaits {
            self.forget_awaited(alloc.id, awaited);
            self.by_awaited.extend(alloc.awaits.iter().map(|before| (*before, alloc.id)));
        }
        old
    }

    pub(crate) fn remove(&mut self, id: AllocId) -> Option<Arc<Allocation>> {
        let old = self.by_id.remove(&id)?;
        self.by_creation.remove(&(old.create_index, id));
        self.by_job.remove(&(old.job_key(), id));
        self.by_node.remove(&(old.node_id, id));
        self.by_eval.remove(&(old.eval_id, id));
        self.forget_awaited(id, &old.awaits);
        Some(old)
    }

    fn forget_awaited(&mut self, id: AllocId, awaited: &[AllocId]) {
        for before in awaited {
            self.by_awaited.remove(&(*before, id));
        }
    }

    pub(crate) fn waiting_for(&self, before: AllocId) -> impl Iterator<Item = AllocId> {
        self.by_awaited.range((before, FIRST)..=(before, LAST)).map(|(_, id)| *id)
    }

    pub(crate) fn of_job(&self, key: &JobKey) -> impl Iterator<Item = &Arc<Allocation>> + use<'_> {
        let range = (key.clone(), FIRST)..=(key.clone(), LAST);
        self.by_job.range(range).filter_map(|(_, id)| self.by_id.get(id))
    }

    pub(crate) fn of_namespace<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Arc<Allocation>> {
        let keys = self.by_job.range((JobKey::new(name, ""), FIRST)..);
        keys.take_while(move |(job, _)| job.namespace() == name).filter_map(|(_, id)| self.by_id.get(id))
    }

    pub(crate) fn of_node(&self, node: NodeId) -> impl Iterator<Item = &Arc<Allocation>> {
        self.by_node.range((node, FIRST)..=(node, LAST)).filter_map(|(_, id)| self.by_id.get(id))
    }

    pub(crate) fn ids_of_node(&self, node: NodeId) -> impl Iterator<Item = AllocId> {
        self.by_node.range((node, FIRST)..=(node, LAST)).map(|(_, id)| *id)
    }

    pub(crate) fn of_eval(&self, eval: EvalId) -> impl Iterator<Item = &Arc<Allocation>> {
        self.by_eval.range((eval, FIRST)..=(eval, LAST)).filter_map(|(_, id)| self.by_id.get(id))
    }
}
