//! Deregisters, deletes and detaches CSI volumes.

use std::sync::Arc;
use std::time::Duration;

use controllers::volumes::Errand;
use model::NodeId;
use model::csi::call::{Call, ControllerCall, Reply};
use model::csi::{BEING_DELETED, Secrets, Volume, VolumeKey};
use sorting::Inserted;
use state::{AttachmentChange, AttachmentNews, Operation, State, Table, VolumeChange, VolumeStep};
use tokio::time::Instant;

use crate::Csi;
use crate::requests::error::ApiError;

/// How long a request waits for allocations that are stopping, and for their volumes to be detached.
const LETTING_GO: Duration = Duration::from_secs(10);

impl Csi<'_> {
    /// Forgets a volume and leaves its data. With `force`, a detach that is still owed is given up.
    pub async fn deregister(self, key: VolumeKey, force: bool) -> Result<u64, ApiError> {
        self.let_go(&key, None).await?;
        self.change(VolumeChange::Remove { key, force }).await
    }

    /// Has the plugin delete a volume's data. `secrets` are added to the volume's own. The volume stays marked unless it
    /// is certain that its data is untouched.
    pub async fn delete(self, key: VolumeKey, secrets: Secrets) -> Result<u64, ApiError> {
        let volume = self.let_go(&key, None).await?;
        self.change(VolumeChange::SetDeleting { key: key.clone(), deleting: true }).await?;
        let secrets = Secrets(volume.secrets.0.clone().into_iter().chain(secrets.0).inserted());
        let call = ControllerCall::Delete { external_id: volume.external_id.clone(), secrets };
        let mut may_be_gone = volume.deleting;
        let deleted = self.try_controller(&volume.plugin_id, |can| can.create, call, &mut may_be_gone).await;
        let state = self.app.state();
        // A user may have deregistered it meanwhile, and registered another under its id.
        if state.csi_volume(&key).is_none_or(|now| now.create_index != volume.create_index) {
            return deleted.map(|_| state.index());
        }
        match deleted {
            Ok(_) => self.change(VolumeChange::Remove { key, force: false }).await,
            Err(error) if may_be_gone => {
                Err(ApiError::Internal(format!("{}; volume {} {BEING_DELETED}", error.text(), key.id)))
            }
            Err(error) => {
                self.change(VolumeChange::SetDeleting { key, deleting: false }).await.and(Err(error))
            }
        }
    }

    /// Ends a volume's use on a node whose plugin cannot, or whose controller no longer knows it. The plugin is asked
    /// even if the state has no attachment, because a restored backup may lack one.
    pub async fn detach(self, key: VolumeKey, node: NodeId) -> Result<u64, ApiError> {
        let volume = self.known(&key)?;
        if let Some(user) = user_that_stays(&self.app.state(), &key, Some(node)) {
            return Err(ApiError::Refused(format!(
                "volume in use: {}: stop allocation {user} first",
                key.id
            )));
        }
        let refused = |trouble| ApiError::Internal(format!("volume {} is not detached: {trouble}", key.id));
        if self.app.state().attachment(&key, node).is_some() && !self.app.state().node_is_gone(node) {
            self.ask(node, &Call::Abandon { volume: key.clone() }).await.map_err(refused)?;
        }
        self.suspect(&volume, node).await?;
        self.let_go(&key, Some(node)).await?;
        let errand = {
            let state = self.app.state();
            if state.attachment(&key, node).is_none() {
                return Ok(state.index());
            }
            let step = state.next_volume_step(&key, node).filter(|step| *step == VolumeStep::Detach);
            step.and_then(|step| Errand::of(&state, &(key.clone(), node), step))
        };
        let in_use =
            || ApiError::Refused(format!("volume in use: {}: an allocation has not ended yet", key.id));
        let errand = errand.ok_or_else(in_use)?;
        // The leader repeats this answer for ever, as the specification asks. An operator may know better.
        self.run_errand(&errand)
            .await
            .or_else(|error| if error.not_found { Ok(Reply::Done) } else { Err(refused(error)) })?;
        let changes = errand.outcome(Ok(Reply::Done)).into_iter().collect();
        let tenure = self.app.state().tenure();
        Ok(self.app.operate(Operation::ChangeAttachments { tenure, changes }).await?.index)
    }

    /// Records an attachment to release, if the state has none.
    async fn suspect(self, volume: &Volume, node: NodeId) -> Result<(), ApiError> {
        let (state, id) = (self.app.state(), &volume.id);
        let refused = |why| Err(ApiError::Internal(format!("volume {id} is not detached: {why}")));
        if !state.knows_attachments(&volume.plugin_id) {
            return refused("the servers still wait for the nodes or the controller plugin after a restore");
        }
        if state.attachment(&volume.key(), node).is_some() {
            return Ok(());
        }
        if state.takeover().is_some()
            && state.node(node).and_then(|node| state.unrecorded_attachment(volume, node)).is_none()
        {
            return refused(
                "the servers know of no attachment, and cannot ask, because the node does not run the plugin",
            );
        }
        let changes = vec![AttachmentChange {
            volume: volume.key(),
            node,
            attachment: 0,
            news: AttachmentNews::Suspected,
        }];
        self.app.operate(Operation::ChangeAttachments { tenure: state.tenure(), changes }).await.map(drop)
    }

    fn known(self, key: &VolumeKey) -> Result<Arc<Volume>, ApiError> {
        let volume = self.app.state().csi_volume(key).cloned();
        volume.ok_or_else(|| ApiError::Unknown(format!("volume not found: {}", key.id)))
    }

    /// Waits for a while if the volume is about to be free, on one node or on all. Scripts remove a volume right after
    /// they have stopped its job.
    async fn let_go(self, key: &VolumeKey, node: Option<NodeId>) -> Result<Arc<Volume>, ApiError> {
        let deadline = Instant::now() + LETTING_GO;
        loop {
            let index = {
                let state = self.app.state();
                let mut attachments =
                    state.attachments_of(key).filter(|(at, _)| node.is_none_or(|node| node == *at));
                let mut claims =
                    state.claims_on(key).filter(|(alloc, _)| node.is_none_or(|node| node == alloc.node_id));
                let is_under_way = attachments.any(|(_, attachment)| attachment.trouble.is_none())
                    || claims.next().is_some();
                if !is_under_way || user_that_stays(&state, key, node).is_some() || Instant::now() >= deadline
                {
                    return self.known(key);
                }
                state.table_index(Table::Volumes)
            };
            self.app.tables.changed(&[Table::Volumes], index, deadline).await;
        }
    }

    async fn change(self, change: VolumeChange) -> Result<u64, ApiError> {
        Ok(self.app.operate(Operation::ChangeVolume { change }).await?.index)
    }
}

/// The short id of an allocation that claims the volume and is meant to go on.
fn user_that_stays(state: &State, key: &VolumeKey, node: Option<NodeId>) -> Option<String> {
    let mut users = state.claims_on(key).map(|(alloc, _)| alloc);
    let user = users.find(|alloc| {
        let has_ended = !alloc.task_states.is_empty()
            && alloc.task_states.values().all(|task| task.state == model::TaskRunState::Dead);
        node.is_none_or(|node| node == alloc.node_id)
            && !alloc.terminal()
            && !has_ended
            && state.job(&alloc.job_key()).is_some_and(|job| !job.stop)
    });
    user.map(|alloc| alloc.id.short().to_string())
}
