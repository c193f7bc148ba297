//! Volume rules that differ between the allocations of a task group: `per_alloc`, their data, single-writer and CSI.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::job::{Directory, VolumeRequest};
use model::{Allocation, DesiredStatus, Node, NodeId, TaskGroup};
use sorting::Inserted;
use state::{Binding, Doubt, Home, Member, Tie};

use super::PlacementHints;
use super::cluster_view::ClusterView;
use crate::feasible::distinct;
use crate::feasible::volume::MISSING_HOST_VOLUMES;

pub(super) struct VolumeRules<'a> {
    group: &'a TaskGroup,
    kept_nodes: KeptNodes,
}

/// With `distinct_hosts`, the node of each member's own volume, with that volume's name. The member can run nowhere
/// else, so a new one must not take the node while it is down.
type KeptNodes = Arc<BTreeMap<NodeId, String>>;

/// What one allocation needs of a node's volumes.
pub(super) struct Wanted<'a> {
    group: &'a TaskGroup,
    index: u64,
    volumes: Vec<(String, &'a VolumeRequest)>,
    bindings: Vec<Binding<'a>>,
    /// The node of each of the job's own volumes that has no claim yet, with the volume's name.
    unclaimed: Vec<(&'a Node, String)>,
    /// Empty for an allocation that its data binds.
    kept_nodes: KeptNodes,
    /// A reason against every node.
    obstacle: Option<&'static str>,
    /// For a protected canary: the volumes that it may not write beside the allocation that it is to replace.
    unshared: BTreeSet<String>,
}

impl<'a> VolumeRules<'a> {
    /// `None` for a group whose allocations all fit the same nodes.
    pub(super) fn of(cluster: &ClusterView<'a>, group: &'a TaskGroup) -> Option<Self> {
        let dynamic =
            |name: &str| cluster.classes().iter().any(|class| class.node.dynamic_volumes.contains_key(name));
        let needed = group.host_volumes(0).any(|(name, request)| request.per_alloc || dynamic(&name))
            || group.csi_claims(0).next().is_some()
            || cluster.homes().may_bind(group);
        needed.then(|| VolumeRules { group, kept_nodes: kept_nodes(cluster, group) })
    }

    pub(super) fn wanted(&self, cluster: &ClusterView<'a>, hints: &PlacementHints) -> Wanted<'a> {
        let (group, index, member) = (self.group, hints.index, hints.member(self.group));
        let (mut bindings, mut unclaimed, mut obstacle) = (Vec::new(), Vec::new(), None);
        for (directory, home) in cluster.homes().of(member) {
            let holder = match home {
                Home::At(_) if hints.canary && directory == Directory::Disk => {
                    obstacle = Some("a canary would begin with an empty disk");
                    None
                }
                Home::At(binding) => {
                    bindings.push(binding);
                    None
                }
                Home::Unknown(Doubt::Unclaimed(node)) => Some(node),
                Home::Unknown(_) => {
                    obstacle = Some("no volume is made until all nodes have reported after the restore");
                    None
                }
                Home::Nowhere => cluster.brought_to(directory.name()),
            };
            unclaimed.extend(holder.map(|node| (node, directory.name().to_owned())));
        }
        let volumes: Vec<_> = group.host_volumes(index).collect();
        let protected = cluster.homes().protected_volumes(member);
        let unshared = volumes.iter().filter(|(name, request)| {
            hints.canary && protected.contains(name) && !request.allows_many_writers()
        });
        let unshared = unshared.map(|(name, _)| name.clone()).inserted();
        let is_free = bindings.is_empty() && unclaimed.is_empty();
        let kept_nodes = if is_free { Arc::clone(&self.kept_nodes) } else { Arc::default() };
        Wanted { group, index, volumes, bindings, unclaimed, kept_nodes, obstacle, unshared }
    }
}

fn kept_nodes(cluster: &ClusterView<'_>, group: &TaskGroup) -> KeptNodes {
    let has_one_each = group.volumes.values().any(|request| request.create && request.per_alloc);
    let is_distinct = has_one_each && distinct::hosts(cluster.job(), group).is_some();
    let indexes = 0..if is_distinct { group.count.unsigned_abs() } else { 0 };
    let bindings = indexes.flat_map(|index| cluster.homes().bindings(Member::at(group, index)));
    let own = bindings.filter(|binding| binding.tie == Tie::Own && binding.claim.volume.ends_with(']'));
    Arc::new(own.map(|binding| (binding.node_id, binding.claim.volume)).inserted())
}

fn reason_of(binding: &Binding<'_>) -> String {
    let kind = match binding.tie {
        Tie::Own => "the job's",
        Tie::Sticky => "sticky",
        Tie::Protected => "the protected group's",
        Tie::Files => {
            return format!("the files of its {} are on node {}", binding.directory, binding.node_name);
        }
    };
    format!("{kind} host volume {} is on node {}", binding.claim.volume, binding.node_name)
}

impl Wanted<'_> {
    /// The node of its files. Another node's directory may have files too, but those can be older ones.
    pub(super) fn home(&self) -> Option<NodeId> {
        let mut staying =
            self.bindings.iter().filter(|binding| binding.tie == Tie::Files && !binding.travels);
        staying.next().map(|binding| binding.node_id)
    }

    /// True if the node already has one of the job's own volumes. That is a choice only for a cache.
    pub(super) fn has_own_volume_on(&self, node: &Node) -> bool {
        self.volumes.iter().any(|(name, request)| request.create && node.dynamic_volumes.contains_key(name))
    }

    /// Why the allocation cannot mount its volumes on a node.
    pub(super) fn reason_against(&self, cluster: &ClusterView<'_>, node: &Node) -> Option<String> {
        if let Some(obstacle) = self.obstacle {
            return Some(obstacle.to_owned());
        }
        if !self
            .volumes
            .iter()
            .all(|(name, request)| node.offers_volume(&cluster.job().namespace, name, request))
        {
            return Some(MISSING_HOST_VOLUMES.to_owned());
        }
        if let Some(binding) = self.bindings.iter().find(|binding| !binding.allows(node)) {
            return Some(reason_of(binding));
        }
        if let Some((holder, name)) = self.unclaimed.iter().find(|(holder, _)| holder.id != node.id) {
            return Some(format!("the job's host volume {name} is on node {}", holder.name));
        }
        if let Some(name) = self.kept_nodes.get(&node.id) {
            return Some(format!("distinct_hosts keeps the node for the member with host volume {name}"));
        }
        node.contested_volume(&self.volumes, cluster.volumes_in_use(node.id))
            .map(|name| format!("host volume {name} has its one writer"))
            .or_else(|| self.second_writer(cluster, node))
            .or_else(|| super::csi_volumes::reason_against(cluster, self.group, node, self.index))
    }

    fn second_writer(&self, cluster: &ClusterView<'_>, node: &Node) -> Option<String> {
        let job = (!self.unshared.is_empty()).then(|| cluster.job())?;
        // One that has ended counts until it is replaced, which happens here and in its own version.
        let is_served_by = |alloc: &Allocation| {
            (&alloc.namespace, &alloc.job_id, &alloc.task_group)
                == (&job.namespace, &job.id, &self.group.name)
                && !alloc.is_canary()
                && (alloc.desired_status == DesiredStatus::Run
                    || alloc.next_allocation.is_nil() && alloc.is_counted_by(job))
        };
        let own = cluster.state().allocs_of_node(node.id).filter(|alloc| is_served_by(alloc));
        let (name, _) =
            own.flat_map(|alloc| alloc.host_volumes()).find(|(name, _)| self.unshared.contains(name))?;
        Some(format!("a canary would be a second writer of host volume {name}"))
    }
}
