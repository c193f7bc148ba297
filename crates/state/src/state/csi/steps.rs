//! What has to happen next between one volume and one node. The leader and `apply` both ask this.

use model::csi::{Access, Attachment, Claim, Sharing, Trouble, Volume, VolumeKey};
use model::id::NodeId;
use model::injected_faults::{self, Bug};
use model::job::MountOptions;
use model::{Allocation, ClientStatus, Node};

use crate::State;

#[derive(Debug, Clone, PartialEq)]
pub enum VolumeStep {
    /// Write this attachment: a new one, one that asks for more, or one that is being released.
    Write(Box<Attachment>),
    /// Ask the controller for what the attachment's `asked` says.
    Attach(MountOptions),
    /// Ask the node whether it has let go, unless it is gone. Then have the controller detach.
    Detach,
}

impl State {
    /// `None` if nothing is to do until something changes.
    pub fn next_volume_step(&self, key: &VolumeKey, node: NodeId) -> Option<VolumeStep> {
        let volume = self.csi_volume(key)?;
        let write = |attachment| Some(VolumeStep::Write(Box::new(attachment)));
        let Some(attachment) = self.attachment(key, node) else {
            let mut claims = self.admitted_claims(key, node).filter(|(alloc, _)| !alloc.terminal());
            return write(claims.find_map(|(alloc, claim)| {
                let new = self.new_attachment(volume, &claim, node).ok()?;
                self.writer_ahead(alloc, &claim, &new).is_none().then_some(new)
            })?);
        };
        if attachment.releasing {
            return Some(VolumeStep::Detach);
        }
        if !self.is_needed(key, node, attachment) {
            return write(Attachment { releasing: true, trouble: None, ..attachment.clone() });
        }
        let waiting = self.admitted_claims(key, node).filter(|(alloc, claim)| {
            !alloc.terminal()
                && attachment.suits(claim)
                && claim.access() > attachment.granted
                && !is_refused(attachment, alloc)
                && self.attachment_in_the_way(volume, claim, node).is_none()
        });
        let (_, claim) = waiting.max_by_key(|(_, claim)| claim.access())?;
        let wanted = claim.access();
        if wanted <= attachment.asked {
            // After a restore, a node that is away may still have a mount from before its volume went elsewhere.
            return (!self.node_is_gone(node)).then(|| VolumeStep::Attach(volume.options_for(&claim)));
        }
        let granted = if attachment.needs_controller { attachment.granted } else { wanted };
        write(Attachment { asked: wanted, granted, ..attachment.clone() })
    }

    /// True if the node is down, disconnected or purged, so that it cannot confirm anything.
    pub fn node_is_gone(&self, node: NodeId) -> bool {
        self.node(node).is_none_or(|node| node.is_unreachable())
    }

    /// Only the claims that it suits keep an attachment, so that a writer after readers gets a new one.
    fn is_needed(&self, key: &VolumeKey, node: NodeId, attachment: &Attachment) -> bool {
        !attachment.releasing
            && self.admitted_claims(key, node).any(|(alloc, claim)| {
                attachment.suits(&claim) && self.writer_ahead(alloc, &claim, attachment).is_none()
            })
    }

    /// True if the allocation has its volume already, while another node is still giving it back. That happens when
    /// a node reports an old mount late after a restore.
    pub(super) fn runs_beside_release(&self, alloc: &Allocation, claim: &Claim<'_>) -> bool {
        let key = claim.key(&alloc.namespace);
        alloc.client_status == ClientStatus::Running
            && self
                .attachment(&key, alloc.node_id)
                .is_some_and(|own| self.is_needed(&key, alloc.node_id, own))
            && self.attachments_of(&key).any(|(node, other)| {
                !self.is_needed(&key, node, other)
                    && other.trouble.as_ref().is_none_or(|trouble| !trouble.permanent)
            })
    }

