//! CSI volumes and their attachments, with the indexes of claims and plugins, which are derived and never stored.

use std::collections::BTreeSet;
use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use model::csi::{Attachment, Volume, VolumeKey};
use model::id::{AllocId, NodeId};
use model::{Allocation, Node};

/// Access mode, attachment mode and `read_only`. Claims of one kind go with the same others.
pub(crate) type ClaimKind = (String, String, bool);
/// Allocations by their create index, so the oldest is first, each with the label of its first block of the kind.
pub(crate) type Holders = OrdMap<(u64, AllocId), String>;

#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Csi {
    pub(crate) volumes: OrdMap<VolumeKey, Arc<Volume>>,
    /// Plugin, external id and volume.
    pub(crate) by_external_id: OrdSet<(String, String, VolumeKey)>,
    /// Namespaces, by plugin and snapshot id.
    pub(crate) snapshot_owners: OrdMap<(String, String), String>,
    pub(crate) attachments: OrdMap<(VolumeKey, NodeId), Arc<Attachment>>,
    pub(crate) attached_to: OrdSet<(NodeId, VolumeKey)>,
    /// The allocations that occupy their nodes and name a volume.
    pub(crate) claims: OrdMap<VolumeKey, OrdMap<ClaimKind, Holders>>,
    /// The same allocations and labels, by volume and node.
    pub(crate) claims_by_node: OrdSet<(VolumeKey, NodeId, AllocId, String)>,
    /// The nodes that report a plugin as a controller.
    pub(crate) controllers: OrdSet<(String, NodeId)>,
    /// The nodes that report a plugin that mounts.
    pub(crate) node_plugins: OrdSet<(String, NodeId)>,
}

impl Csi {
    pub(crate) fn put_volume(&mut self, volume: Arc<Volume>) {
        self.remove_volume(&volume.key());
        self.by_external_id.insert(external(&volume));
        self.volumes.insert(volume.key(), volume);
    }

    pub(crate) fn remove_volume(&mut self, key: &VolumeKey) {
        if let Some(old) = self.volumes.remove(key) {
            self.by_external_id.remove(&external(&old));
        }
    }

    pub(crate) fn set_snapshot_owner(&mut self, plugin: &str, id: &str, namespace: Option<String>) {
        let key = (plugin.to_owned(), id.to_owned());
        match namespace {
            Some(namespace) => self.snapshot_owners.insert(key, namespace),
            None => self.snapshot_owners.remove(&key),
        };
    }

    pub(crate) fn set_attachment(&mut self, key: &VolumeKey, node: NodeId, attachment: Option<Attachment>) {
        match attachment {
            Some(attachment) => {
                self.attached_to.insert((node, key.clone()));
                self.attachments.insert((key.clone(), node), Arc::new(attachment));
            }
            None => {
                self.attached_to.remove(&(node, key.clone()));
                self.attachments.remove(&(key.clone(), node));
            }
        }
    }

    pub(crate) fn add_claims(&mut self, alloc: &Allocation) {
        for (key, kind, label) in claims_of(alloc) {
            self.claims_by_node.insert((key.clone(), alloc.node_id, alloc.id, label.to_owned()));
            let holders = self.claims.entry(key).or_default().entry(kind).or_default();
            holders.insert((alloc.create_index, alloc.id), label.to_owned());
        }
    }

    pub(crate) fn remove_claims(&mut self, alloc: &Allocation) {
        for (key, kind, label) in claims_of(alloc) {
            self.claims_by_node.remove(&(key.clone(), alloc.node_id, alloc.id, label.to_owned()));
            let Some(kinds) = self.claims.get_mut(&key) else { continue };
            let Some(holders) = kinds.get_mut(&kind) else { continue };
            holders.remove(&(alloc.create_index, alloc.id));
            if holders.is_empty() {
                kinds.remove(&kind);
            }
            if kinds.is_empty() {
                self.claims.remove(&key);
            }
        }
    }

    pub(crate) fn change_node(&mut self, old: Option<&Node>, new: Option<&Node>) {
        if let Some(old) = old {
            old.csi_controllers.keys().for_each(|id| drop(self.controllers.remove(&(id.clone(), old.id))));
            old.csi_nodes.keys().for_each(|id| drop(self.node_plugins.remove(&(id.clone(), old.id))));
        }
        if let Some(new) = new {
            self.controllers.extend(new.csi_controllers.keys().map(|id| (id.clone(), new.id)));
            self.node_plugins.extend(new.csi_nodes.keys().map(|id| (id.clone(), new.id)));
        }
    }
}

/// True if the allocation has entries in [`Csi::claims`].
pub(crate) fn holds_claims(alloc: &Allocation) -> bool {
    alloc.occupies() && alloc.csi_claims().next().is_some()
}

/// True if the node has entries in the indexes of plugins.
pub(crate) fn reports_plugins(node: &Node) -> bool {
    !node.csi_controllers.is_empty() || !node.csi_nodes.is_empty()
}

/// The first block of each volume and kind. It stands for the others, which would get the same answers.
fn claims_of(alloc: &Allocation) -> impl Iterator<Item = (VolumeKey, ClaimKind, &str)> {
    let mut seen = BTreeSet::new();
    alloc.csi_claims().filter(|_| alloc.occupies()).filter_map(move |claim| {
        let request = claim.request;
        let kind = (request.access_mode.clone(), request.attachment_mode.clone(), request.read_only);
        seen.insert((claim.source.clone(), kind.clone()))
            .then(|| (claim.key(&alloc.namespace), kind, claim.name))
    })
}

fn external(volume: &Volume) -> (String, String, VolumeKey) {
    (volume.plugin_id.clone(), volume.external_id.clone(), volume.key())
}
