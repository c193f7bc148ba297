//! The cluster as one job's evaluation sees it: the snapshot plus the stops and placements decided so far.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use model::csi::Claim;
use model::id::{AllocId, NodeId, Seed};
use model::job::VolumeRequest;
use model::resources::Assigned;
use model::resources::fit::ResourceAmount;
use model::resources::used::Used;
use model::{AllocMetric, AllocatedResources, Allocation, Job, Node, TaskGroup};
use sorting::Inserted;
use state::{Homes, State};

use super::candidates::NodeClass;
use super::settings::Settings;
use crate::feasible::in_reach;

pub(super) struct ClusterView<'a> {
    state: &'a State,
    job: &'a Job,
    homes: Homes<'a>,
    seed: Seed,
    settings: Settings,
    classes: Vec<NodeClass<'a>>,
    base_metric: AllocMetric,
    /// Allocations that this evaluation stops or preempts.
    removed: BTreeSet<AllocId>,
    siblings: BTreeMap<&'a str, Vec<NodeId>>,
    /// Host volumes of the allocations that this evaluation has placed.
    mounted: BTreeMap<NodeId, Vec<(String, &'a VolumeRequest)>>,
    /// The nodes of the volumes that they bring.
    brought: BTreeMap<String, NodeId>,
    /// Their CSI claims, by node.
    claims: BTreeMap<NodeId, Vec<Claim<'a>>>,
    /// The same by volume, with only the first of the claims that go with the same others.
    claims_by_volume: BTreeMap<String, Vec<(NodeId, Claim<'a>)>>,
    changed: BTreeMap<NodeId, Used>,
}

impl<'a> ClusterView<'a> {
    pub(super) fn new(state: &'a State, job: &'a Job, stopped: &[AllocId], seed: Seed) -> Self {
        let mut base_metric = AllocMetric { node_pool: job.node_pool.clone(), ..AllocMetric::default() };
        let mut classes = Vec::new();
        for (name, members) in state.ready_classes() {
            let Some(node) = members.first().and_then(|id| state.node(id)) else { continue };
            if in_reach(job, node) {
                let nodes = members.len() as u64;
                base_metric.nodes_in_pool += nodes;
                *base_metric.nodes_available.entry(node.datacenter.clone()).or_default() += nodes;
                classes.push(NodeClass { name, members, node });
            }
        }
        let removed: BTreeSet<AllocId> = stopped.iter().copied().inserted();
        let key = job.key();
        // Both are in the order of their ids.
        let mut stops = removed.iter().peekable();
        let live = state.allocs_of_job(&key).filter(|alloc| {
            while stops.next_if(|id| **id < alloc.id).is_some() {}
            !alloc.terminal() && stops.peek() != Some(&&alloc.id)
        });
        let mut siblings: BTreeMap<&str, Vec<NodeId>> = BTreeMap::new();
        live.for_each(|alloc| siblings.entry(&alloc.task_group).or_default().push(alloc.node_id));
        let mut changed: BTreeMap<NodeId, Used> = BTreeMap::new();
        for alloc in removed.iter().filter_map(|&id| state.alloc(id)).filter(|alloc| alloc.occupies()) {
            let used = || state.used_of_node(alloc.node_id).cloned().unwrap_or_default();
            changed.entry(alloc.node_id).or_insert_with(used).remove(&alloc.resources);
        }
        let (settings, (mounted, claims, claims_by_volume)) = (Settings::of(state, job), Default::default());
        ClusterView {
            state,
            job,
            homes: state.homes(job),
            seed,
            settings,
            classes,
            base_metric,
            removed,
            siblings,
            mounted,
            brought: BTreeMap::new(),
            claims,
            claims_by_volume,
            changed,
        }
    }

    pub(super) fn state(&self) -> &'a State {
        self.state
    }

    pub(super) fn job(&self) -> &'a Job {
        self.job
    }

    pub(super) fn homes(&self) -> &Homes<'a> {
        &self.homes
    }

    pub(super) fn seed(&self) -> Seed {
        self.seed
    }

    pub(super) fn settings(&self) -> Settings {
        self.settings
    }

    pub(super) fn allow_preempting_others(&mut self) {
        self.settings.preempts_others = true;
    }

    /// The node classes in the job's pool and datacenters, sorted by name.
    pub(super) fn classes(&self) -> &[NodeClass<'a>] {
        &self.classes
    }

    /// How many nodes those classes have.
    pub(super) fn node_count(&self) -> usize {
        self.classes.iter().map(|class| class.members.len()).sum()
    }

    /// The node counts that all placement metrics of the job start from.
    pub(super) fn base_metric(&self) -> AllocMetric {
        self.base_metric.clone()
    }

    /// By task group, the nodes of the job's allocations that stay or were just placed.
    pub(super) fn siblings(&self) -> &BTreeMap<&'a str, Vec<NodeId>> {
        &self.siblings
    }

    /// Resource usage of the nodes that differ from the snapshot.
    pub(super) fn changed(&self) -> &BTreeMap<NodeId, Used> {
        &self.changed
    }

    pub(super) fn is_removed(&self, alloc: AllocId) -> bool {
        self.removed.contains(&alloc)
    }

    pub(super) fn removed(&self) -> &BTreeSet<AllocId> {
        &self.removed
    }

    /// Enough of this evaluation's claims on a CSI volume to tell whether another goes with them.
    pub(super) fn new_claims_on(&self, volume: &str) -> impl Iterator<Item = &(NodeId, Claim<'a>)> {
        self.claims_by_volume.get(volume).into_iter().flatten()
    }

    pub(super) fn new_claims_at(&self, node: NodeId) -> impl Iterator<Item = &Claim<'a>> {
        self.claims.get(&node).into_iter().flatten()
    }

    pub(super) fn used(&self, node: NodeId) -> Cow<'_, Used> {
        match self.changed.get(&node).or_else(|| self.state.used_of_node(node)) {
            Some(used) => Cow::Borrowed(used),
            None => Cow::Owned(Used::default()),
        }
    }

    /// The node on which this evaluation has placed the first user of a volume that the job brings.
    pub(super) fn brought_to(&self, volume: &str) -> Option<&'a Node> {
        Some(&**self.state.node(*self.brought.get(volume)?)?)
    }

    pub(super) fn volumes_in_use(&self, node: NodeId) -> impl Iterator<Item = (String, &VolumeRequest)> {
        let mounted =
            self.mounted.get(&node).into_iter().flatten().map(|(name, request)| (name.clone(), *request));
        self.state.held_volumes(node, &self.removed).chain(mounted)
    }

    /// Records a placement and its evictions. Returns the node's new usage of CPU, memory and disk.
    pub(super) fn place(
        &mut self,
        node: NodeId,
        group: &'a TaskGroup,
        given: &Assigned,
        preempted: &[&Allocation],
    ) -> ResourceAmount {
        let state = self.state;
        let used =
            self.changed.entry(node).or_insert_with(|| state.used_of_node(node).cloned().unwrap_or_default());
        for alloc in preempted {
            used.remove(&alloc.resources);
            self.removed.insert(alloc.id);
        }
        used.add(&AllocatedResources::of_group(group, given));
        self.siblings.entry(&group.name).or_default().push(node);
        used.room
    }

    /// Undoes the only placement of a view that began without stopped allocations.
    pub(super) fn take_back(&mut self, group: &str) {
        if self.siblings.get_mut(group).is_some_and(|nodes| nodes.pop().is_some() && nodes.is_empty()) {
            self.siblings.remove(group);
        }
        (self.removed, self.changed, self.mounted, self.claims, self.claims_by_volume) = Default::default();
        self.brought.clear();
    }

    /// Records the volumes of the group's allocation with this name index.
    pub(super) fn mount_volumes(&mut self, node: NodeId, group: &'a TaskGroup, index: u64) {
        self.mounted.entry(node).or_default().extend(group.host_volumes(index));
        self.brought.extend(group.own_volumes(index).map(|name| (name, node)));
        for claim in group.csi_claims(index) {
            let known = self.claims_by_volume.entry(claim.source.clone()).or_default();
            let is_alike = |(at, other): &(NodeId, Claim<'_>)| {
                (*at == node || claim.sharing().spans_nodes())
                    && (other.sharing(), other.access()) == (claim.sharing(), claim.access())
                    && other.request.attachment_mode == claim.request.attachment_mode
            };
            if !known.iter().any(is_alike) {
                known.push((node, claim.clone()));
            }
            self.claims.entry(node).or_default().push(claim);
        }
    }
}