    /// The attachment that a claim needs on a node that has none. Its `create_index` is not set.
    pub(super) fn new_attachment(
        &self,
        volume: &Volume,
        claim: &Claim<'_>,
        node: NodeId,
    ) -> Result<Attachment, Trouble> {
        if let Some(trouble) = self.attachment_in_the_way(volume, claim, node) {
            return Err(trouble);
        }
        let reported = self
            .node(node)
            .filter(|node| !node.is_down())
            .and_then(|node| node.csi_nodes.get(&volume.plugin_id));
        let Some(info) = reported.and_then(|plugin| plugin.node.as_ref()) else {
            let why = format!("the node plugin {:?} does not run on this node", volume.plugin_id);
            return Err(Trouble::new("waiting for the plugin", why));
        };
        let needs_controller = self.needs_attaching(volume);
        let capability = volume.capability_to_attach(claim);
        // A writer may join a reader on its node at any time.
        let has_many_writers =
            matches!(Sharing::of(&capability.access_mode), Some(Sharing::Writers | Sharing::OneNode));
        let asked = if has_many_writers { Access::Write } else { claim.access() };
        let mut controllers = self.controllers_of(&volume.plugin_id);
        Ok(Attachment {
            external_node_id: info.id.clone(),
            capability,
            asked,
            read_only: needs_controller
                && asked == Access::Read
                && controllers.all(|controller| controller.abilities.read_only_attach),
            granted: if needs_controller { Access::None } else { asked },
            needs_controller,
            ..Attachment::default()
        })
    }

    /// An attachment that the storage provider may have without the servers' knowledge, and that is to be released.
    /// `None` if the node does not say what the provider calls it.
    pub fn unrecorded_attachment(&self, volume: &Volume, node: &Node) -> Option<Attachment> {
        Some(Attachment {
            external_node_id: node.csi_nodes.get(&volume.plugin_id)?.node.as_ref()?.id.clone(),
            capability: volume.capabilities.first().cloned().unwrap_or_default(),
            asked: Access::Write,
            needs_controller: self.needs_attaching(volume),
            releasing: true,
            create_index: self.index,
            ..Attachment::default()
        })
    }

    /// Why an attachment on another node rules out that this claim gets the volume.
    pub(super) fn attachment_in_the_way(
        &self,
        volume: &Volume,
        claim: &Claim<'_>,
        node: NodeId,
    ) -> Option<Trouble> {
        if injected_faults::is_active(Bug::AttachedBeforeDetach) {
            return None;
        }
        let key = volume.key();
        let others = || self.attachments_of(&key).filter(|(other, _)| *other != node);
        let spreads = |other: &Attachment| {
            claim.sharing().spans_nodes()
                && other.sharing().spans_nodes()
                && other.capability.attachment_mode == claim.request.attachment_mode
        };
        // All attachments of a volume go with each other, so the first stands for the rest.
        let exclusive = others().next().filter(|(_, other)| !spreads(other));
        // A writer that was lost may still be writing. One that has ended has unmounted, and readers may keep its
        // attachment. An attachment for many writers may have served a lost single one, which has it released.
        let lost_writer = |(other_node, other): &(NodeId, &Attachment)| {
            other.asked == Access::Write
                && (other.releasing || [claim.sharing(), other.sharing()].contains(&Sharing::OneWriter))
                && (self.node_is_gone(*other_node) || !self.is_needed(&key, *other_node, other))
        };
        let writes_alone = claim.access() == Access::Write && !volume.is_free_for_all();
        let (other_node, other) =
            exclusive.or_else(|| others().take_while(|_| writes_alone).find(lost_writer))?;
        Some(self.waiting_for_detach(other_node, other))
    }

    pub(crate) fn waiting_for_detach(&self, node: NodeId, attachment: &Attachment) -> Trouble {
        let name = self.node(node).map_or_else(|| node.short().to_string(), |node| node.name.clone());
        let why =
            attachment.trouble.as_ref().map_or_else(|| "it is still attached".to_owned(), Trouble::to_string);
        Trouble::new(&format!("waiting for it to be detached from node {name}"), why)
    }
}

/// True if the controller has refused for good since the allocation was placed. A later one causes another attempt.
pub(super) fn is_refused(attachment: &Attachment, alloc: &Allocation) -> bool {
    alloc.create_index < attachment.refused_index
}
