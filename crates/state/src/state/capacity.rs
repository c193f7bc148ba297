//! Queries of node capacity, and the node and allocation writes that keep it up to date.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::id::{AllocId, NodeId};
use model::job::VolumeRequest;
use model::node::DynamicVolume;
use model::plan::{Placement, Plan};
use model::resources::fit::{self, Dimension};
use model::resources::used::Used;
use model::{AllocatedResources, Allocation, Node};

use super::State;
use crate::table::capacity::Class;

impl State {
    /// The resources used on a node; `None` if it is idle.
    pub fn used_of_node(&self, node: NodeId) -> Option<&Used> {
        self.capacity.used.get(&node).map(|used| &**used)
    }

    /// The classes of ready nodes, by name.
    pub fn ready_classes(&self) -> impl Iterator<Item = (&str, &Class)> {
        self.capacity.classes.iter().map(|(name, class)| (&**name, class))
    }

    /// The resources of each of a plan's placements; `None` where its group is unknown. Placements of one group mostly get
    /// equal resources, and then share them.
    pub fn resources_of(&self, plan: &Plan) -> Vec<Option<AllocatedResources>> {
        let mut all: Vec<Option<AllocatedResources>> = Vec::with_capacity(plan.placements.len());
        for (at, placement) in plan.placements.iter().enumerate() {
            let before = at.checked_sub(1).and_then(|at| Some((&plan.placements[at], all[at].as_ref()?)));
            let is_alike = |other: &Placement| {
                (&other.task_group, other.older_version, &other.given)
                    == (&placement.task_group, placement.older_version, &placement.given)
            };
            let resources = match before {
                Some((other, resources)) if is_alike(other) => Some(resources.clone()),
                _ => self.job_of_placement(plan, placement).and_then(|job| {
                    let mut resources =
                        AllocatedResources::of_group(job.group(&placement.task_group)?, &placement.given);
                    before.inspect(|(_, other)| resources.tasks.share_with(&other.tasks));
                    Some(resources)
                }),
            };
            all.push(resources);
        }
        all
    }

    /// Checks that all of `new` fit on a node once the allocations in `leaving` are gone.
    pub fn node_takes<'a>(
        &self,
        node: &Node,
        leaving: &BTreeSet<AllocId>,
        new: impl Iterator<Item = &'a AllocatedResources>,
    ) -> Result<(), Dimension> {
        let mut used = self.used_of_node(node.id).cloned().unwrap_or_default();
        if !leaving.is_empty() {
            let ids = self.allocs.ids_of_node(node.id).filter(|id| leaving.contains(id));
            for alloc in ids.filter_map(|id| self.alloc_on(node.id, id)).filter(|alloc| alloc.occupies()) {
                used.remove(&alloc.resources);
            }
        }
        for resources in new {
            fit::admit(node, &mut used, resources)?;
        }
        Ok(())
    }

    /// The host volumes that allocations on a node hold, without those that are `leaving`.
    pub fn held_volumes<'a>(
        &'a self,
        node: NodeId,
        leaving: &'a BTreeSet<AllocId>,
    ) -> impl Iterator<Item = (String, &'a VolumeRequest)> {
        let staying =
            self.allocs_of_node(node).filter(|alloc| alloc.occupies() && !leaving.contains(&alloc.id));
        staying.flat_map(|alloc| alloc.host_volumes())
    }

    /// All dynamic host volumes with their nodes, by node and name.
    pub fn dynamic_volumes(&self) -> impl Iterator<Item = (&Arc<Node>, &DynamicVolume)> {
        self.nodes().flat_map(|node| node.dynamic_volumes.values().map(move |volume| (node, volume)))
    }

    /// Writes an allocation and returns its previous value.
    pub(crate) fn store_alloc(&mut self, alloc: Arc<Allocation>) -> Option<Arc<Allocation>> {
        let old = self.allocs.put(alloc.clone());
        self.capacity.change_alloc(&self.nodes, old.as_deref(), Some(&alloc));
        self.charge_quota(old.as_deref(), Some(&alloc));
        self.index_claims(old.as_deref(), Some(&alloc));
        old
    }

    pub(crate) fn drop_alloc(&mut self, id: AllocId) -> Option<Arc<Allocation>> {
        let old = self.allocs.remove(id)?;
        self.capacity.change_alloc(&self.nodes, Some(&old), None);
        self.charge_quota(Some(&old), None);
        self.index_claims(Some(&old), None);
        Some(old)
    }

    /// Writes a node and returns its previous value.
    pub(crate) fn store_node(&mut self, node: Arc<Node>) -> Option<Arc<Node>> {
        let old = self.nodes.put(node.clone());
        self.capacity.change_node(old.as_deref(), Some(&node));
        self.index_plugins(old.as_deref(), Some(&node));
        old
    }

    pub(crate) fn drop_node(&mut self, id: NodeId) -> Option<Arc<Node>> {
        let old = self.nodes.remove(id)?;
        self.capacity.change_node(Some(&old), None);
        self.index_plugins(Some(&old), None);
        Some(old)
    }
}
