//! Registers and removes CSI volumes.

use std::sync::Arc;

use model::Job;
use model::csi::{Volume, VolumeKey};
use model::id::{AllocId, NodeId};
use sorting::Inserted;

use super::DONE;
use crate::apply::Tx;
use crate::apply::node_evals::is_active;
use crate::command::csi::VolumeChange;
use crate::{Answer, Event, Refusal, RowKey, Seed, State, Table};

impl Tx<'_> {
    pub(super) fn change_volume(&mut self, change: &VolumeChange) -> Result<Answer, Refusal> {
        match change {
            VolumeChange::Put { volume, cas, seed } => self.register_volume(volume, *cas, *seed)?,
            VolumeChange::SetDeleting { key, deleting } => {
                let old = self.known_volume(key)?;
                if *deleting {
                    self.state.check_deletion(&old)?;
                }
                self.put_volume(Volume { deleting: *deleting, ..(*old).clone() });
            }
            VolumeChange::SetSnapshotOwner { plugin_id, id, namespace } => {
                Arc::make_mut(&mut self.state.csi).set_snapshot_owner(plugin_id, id, namespace.clone());
                self.dirty.push(RowKey::csi_snapshot(plugin_id, id));
            }
            VolumeChange::Remove { key, force } => {
                let volume = self.known_volume(key)?;
                self.state.check_unused(key, *force).map_err(refused)?;
                let nodes: Vec<NodeId> = self.state.attachments_of(key).map(|(node, _)| node).collect();
                nodes.into_iter().for_each(|node| self.set_attachment(key, node, None));
                Arc::make_mut(&mut self.state.csi).remove_volume(key);
                self.dirty.push(RowKey::csi_volume(key));
                self.touch_table(Table::Volumes);
                self.events.push(Event::Volume { volume, deleted: true });
            }
        }
        Ok(DONE)
    }

    fn known_volume(&self, key: &VolumeKey) -> Result<Arc<Volume>, Refusal> {
        self.state.csi_volume(key).cloned().ok_or_else(|| refused(format!("volume not found: {}", key.id)))
    }

    fn register_volume(&mut self, volume: &Volume, cas: u64, seed: Seed) -> Result<(), Refusal> {
        let key = volume.key();
        let old = self.state.csi_volume(&key).cloned();
        if old.as_ref().map_or(0, |old| old.modify_index) != cas {
            return Err(refused(format!("volume {} was changed meanwhile; send the request again", key.id)));
        }
        self.state.check_volume(volume)?;
        let (create_index, create_time_ns) =
            old.map_or((self.index, self.now_ns), |old| (old.create_index, old.create_time_ns));
        self.put_volume(Volume { create_index, create_time_ns, ..volume.clone() });
        self.take_mounts_of(&key);
        // A system or sysbatch job has no blocked evaluation for the nodes that it could not use.
        let names = |job: &Job| {
            let mut claims = job.task_groups.iter().flat_map(|group| group.csi_claims(0));
            is_active(job) && !self.has_finished(job) && claims.any(|claim| claim.key(&job.namespace) == key)
        };
        let jobs = self.state.jobs.on_every_node.iter().filter_map(|key| self.state.job(key));
        let jobs = jobs.filter(|job| names(job)).map(|job| (job.key(), Some(job.clone()))).inserted();
        self.evaluate_for_node(NodeId::NIL, jobs, seed);
        Ok(())
    }

    fn put_volume(&mut self, volume: Volume) {
        let volume = Arc::new(Volume { modify_index: self.index, modify_time_ns: self.now_ns, ..volume });
        Arc::make_mut(&mut self.state.csi).put_volume(volume.clone());
        self.dirty.push(RowKey::csi_volume(&volume.key()));
        self.touch_table(Table::Volumes);
        self.note_volumes_freed();
        self.events.push(Event::Volume { volume, deleted: false });
    }
}

fn refused(why: String) -> Refusal {
    Refusal::Volume { why }
}

impl State {
    /// Checks a definition against the state. The servers do that before they call the plugin too.
    ///
    /// # Errors
    /// The reason that it cannot be stored.
    pub fn check_volume(&self, volume: &Volume) -> Result<(), Refusal> {
        if !self.has_namespace(&volume.namespace) {
            return Err(refused(format!(
                "volume {} is in nonexistent namespace {:?}",
                volume.id, volume.namespace
            )));
        }
        let key = volume.key();
        let claimed = self.claims_on(&key).map(|(_, claim)| claim.capability());
        let attached = self.attachments_of(&key).map(|(_, attachment)| attachment.capability.clone());
        if let Some(used) = claimed.chain(attached).find(|used| !volume.capabilities.contains(used)) {
            let (access, attachment) = (used.access_mode, used.attachment_mode);
            return Err(refused(format!(
                "the capability {access}, {attachment} cannot be removed while it is in use"
            )));
        }
        // Each name has its own claims, so one could write beside the other's single writer, or detach it.
        let attaches = self.controllers_of(&volume.plugin_id).any(|controller| controller.abilities.attach);
        let clashes =
            |alias: &&Arc<Volume>| attaches || !alias.is_free_for_all() || !volume.is_free_for_all();
        let known = self.csi_volume(&key).is_some_and(|old| old.capabilities == volume.capabilities);
        match self.aliases_of(volume).find(clashes).filter(|_| !known && !volume.external_id.is_empty()) {
            Some(alias) => {
                Err(Refusal::StorageTaken { external_id: volume.external_id.clone(), by: alias.key() })
            }
            None => Ok(()),
        }
    }

    fn check_deletion(&self, volume: &Volume) -> Result<(), Refusal> {
        if !self.knows_attachments(&volume.plugin_id) {
            return Err(refused(format!(
                "volume {} may be in use: the nodes or its plugin have not reported since the restore",
                volume.id
            )));
        }
        self.check_unused(&volume.key(), false).map_err(refused)?;
        match self.aliases_of(volume).next() {
            Some(alias) => Err(Refusal::StorageShared { with: alias.key() }),
            None => Ok(()),
        }
    }

    fn check_unused(&self, key: &VolumeKey, may_be_attached: bool) -> Result<(), String> {
        let user: Option<AllocId> = self.claims_on(key).next().map(|(alloc, _)| alloc.id);
        if let Some(user) = user {
            return Err(format!("volume in use: {}: allocation {} has not ended", key.id, user.short()));
        }
        match self.attachments_of(key).next().filter(|_| !may_be_attached) {
            Some((node, attachment)) => {
                Err(format!("volume in use: {}: {}", key.id, self.waiting_for_detach(node, attachment)))
            }
            None => Ok(()),
        }
    }
}
