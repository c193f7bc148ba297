//! Queries of CSI volumes and their attachments. See `docs/internals/csi.md`.

mod claims;
mod grants;
mod placing;
pub(crate) mod plugins;
pub(crate) mod steps;

use std::sync::Arc;

use model::csi::{Attachment, Volume, VolumeKey};
use model::id::NodeId;
use model::{Allocation, Node};

use super::State;
use crate::table::csi::{Csi, holds_claims, reports_plugins};

/// Stands among the node classes that gain capacity, for a change that may let a job have a volume.
pub const VOLUMES_CLASS: &str = "csi-volumes";

const LAST_NODE: NodeId = NodeId(uuid::Uuid::max());

impl State {
    pub fn csi_volume(&self, key: &VolumeKey) -> Option<&Arc<Volume>> {
        self.csi.volumes.get(key)
    }

    /// The volumes whose id starts with `prefix`, by namespace and id. The namespace `*` stands for all.
    pub fn csi_volumes<'a>(
        &'a self,
        namespace: &'a str,
        prefix: &'a str,
    ) -> impl Iterator<Item = &'a Arc<Volume>> {
        let everywhere = namespace == "*";
        let first = if everywhere { VolumeKey::default() } else { VolumeKey::new(namespace, prefix) };
        let volumes = self.csi.volumes.range(first..).map(|(_, volume)| volume);
        volumes
            .take_while(move |volume| {
                everywhere || volume.namespace == namespace && volume.id.starts_with(prefix)
            })
            .filter(move |volume| volume.id.starts_with(prefix))
    }

    /// The other volumes that stand for the same storage.
    pub fn aliases_of<'a>(&'a self, volume: &'a Volume) -> impl Iterator<Item = &'a Arc<Volume>> {
        let names = self.names_of_storage(&volume.plugin_id, &volume.external_id);
        names.filter(|key| **key != volume.key()).filter_map(|key| self.csi_volume(key))
    }

    /// The volumes that are registered with this external id.
    pub fn names_of_storage<'a>(
        &'a self,
        plugin: &'a str,
        id: &'a str,
    ) -> impl Iterator<Item = &'a VolumeKey> {
        let later = self.csi.by_external_id.range((plugin.to_owned(), id.to_owned(), VolumeKey::default())..);
        later
            .take_while(move |(plugin_id, external, _)| plugin_id == plugin && external == id)
            .map(|(.., key)| key)
    }

    /// The namespace in which a snapshot was made, if these servers have recorded that.
    pub fn snapshot_owner(&self, plugin: &str, id: &str) -> Option<&String> {
        self.csi.snapshot_owners.get(&(plugin.to_owned(), id.to_owned()))
    }

    fn first_volume_of(&self, plugin: &str) -> Option<&Arc<Volume>> {
        let (own, _, key) =
            self.csi.by_external_id.get_next(&(plugin.to_owned(), String::new(), VolumeKey::default()))?;
        self.csi_volume(key).filter(|_| own == plugin)
    }

    /// The ids of the plugins that volumes name, in order.
    pub(crate) fn plugins_of_volumes(&self) -> impl Iterator<Item = &String> {
        let after = |id: &String| (format!("{id}\0"), String::new(), VolumeKey::default());
        let first = self.csi.by_external_id.get_min().map(|(plugin, ..)| plugin);
        std::iter::successors(first, move |id| Some(&self.csi.by_external_id.get_next(&after(id))?.0))
    }

    pub fn attachment(&self, key: &VolumeKey, node: NodeId) -> Option<&Attachment> {
        self.csi.attachments.get(&(key.clone(), node)).map(|attachment| &**attachment)
    }

    /// A volume's attachments, by node.
    pub fn attachments_of(&self, key: &VolumeKey) -> impl Iterator<Item = (NodeId, &Attachment)> + use<'_> {
        let own = self.csi.attachments.range((key.clone(), NodeId::NIL)..=(key.clone(), LAST_NODE));
        own.map(|((_, node), attachment)| (*node, &**attachment))
    }

    /// All attachments, by volume and node.
    pub fn attachments(&self) -> impl Iterator<Item = (&VolumeKey, NodeId, &Attachment)> {
        self.csi.attachments.iter().map(|((key, node), attachment)| (key, *node, &**attachment))
    }

    /// The volumes that have an attachment on a node.
    pub fn volumes_attached_to(&self, node: NodeId) -> impl Iterator<Item = &VolumeKey> {
        let from = self.csi.attached_to.range((node, VolumeKey::default())..);
        from.take_while(move |(at, _)| *at == node).map(|(_, key)| key)
    }

    /// The index of the last change that may let a job have a volume; 0 without one.
    pub fn volumes_freed_index(&self) -> u64 {
        self.room_freed.get(VOLUMES_CLASS).copied().unwrap_or(0)
    }

    pub(crate) fn index_claims(&mut self, old: Option<&Allocation>, new: Option<&Allocation>) {
        if let Some(old) = old.filter(|old| holds_claims(old)) {
            Arc::make_mut(&mut self.csi).remove_claims(old);
        }
        if let Some(new) = new.filter(|new| holds_claims(new)) {
            Arc::make_mut(&mut self.csi).add_claims(new);
        }
    }

    pub(crate) fn index_plugins(&mut self, old: Option<&Node>, new: Option<&Node>) {
        if old.into_iter().chain(new).any(reports_plugins) {
            Arc::make_mut(&mut self.csi).change_node(old, new);
        }
    }

    /// The tables with their indexes of claims and plugins built from nothing.
    pub(crate) fn reindexed_csi(&self) -> Csi {
        let (claims, claims_by_node, controllers, node_plugins) = Default::default();
        let mut csi = Csi { claims, claims_by_node, controllers, node_plugins, ..(*self.csi).clone() };
        self.allocs().for_each(|alloc| csi.add_claims(alloc));
        self.nodes().for_each(|node| csi.change_node(None, Some(node)));
        csi
    }
}
