//! Volume rules that differ between the allocations of a task group: `per_alloc`, `sticky`, single-writer and CSI.

use std::collections::BTreeMap;

use model::alloc::alloc_name;
use model::{Node, TaskGroup};
use sorting::Inserted;

use super::cluster_view::ClusterView;
use crate::feasible::volume::MISSING_HOST_VOLUMES;

pub(super) struct VolumeRules<'a> {
    group: &'a TaskGroup,
    /// The node of each of the job's sticky claims, by allocation name and volume name.
    claims: BTreeMap<(&'a str, &'a str), &'a Node>,
}

impl<'a> VolumeRules<'a> {
    /// `None` for a group whose allocations all fit the same nodes.
    pub(super) fn of(cluster: &ClusterView<'a>, group: &'a TaskGroup) -> Option<Self> {
        // Finding claims reads every node, and only sticky volumes need them.
        if group.host_volumes(0).any(|(_, request)| request.sticky) {
            let nodes = cluster.state().nodes();
            let all = nodes.flat_map(|node| node.volume_claims.iter().map(move |claim| (claim, &**node)));
            let own = all.filter(|(claim, _)| claim.job_create_index == cluster.job().create_index);
            let claims = own.map(|(claim, node)| ((&*claim.alloc_name, &*claim.volume), node)).inserted();
            return Some(VolumeRules { group, claims });
        }
        let dynamic =
            |name: &str| cluster.classes().iter().any(|class| class.node.dynamic_volumes.contains_key(name));
        let needed = group.host_volumes(0).any(|(name, request)| request.per_alloc || dynamic(&name));
        (needed || group.csi_claims(0).next().is_some())
            .then(|| VolumeRules { group, claims: BTreeMap::new() })
    }

    /// Why the allocation with this name index cannot mount its volumes on a node.
    pub(super) fn reason_against(
        &self,
        cluster: &ClusterView<'_>,
        node: &Node,
        index: u64,
    ) -> Option<String> {
        let wanted: Vec<_> = self.group.host_volumes(index).collect();
        let alloc = alloc_name(&cluster.job().id, &self.group.name, index);
        for (name, request) in &wanted {
            if !node.offers_volume(&cluster.job().namespace, name, request) {
                return Some(MISSING_HOST_VOLUMES.to_owned());
            }
            let claimed = self.claims.get(&(&*alloc, &**name));
            if let Some(other) = claimed.filter(|other| request.sticky && other.id != node.id) {
                return Some(format!("sticky host volume {name} is on node {}", other.name));
            }
        }
        let in_use = cluster.volumes_in_use(node.id);
        let contested = node.contested_volume(&wanted, in_use);
        contested
            .map(|name| format!("host volume {name} has its one writer"))
            .or_else(|| super::csi_volumes::reason_against(cluster, self.group, node, index))
    }
}
