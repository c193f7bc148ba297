//! Whether each claim may be mounted, and what it waits for.

use model::Allocation;
use model::csi::grant::{Grant, Mount, NodeVolumes, Verdict};
use model::csi::{Attachment, Claim, Trouble, VOLUME_DETAIL, Volume, VolumeKey, WAITING_EVENT};
use model::id::{AllocId, NodeId};

use super::steps::is_refused;
use crate::State;

impl State {
    /// What a node's agent is told about its volumes.
    pub fn volumes_for_agent(&self, node: NodeId) -> NodeVolumes {
        let allocs = self.allocs_for_agent(node).take_while(|_| !self.csi.claims.is_empty());
        let grants = allocs.filter(|alloc| alloc.occupies()).flat_map(|alloc| {
            alloc.csi_claims().map(|claim| Grant {
                alloc_id: alloc.id,
                name: claim.name.to_owned(),
                volume: claim.key(&alloc.namespace),
                verdict: self.verdict_on(alloc, &claim),
            })
        });
        let releasing = self.volumes_attached_to(node).filter_map(|key| {
            let attachment = self.attachment(key, node).filter(|attachment| attachment.releasing)?;
            Some((key.clone(), attachment.create_index))
        });
        NodeVolumes { grants: grants.collect(), releasing: releasing.collect() }
    }

    /// Why a claim is not mounted or not given back yet, as a sentence: what the servers know, or else what the node
    /// has reported. `None` if nothing has gone wrong.
    pub fn volume_wait(&self, alloc: &Allocation, claim: &Claim<'_>) -> Option<String> {
        if !alloc.occupies() {
            return None;
        }
        if let Verdict::Hindered(trouble) = self.verdict_on(alloc, claim)
            && !alloc.terminal()
        {
            return Some(trouble.about(&claim.source));
        }
        let mut events = alloc.task_states.iter().filter_map(|(_, task)| task.events.last());
        let event = events.find(|event| {
            event.kind == WAITING_EVENT && event.details.get(VOLUME_DETAIL) == Some(&claim.source)
        })?;
        Some(event.display_message.clone())
    }

    /// All that a volume waits for: the node, the allocation unless the volume is being detached, and the sentence.
    pub fn waits_of<'a>(
        &'a self,
        key: &'a VolumeKey,
    ) -> impl Iterator<Item = (NodeId, Option<AllocId>, String)> {
        let releasing = self.attachments_of(key).filter(|(_, attachment)| attachment.releasing);
        let detaches =
            releasing.filter_map(|(node, own)| Some((node, None, own.trouble.as_ref()?.about(&key.id))));
        let claims = self.claims_on(key);
        detaches.chain(
            claims
                .filter_map(|(own, claim)| Some((own.node_id, Some(own.id), self.volume_wait(own, &claim)?))),
        )
    }

    fn verdict_on(&self, alloc: &Allocation, claim: &Claim<'_>) -> Verdict {
        let (key, node) = (claim.key(&alloc.namespace), alloc.node_id);
        let Some(volume) = self.csi_volume(&key) else {
            return Verdict::Hindered(Trouble::new("waiting for the volume", "it is not registered"));
        };
        if let Some(older) = self.older_claim_against(alloc, claim) {
            let why = format!("allocation {} still has it", older.short());
            return Verdict::Hindered(Trouble::new("waiting for its turn", why));
        }
        let Some(attachment) = self.attachment(&key, node) else {
            return self.new_attachment(volume, claim, node).map_or_else(Verdict::Hindered, |new| match self
                .writer_ahead(alloc, claim, &new)
                .filter(|writer| *writer != alloc.id)
            {
                Some(writer) => {
                    let why = format!("allocation {} writes on this node, and gets it first", writer.short());
                    Verdict::Hindered(Trouble::new("waiting for its turn", why))
                }
                None => Verdict::Attaching,
            });
        };
        if attachment.releasing
            || !attachment.suits(claim)
            || self.writer_ahead(alloc, claim, attachment).is_some()
        {
            return Verdict::Hindered(self.waiting_for_detach(node, attachment));
        }
        if let Some(trouble) = self.attachment_in_the_way(volume, claim, node) {
            return Verdict::Hindered(trouble);
        }
        if claim.access() <= attachment.granted {
            return Verdict::Mount(Box::new(mount(volume, attachment, claim)));
        }
        let trouble =
            attachment.trouble.as_ref().filter(|own| !own.permanent || is_refused(attachment, alloc));
        trouble.cloned().map_or(Verdict::Attaching, Verdict::Hindered)
    }
}

fn mount(volume: &Volume, attachment: &Attachment, claim: &Claim<'_>) -> Mount {
    Mount {
        plugin_id: volume.plugin_id.clone(),
        external_id: volume.external_id.clone(),
        attachment: attachment.create_index,
        capability: attachment.capability.clone(),
        attached_read_only: attachment.read_only,
        read_only: claim.request.read_only,
        options: volume.options_for(claim),
        secrets: volume.secrets.clone(),
        volume_context: volume.context.clone(),
        publish_context: attachment.publish_context.clone(),
        expand_to: volume.expand_on_nodes.then_some((volume.capacity, volume.capacity_max)),
    }
}
