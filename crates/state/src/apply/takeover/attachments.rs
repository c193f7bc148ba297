//! Corrects a backup's attachments of CSI volumes by what the nodes and the plugins say.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::csi::{Access, Attachment, Volume, VolumeKey};
use model::takeover::{Mounted, Takeover};
use model::{Allocation, ClientStatus, Node};
use sorting::Inserted;

use crate::apply::Tx;
use crate::{Answer, Event, Rule, Table};

impl Tx<'_> {
    /// Has each attachment confirmed again before the next mount. Returns the plugins that attach volumes.
    pub(super) fn doubt_attachments(&mut self) -> BTreeSet<String> {
        let saved = self.state.clone();
        for (key, node, attachment) in
            saved.attachments().filter(|(.., attachment)| attachment.needs_controller)
        {
            self.set_attachment(key, node, Some(Attachment { granted: Access::None, ..attachment.clone() }));
        }
        let attached = saved.csi_volumes("*", "").filter(|volume| saved.needs_attaching(volume));
        attached.map(|volume| volume.plugin_id.clone()).inserted()
    }

    /// Stores the attachment through which the node has mounted a volume, unless the servers have acted since.
    pub(super) fn take_mount(&mut self, node: &Node, mounted: &Mounted) {
        let is_its = |volume: &&Arc<Volume>| volume.external_id == mounted.external_id && !volume.deleting;
        let Some(volume) = self.state.csi_volume(&mounted.volume).filter(is_its) else {
            return self.change_takeover(|takeover| {
                takeover.unregistered_mounts.push((node.id, mounted.clone()));
                takeover.unregistered_mounts.truncate(Takeover::LISTED_MAX);
            });
        };
        let was_taken = self.was_taken(mounted);
        match self.state.attachment(&mounted.volume, node.id).cloned() {
            Some(own) if own.create_index == mounted.attachment && was_taken => {
                return self.set_attachment(
                    &mounted.volume,
                    node.id,
                    Some(Attachment { releasing: true, ..own }),
                );
            }
            // The servers have given up the mount's attachment. The node knows that only by its own number.
            Some(own)
                if own.create_index > mounted.attachment
                    && (own.releasing && self.has_rule(Rule::LateMountsAreReleased)
                        || self.has_rule(Rule::ReplacedMountsAreReleased)) =>
            {
                let renumbered = Attachment { create_index: mounted.attachment, releasing: true, ..own };
                return self.set_attachment(&mounted.volume, node.id, Some(renumbered));
            }
            Some(own) if own.create_index >= mounted.attachment => return,
            _ => {}
        }
        let Some(unrecorded) = self.state.unrecorded_attachment(volume, node) else { return };
        let asked = if mounted.attached_read_only { Access::Read } else { Access::Write };
        let attachment = Attachment {
            capability: mounted.capability.clone(),
            asked,
            // The controller's answer is lost, so the leader repeats the call.
            granted: if unrecorded.needs_controller { Access::None } else { asked },
            read_only: mounted.attached_read_only,
            releasing: was_taken,
            create_index: mounted.attachment,
            ..unrecorded
        };
        // To detach it from an earlier node of the same machine would take it from this one.
        let is_here = |(_, other): &(_, &Attachment)| other.external_node_id == attachment.external_node_id;
        let earlier: Vec<_> =
            self.state.attachments_of(&mounted.volume).filter(is_here).map(|(at, _)| at).collect();
        earlier.into_iter().for_each(|at| self.set_attachment(&mounted.volume, at, None));
        self.set_attachment(&mounted.volume, node.id, Some(attachment));
    }

    /// Gives a volume that is registered again the attachments that the nodes have reported for it.
    pub(in crate::apply) fn take_mounts_of(&mut self, key: &VolumeKey) {
        let all = self.state.takeover().into_iter().flat_map(|takeover| &takeover.unregistered_mounts);
        let mounts: Vec<_> = all.filter(|(_, mounted)| mounted.volume == *key).cloned().collect();
        if !mounts.is_empty() {
            self.change_takeover(|takeover| {
                takeover.unregistered_mounts.retain(|(_, mounted)| mounted.volume != *key)
            });
        }
        for (node, mounted) in mounts {
            if let Some(node) = self.state.node(node).cloned() {
                self.take_mount(&node, &mounted);
            }
        }
    }

    /// True if the mount's attachment was released while its node was away. To attach the volume again would let a lost
    /// allocation write beside its successor.
    fn was_taken(&self, mounted: &Mounted) -> bool {
        let holders = mounted.holders.iter().filter_map(|id| self.state.alloc(*id));
        let (lost, others): (Vec<_>, Vec<_>) =
            holders.partition(|alloc| alloc.client_status == ClientStatus::Lost);
        let mut claims = lost
            .iter()
            .flat_map(|alloc| alloc.csi_claims())
            .filter(|claim| claim.source == mounted.volume.id);
        others.is_empty() || claims.any(|claim| !claim.goes_with(&claim, true))
    }

    /// An allocation gets a volume only when the older claims against it have ended. So if two rule each other out and
    /// the newer one may have mounted, the older one was lost.
    pub(super) fn settle_claims(&mut self, alloc: &Arc<Allocation>) {
        let mut lost = BTreeSet::new();
        for claim in alloc.csi_claims().filter(|_| alloc.occupies()) {
            let key = claim.key(&alloc.namespace);
            for other in self
                .state
                .claims_against(&key, &claim, alloc.node_id)
                .filter(|other| other.node_id != alloc.node_id)
            {
                let (older, newer) =
                    if other.create_index < alloc.create_index { (other, alloc) } else { (alloc, other) };
                if newer.has_begun() || !older.terminal() || newer.create_index > self.state.restored_index {
                    lost.insert(older.id);
                }
            }
        }
        let lost = lost.into_iter().filter_map(|id| self.state.alloc(id)).filter(|alloc| alloc.occupies());
        for mut alloc in lost.map(|alloc| Allocation::clone(alloc)).collect::<Vec<_>>() {
            self.give_up(&mut alloc, "alloc had lost its volume to a newer one");
            self.put_alloc(Allocation { client_status: ClientStatus::Lost, ..alloc }, true);
        }
    }

    /// Has those of a plugin's attachments released that no node has mounted. It leaves alone the machines that are no
    /// nodes and the volumes that no job uses, because another cluster may use those.
    pub(in crate::apply) fn compare_attachments(
        &mut self,
        plugin_id: &str,
        attached: &[(String, String)],
    ) -> Answer {
        let state = self.state.clone();
        if !state.takeover().is_some_and(|takeover| takeover.unasked_plugins.contains(plugin_id)) {
            return Answer::Done;
        }
        let nodes =
            state.nodes().filter_map(|node| Some((&node.csi_nodes.get(plugin_id)?.node.as_ref()?.id, node)));
        let nodes: BTreeMap<_, _> = nodes.inserted();
        let used = self.used_volumes().into_iter().filter_map(|key| state.csi_volume(&key));
        let volumes: BTreeMap<_, _> = used
            .filter(|volume| volume.plugin_id == plugin_id && !volume.deleting)
            .map(|volume| (&volume.external_id, volume))
            .inserted();
        for (volume, machine) in attached {
            let Some((volume, node)) = volumes.get(volume).zip(nodes.get(machine)) else { continue };
            self.release_unrecorded(&volume.key(), node.id);
        }
        self.change_takeover(|takeover| _ = takeover.unasked_plugins.remove(plugin_id));
        self.announce_volumes();
        Answer::Done
    }

    /// The volumes that a job wants or that an allocation has had.
    fn used_volumes(&self) -> BTreeSet<VolumeKey> {
        let mut used = BTreeSet::new();
        for alloc in self.state.allocs() {
            used.extend(alloc.csi_claims().map(|claim| claim.key(&alloc.namespace)));
        }
        for (_, job, _) in self.state.jobs().filter(|(_, job, _)| !job.stop) {
            for group in job.task_groups.iter().filter(|group| !group.volumes.is_empty()) {
                let claims = (0..group.count.unsigned_abs()).flat_map(|index| group.csi_claims(index));
                used.extend(claims.map(|claim| claim.key(&job.namespace)));
            }
        }
        used
    }

    /// Makes the leader look at every claim and attachment, which it has left alone so far.
    pub(super) fn announce_volumes(&mut self) {
        self.touch_table(Table::Volumes);
        for volume in self.state.csi_volumes("*", "") {
            let key = volume.key();
            let claims = self.state.claims_on(&key).map(|(alloc, _)| alloc.node_id);
            let nodes: BTreeSet<_> =
                claims.chain(self.state.attachments_of(&key).map(|(node, _)| node)).inserted();
            self.events
                .extend(nodes.into_iter().map(|node| Event::VolumeUse { volume: volume.clone(), node }));
        }
    }
}
