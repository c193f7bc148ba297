//! Decides whose an external id is. A plugin knows no namespaces, so every id that a request passes to it, and every id
//! in its answers, is checked here. See `docs/internals/csi.md`.

use acl::Capability::CsiWriteVolume;
use model::csi::call::{ControllerCall, Reply, Snapshot};
use model::csi::{Secrets, Volume};
use state::{Operation, VolumeChange};

use super::unexpected_reply;
use crate::Csi;
use crate::requests::caller::{Caller, require};
use crate::requests::error::ApiError;
use crate::requests::reader::LIST_VOLUMES;

/// How many pages of snapshots are searched for one that has no recorded owner, and the size of each.
const PAGES_MAX: usize = 100;
const PAGE_ENTRIES: i32 = 1_000;
/// The longest id of a snapshot that is recorded, in bytes. The specification allows plugins 128.
const ID_MAX: usize = 4_096;

impl Csi<'_> {
    /// True if a list may show the caller this external volume.
    pub fn lists_volume(self, caller: &Caller, plugin: &str, id: &str) -> bool {
        may_list(caller, &self.owners(plugin, id))
    }

    /// True if a list may show the caller this snapshot.
    pub fn lists_snapshot(self, caller: &Caller, plugin: &str, snapshot: &Snapshot) -> bool {
        match self.app.state().snapshot_owner(plugin, &snapshot.id) {
            Some(owner) => may_list(caller, std::slice::from_ref(owner)),
            None => self.lists_volume(caller, plugin, &snapshot.external_volume_id),
        }
    }

    /// Requires the rights to the storage that a new volume stands for or copies.
    pub(super) async fn may_define(
        self,
        caller: &Caller,
        volume: &Volume,
        create: bool,
    ) -> Result<(), ApiError> {
        if !create {
            return self.may_use(caller, &volume.plugin_id, &volume.external_id);
        }
        self.may_use(caller, &volume.plugin_id, &volume.clone_id)?;
        self.may_use_snapshot(caller, &volume.plugin_id, &volume.snapshot_id, &volume.secrets).await
    }

    /// Requires `csi-write-volume` in a namespace that has this external volume, if any has.
    pub(super) fn may_use(self, caller: &Caller, plugin: &str, id: &str) -> Result<(), ApiError> {
        may_write(caller, &self.owners(plugin, id))
    }

    /// Requires `csi-write-volume` in a snapshot's namespace. One without a recorded owner belongs with its volume, which
    /// the plugin is asked for.
    pub async fn may_use_snapshot(
        self,
        caller: &Caller,
        plugin: &str,
        id: &str,
        secrets: &Secrets,
    ) -> Result<(), ApiError> {
        if let Some(owner) = self.app.state().snapshot_owner(plugin, id) {
            return may_write(caller, std::slice::from_ref(owner));
        }
        self.may_use(caller, plugin, id)?;
        let cannot_list = self
            .app
            .state()
            .controller_of(plugin)
            .is_ok_and(|controller| !controller.abilities.list_snapshots);
        if id.is_empty() || caller.rights.is_management() || cannot_list {
            return Ok(());
        }
        let mut starting_token = String::new();
        for _ in 0..PAGES_MAX {
            let call = ControllerCall::ListSnapshots {
                max_entries: PAGE_ENTRIES,
                starting_token,
                secrets: secrets.clone(),
            };
            let reply = self.call_controller(plugin, |can| can.list_snapshots, call).await?;
            let Reply::Snapshots { snapshots, next_token } = reply else { return Err(unexpected_reply()) };
            match snapshots.iter().find(|snapshot| snapshot.id == id) {
                Some(found) => return self.may_use(caller, plugin, &found.external_volume_id),
                None if next_token.is_empty() => return Ok(()),
                None => starting_token = next_token,
            }
        }
        require(
            false,
            format!("a management token, because the plugin has more than {PAGES_MAX} pages of snapshots"),
        )
    }

    /// Gives a new snapshot to its volume's namespace. For a name that it knows, a plugin may return another's snapshot.
    pub async fn record_snapshot(
        self,
        caller: &Caller,
        of: &Volume,
        made: &Snapshot,
    ) -> Result<(), ApiError> {
        let owner = self.app.state().snapshot_owner(&of.plugin_id, &made.id).cloned();
        may_write(caller, owner.as_slice())?;
        self.may_use(caller, &of.plugin_id, &made.external_volume_id)?;
        self.set_snapshot_owner(&of.plugin_id, &made.id, Some(&of.namespace)).await
    }

    /// Records the namespace of a new snapshot, or with `None` that it has been deleted.
    pub async fn set_snapshot_owner(
        self,
        plugin: &str,
        id: &str,
        namespace: Option<&String>,
    ) -> Result<(), ApiError> {
        let state = self.app.state();
        if state.snapshot_owner(plugin, id).is_some() == namespace.is_some() {
            return Ok(());
        }
        if !(1..=ID_MAX).contains(&id.len()) {
            return Err(ApiError::Internal(format!(
                "the plugin's id for the snapshot must have 1 to {ID_MAX} bytes"
            )));
        }
        let (plugin_id, id, namespace) = (plugin.to_owned(), id.to_owned(), namespace.cloned());
        let change = VolumeChange::SetSnapshotOwner { plugin_id, id, namespace };
        self.app.operate(Operation::ChangeVolume { change }).await.map(drop)
    }

    /// The namespaces that have this external volume, or else a snapshot with its id, which a plugin may take for it.
    fn owners(self, plugin: &str, id: &str) -> Vec<String> {
        let state = self.app.state();
        let of_volumes: Vec<_> =
            state.names_of_storage(plugin, id).map(|key| key.namespace.clone()).collect();
        if of_volumes.is_empty() {
            Vec::from_iter(state.snapshot_owner(plugin, id).cloned())
        } else {
            of_volumes
        }
    }
}

fn may_list(caller: &Caller, owners: &[String]) -> bool {
    owners.is_empty() || owners.iter().any(|owner| caller.rights.namespace(owner, LIST_VOLUMES))
}

fn may_write(caller: &Caller, owners: &[String]) -> Result<(), ApiError> {
    require(
        owners.is_empty() || owners.iter().any(|owner| caller.rights.namespace(owner, &[CsiWriteVolume])),
        "csi-write-volume in the namespace that already has this external volume or snapshot",
    )
}
