//! Which nodes can give an allocation its CSI volumes. The reasons are worded as Nomad words them.

use model::csi::Claim;
use model::{Node, TaskGroup};

use super::cluster_view::ClusterView;
use crate::feasible::volume::csi_reason_against;

/// The end of the reason against every node while a volume has no healthy controller.
pub(super) const UNSCHEDULABLE: &str = "is unschedulable or is read-only";

/// Why the allocation with this name index cannot have its volumes on a node.
pub(super) fn reason_against(
    cluster: &ClusterView<'_>,
    group: &TaskGroup,
    node: &Node,
    index: u64,
) -> Option<String> {
    let (state, namespace) = (cluster.state(), &cluster.job().namespace);
    let mut counted = std::collections::BTreeSet::new();
    group.csi_claims(index).find_map(|claim| {
        let (id, key) = (&claim.source, claim.key(namespace));
        let Some(volume) = state.csi_volume(&key) else { return Some(format!("missing CSI Volume {id}")) };
        if let Some(reason) = csi_reason_against(volume, node) {
            return Some(reason);
        }
        let plugin = &volume.plugin_id;
        if node.csi_nodes.get(plugin).is_some_and(|info| !info.healthy) {
            return Some(format!("CSI plugin {plugin} is unhealthy on client {}", node.id));
        }
        if !volume.allows(&claim) {
            let (access, attachment) = (&claim.request.access_mode, &claim.request.attachment_mode);
            return Some(format!("CSI volume {id} has no capability {access}, {attachment}"));
        }
        if !state.can_attach(volume) {
            return Some(format!("CSI volume {id} {UNSCHEDULABLE}"));
        }
        if is_taken(cluster, &claim, node) {
            let kind = if claim.request.read_only { "reader" } else { "writer" };
            return Some(format!("CSI volume {id} has exhausted its available {kind} claims"));
        }
        if state.is_kept_for_readers(&key, &claim, node.id, cluster.removed()) {
            return Some(format!("CSI volume {id} is attached for readers on client {}", node.id));
        }
        if !counted.insert(plugin) {
            return None;
        }
        let new = cluster.new_claims_at(node.id).map(|claim| claim.key(namespace));
        let new = new.chain(group.csi_claims(index).map(|claim| claim.key(namespace)));
        state
            .exceeds_volume_limit(node, plugin, new, cluster.removed())
            .then(|| format!("CSI plugin {plugin} has the maximum number of volumes on client {}", node.id))
    })
}

fn is_taken(cluster: &ClusterView<'_>, claim: &Claim<'_>, node: &Node) -> bool {
    let key = claim.key(&cluster.job().namespace);
    let mut placed = cluster.new_claims_on(&claim.source);
    placed.any(|(other_node, other)| !claim.goes_with(other, *other_node == node.id))
        || cluster.state().staying_claim_against(&key, claim, node.id, cluster.removed()).is_some()
}
