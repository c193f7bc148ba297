//! What rules a node out for a new claim. The scheduler asks this, and applying its plan asks again.

use std::collections::BTreeSet;

use model::Node;
use model::csi::{Claim, VolumeKey};
use model::id::{AllocId, NodeId};
use sorting::Inserted;

use crate::State;

impl State {
    /// True if the node would have more volumes of the plugin than it allows, once it has the `new` ones.
    pub fn exceeds_volume_limit(
        &self,
        node: &Node,
        plugin: &str,
        new: impl Iterator<Item = VolumeKey>,
        leaving: &BTreeSet<AllocId>,
    ) -> bool {
        let info = node.csi_nodes.get(plugin).and_then(|plugin| plugin.node.as_ref());
        let Some(limit) = info.map(|info| info.max_volumes).filter(|limit| (1..i64::MAX).contains(limit))
        else {
            return false;
        };
        let held = self.staying_claims(node.id, leaving).map(|(key, _)| key);
        let keys: BTreeSet<_> = held.chain(new).inserted();
        let volumes = keys.iter().filter_map(|key| self.csi_volume(key));
        volumes.filter(|volume| volume.plugin_id == plugin).count() as i64 > limit
    }

    /// True if the node's attachment cannot serve this claim, and allocations that go on running keep it.
    pub fn is_kept_for_readers(
        &self,
        key: &VolumeKey,
        claim: &Claim<'_>,
        node: NodeId,
        leaving: &BTreeSet<AllocId>,
    ) -> bool {
        self.attachment(key, node).is_some_and(|attachment| {
            !attachment.releasing
                && !attachment.suits(claim)
                && self
                    .staying_claims(node, leaving)
                    .any(|(claimed, other)| claimed == *key && attachment.suits(&other))
        })
    }

    fn staying_claims<'a>(
        &'a self,
        node: NodeId,
        leaving: &'a BTreeSet<AllocId>,
    ) -> impl Iterator<Item = (VolumeKey, Claim<'a>)> {
        let staying =
            self.allocs_of_node(node).filter(|alloc| !alloc.terminal() && !leaving.contains(&alloc.id));
        staying.flat_map(|alloc| alloc.csi_claims().map(|claim| (claim.key(&alloc.namespace), claim)))
    }
}
