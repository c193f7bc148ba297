//! Records what the leader does to the attachments of CSI volumes, and what other changes mean for volumes.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::csi::{Access, Attachment, Sharing, VolumeKey};
use model::id::{AllocId, NodeId};
use model::plan::{Placement, Plan};
use model::{Allocation, ClientStatus, Node};
use sorting::Inserted;

use super::Tx;
use crate::Rule;
use crate::command::csi::{AttachmentChange, AttachmentNews};
use crate::table::csi::{holds_claims, reports_plugins};
use crate::{Event, RowKey, Table, VOLUMES_CLASS, VolumeStep};

impl Tx<'_> {
    pub(super) fn change_attachment(&mut self, change: &AttachmentChange) {
        let AttachmentChange { volume, node, news, .. } = change;
        if *news == AttachmentNews::StepIsDue {
            return self.take_due_step(volume, *node);
        }
        if *news == AttachmentNews::Suspected {
            return self.release_unrecorded(volume, *node);
        }
        let Some(old) = self
            .state
            .attachment(volume, *node)
            .filter(|attachment| attachment.create_index == change.attachment)
        else {
            return;
        };
        let mut new = old.clone();
        match (news, old.releasing) {
            (AttachmentNews::Attached { granted, publish_context }, false) => {
                (new.granted, new.trouble, new.refused_index) = (old.granted.max(*granted), None, 0);
                new.publish_context.clone_from(publish_context);
            }
            (AttachmentNews::AttachFailed(trouble), false) => {
                new.refused_index = if trouble.permanent { self.index } else { 0 };
                new.trouble = Some(trouble.clone());
            }
            (AttachmentNews::DetachFailed(trouble), true) => new.trouble = Some(trouble.clone()),
            (AttachmentNews::Detached, true) => return self.set_attachment(volume, *node, None),
            _ => return,
        }
        self.set_attachment(volume, *node, Some(new));
    }

    /// Has a volume detached from a node's machine, unless the state has an attachment there.
    pub(super) fn release_unrecorded(&mut self, key: &VolumeKey, node: NodeId) {
        let both = self.state.csi_volume(key).filter(|volume| !volume.deleting).zip(self.state.node(node));
        let Some(new) = both.and_then(|(volume, node)| self.state.unrecorded_attachment(volume, node)) else {
            return;
        };
        // A machine that was set up anew has two nodes.
        if !self
            .state
            .attachments_of(key)
            .any(|(at, other)| at == node || other.external_node_id == new.external_node_id)
        {
            self.set_attachment(key, node, Some(new));
        }
    }

    fn take_due_step(&mut self, volume: &VolumeKey, node: NodeId) {
        if let Some(VolumeStep::Write(mut attachment)) = self.state.next_volume_step(volume, node) {
            if attachment.create_index == 0 {
                attachment.create_index = self.index;
            }
            self.set_attachment(volume, node, Some(*attachment));
        }
    }

    pub(super) fn set_attachment(&mut self, key: &VolumeKey, node: NodeId, attachment: Option<Attachment>) {
        Arc::make_mut(&mut self.state.csi).set_attachment(key, node, attachment);
        self.dirty.push(RowKey::attachment(key, node));
        self.touch_table(Table::Volumes);
        self.events
            .extend(self.state.csi_volume(key).cloned().map(|volume| Event::VolumeUse { volume, node }));
    }

    /// Lets the evaluations that wait for a volume run again.
    pub(super) fn note_volumes_freed(&mut self) {
        self.state.room_freed.insert(VOLUMES_CLASS.to_owned(), self.index);
    }

    /// Announces the claims that a change of an allocation makes, gives up or ends.
    pub(super) fn follow_claims(&mut self, old: Option<&Allocation>, new: &Allocation) {
        if !self.has_rule(Rule::VolumesAreStored) || !old.into_iter().chain([new]).any(holds_claims) {
            return;
        }
        // A claim's wait shows with the volume, and it is read from the tasks' events.
        self.touch_table(Table::Volumes);
        if old.is_some_and(|old| (old.terminal(), old.occupies()) == (new.terminal(), new.occupies())) {
            return;
        }
        if new.terminal() {
            self.note_volumes_freed();
        }
        // A lost allocation has not unmounted. If its node returned before the leader looked, a successor there would
        // keep the attachment and write beside it.
        for claim in new.csi_claims().filter(|_| new.client_status == ClientStatus::Lost) {
            let key = claim.key(&new.namespace);
            // Only a detach cuts the one writer off, so readers on its node cannot keep the attachment.
            let wrote_alone = claim.access() == Access::Write && claim.sharing() == Sharing::OneWriter;
            match self
                .state
                .attachment(&key, new.node_id)
                .filter(|attachment| attachment.asked == Access::Write && !attachment.releasing)
            {
                Some(own) if wrote_alone => {
                    let releasing = Attachment { releasing: true, trouble: None, ..own.clone() };
                    self.set_attachment(&key, new.node_id, Some(releasing));
                }
                // The rest of the node's inventory says who else needs the attachment.
                _ if self.state.node(new.node_id).is_some_and(|node| node.is_awaited()) => {}
                _ => self.take_due_step(&key, new.node_id),
            }
        }
        let volumes = new.csi_claims().filter_map(|claim| self.state.csi_volume(&claim.key(&new.namespace)));
        self.events
            .extend(volumes.map(|volume| Event::VolumeUse { volume: volume.clone(), node: new.node_id }));
    }

    /// Announces the plugins whose instance on a node has changed. `None` stands for a node that is not registered.
    pub(super) fn follow_plugins(&mut self, old: Option<&Node>, new: Option<&Node>) {
        let Some(node) = new.or(old).filter(|_| old.into_iter().chain(new).any(reports_plugins)) else {
            return;
        };
        let instance = |node: Option<&Node>, id: &String| {
            node.map(|node| {
                (node.status, node.csi_controllers.get(id).cloned(), node.csi_nodes.get(id).cloned())
            })
        };
        let ids = old
            .into_iter()
            .chain(new)
            .flat_map(|node| node.csi_controllers.keys().chain(node.csi_nodes.keys()));
        let changed: BTreeSet<_> = ids.filter(|id| instance(old, id) != instance(new, id)).inserted();
        for id in changed {
            self.touch_table(Table::Volumes);
            self.note_volumes_freed();
            self.events.push(Event::Plugin { id: id.clone(), node: node.id });
        }
    }

    /// True if a volume of these placements on one node has gone, or other plans have taken it or the node's room for
    /// it, since the scheduler's snapshot.
    pub(super) fn claim_is_taken(
        &self,
        node: &Node,
        plan: &Plan,
        placements: &[&Placement],
        stopped: &BTreeSet<AllocId>,
    ) -> bool {
        let (state, namespace) = (&*self.state, plan.job.namespace());
        let claims = placements.iter().flat_map(|placement| {
            let group =
                state.job_of_placement(plan, placement).and_then(|job| job.group(&placement.task_group));
            group.into_iter().flat_map(|group| group.csi_claims(placement.index))
        });
        let claims: Vec<_> = claims.collect();
        let mut plugins = BTreeSet::new();
        claims.iter().any(|claim| {
            let key = claim.key(namespace);
            let Some(volume) = state.csi_volume(&key) else { return true };
            let new = claims.iter().map(|claim| claim.key(namespace));
            volume.deleting
                || !volume.allows(claim)
                || state.staying_claim_against(&key, claim, node.id, stopped).is_some()
                || state.is_kept_for_readers(&key, claim, node.id, stopped)
                || plugins.insert(&volume.plugin_id)
                    && state.exceeds_volume_limit(node, &volume.plugin_id, new, stopped)
        })
    }
}
