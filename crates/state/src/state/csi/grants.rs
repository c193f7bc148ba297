//! Whether each claim may be mounted, and what it waits for.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::csi::grant::{Grant, Granted, Mount, NodeVolumes, Verdict};
use model::csi::{Attachment, Claim, Trouble, VOLUME_DETAIL, Volume, VolumeKey};
use model::id::{AllocId, NodeId};
use model::{Allocation, EventKind};

use super::steps::is_refused;
use crate::State;

impl State {
    /// What a node's agent is told about its volumes.
    pub fn volumes_for_agent(&self, node: NodeId) -> NodeVolumes {
        let allocs = self.allocs_for_agent(node).take_while(|_| !self.csi.claims.is_empty());
        let (mut grants, mut mounts, mut options) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
        for alloc in allocs.filter(|alloc| alloc.occupies()) {
            let mut uses = BTreeSet::new();
            for claim in alloc
                .csi_claims()
                .filter(|claim| uses.insert((claim.source.clone(), claim.request.read_only)))
            {
                let verdict = match self.may_mount(alloc, &claim) {
                    Ok((volume, attachment)) => Verdict::Mount(Granted {
                        volume: mounts
                            .entry(volume.key())
                            .or_insert_with(|| mount(volume, attachment))
                            .clone(),
                        read_only: claim.request.read_only,
                        // The allocations of a group point at one block.
                        own_options: claim.request.mount_options.as_ref().map(|requested| {
                            options
                                .entry(std::ptr::from_ref(requested))
                                .or_insert_with(|| Arc::new(requested.clone()))
                                .clone()
                        }),
                    }),
                    Err(trouble) => trouble.map_or(Verdict::Attaching, Verdict::Hindered),
                };
                let (name, volume) = (claim.name.to_owned(), claim.key(&alloc.namespace));
                grants.push(Grant { alloc_id: alloc.id, name, volume, verdict });
            }
        }
        let releasing = self.volumes_attached_to(node).filter_map(|key| {
            let attachment = self.attachment(key, node).filter(|attachment| attachment.releasing)?;
            Some((key.clone(), attachment.create_index))
        });
        NodeVolumes { grants, releasing: releasing.collect() }
    }

    /// Why a claim is not mounted or not given back yet, as a sentence: what the servers know, or else what the node
    /// has reported. `None` if nothing has gone wrong.
    pub fn volume_wait(&self, alloc: &Allocation, claim: &Claim<'_>) -> Option<String> {
        if !alloc.occupies() {
            return None;
        }
        if let Err(Some(trouble)) = self.may_mount(alloc, claim)
            && !alloc.terminal()
            && !self.runs_beside_release(alloc, claim)
        {
            return Some(trouble.about(&claim.source));
        }
        let mut events = alloc.task_states.iter().filter_map(|(_, task)| task.events.last());
        let event = events.find(|event| {
            event.kind == EventKind::WaitingForVolume
                && event.details.get(VOLUME_DETAIL) == Some(&claim.source)
        })?;
        Some(event.display_message.clone())
    }

    /// All that a volume waits for: the node, the allocation unless the volume is being detached, and the sentence.
    pub fn waits_of<'a>(
        &'a self,
        key: &'a VolumeKey,
    ) -> impl Iterator<Item = (NodeId, Option<AllocId>, String)> {
        let releasing = self.attachments_of(key).filter(|(_, attachment)| attachment.releasing);
        let detaches = releasing
            .filter_map(|(node, attachment)| Some((node, None, attachment.trouble.as_ref()?.about(&key.id))));
        let claims = self.claims_on(key);
        detaches.chain(claims.filter_map(|(alloc, claim)| {
            Some((alloc.node_id, Some(alloc.id), self.volume_wait(alloc, &claim)?))
        }))
    }

    /// The error is `None` while the leader attaches the volume and nothing has gone wrong.
    fn may_mount(
        &self,
        alloc: &Allocation,
        claim: &Claim<'_>,
    ) -> Result<(&Volume, &Attachment), Option<Trouble>> {
        let (key, node) = (claim.key(&alloc.namespace), alloc.node_id);
        let Some(volume) = self.csi_volume(&key) else {
            return Err(Some(Trouble::new("waiting for the volume", "it is not registered")));
        };
        if let Some(older) = self.older_claim_against(alloc, claim) {
            let why = format!("allocation {} still has it", older.short());
            return Err(Some(Trouble::new("waiting for its turn", why)));
        }
        let Some(attachment) = self.attachment(&key, node) else {
            let new = self.new_attachment(volume, claim, node)?;
            return Err(self.writer_ahead(alloc, claim, &new).filter(|writer| *writer != alloc.id).map(
                |writer| {
                    let why = format!("allocation {} writes on this node, and gets it first", writer.short());
                    Trouble::new("waiting for its turn", why)
                },
            ));
        };
        if attachment.releasing
            || !attachment.suits(claim)
            || self.writer_ahead(alloc, claim, attachment).is_some()
        {
            return Err(Some(self.waiting_for_detach(node, attachment)));
        }
        if let Some(trouble) = self.attachment_in_the_way(volume, claim, node) {
            return Err(Some(trouble));
        }
        if claim.access() <= attachment.granted {
            return Ok((volume, attachment));
        }
        let trouble =
            attachment.trouble.as_ref().filter(|trouble| !trouble.permanent || is_refused(attachment, alloc));
        Err(trouble.cloned())
    }
}

fn mount(volume: &Volume, attachment: &Attachment) -> Arc<Mount> {
    Arc::new(Mount {
        plugin_id: volume.plugin_id.clone(),
        external_id: volume.external_id.clone(),
        attachment: attachment.create_index,
        capability: attachment.capability.clone(),
        attached_read_only: attachment.read_only,
        read_only: false,
        options: volume.mount_options.clone(),
        secrets: volume.secrets.clone(),
        volume_context: volume.context.clone(),
        publish_context: attachment.publish_context.clone(),
        expand_to: volume.expand_on_nodes.then_some((volume.capacity, volume.capacity_max)),
    })
}
