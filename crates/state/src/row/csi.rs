//! The rows of CSI volumes, their attachments and their snapshots.

use std::sync::Arc;

use model::codec::encode;
use model::csi::VolumeKey;
use model::id::NodeId;

use super::{RowError, RowKey, read};
use crate::state::State;

pub(super) const VOLUME: u8 = 72;
pub(super) const ATTACHMENT: u8 = 73;
pub(super) const SNAPSHOT: u8 = 74;

impl RowKey {
    pub(crate) fn csi_volume(key: &VolumeKey) -> Self {
        RowKey::new(&[&[VOLUME], key.namespace.as_bytes(), &[0], key.id.as_bytes()])
    }

    pub(crate) fn attachment(key: &VolumeKey, node: NodeId) -> Self {
        RowKey::new(&[
            &[ATTACHMENT],
            key.namespace.as_bytes(),
            &[0],
            key.id.as_bytes(),
            &[0],
            node.0.as_bytes(),
        ])
    }

    /// Both ids may have any character, so no separator would do.
    pub(crate) fn csi_snapshot(plugin: &str, id: &str) -> Self {
        RowKey::new(&[&[SNAPSHOT], &(plugin.len() as u64).to_be_bytes(), plugin.as_bytes(), id.as_bytes()])
    }

    fn plugin_and_snapshot(&self) -> Option<(&str, &str)> {
        std::str::from_utf8(self.bytes.get(9..)?).ok()?.split_at_checked(self.number_at(1)?.try_into().ok()?)
    }

    fn volume_key(&self) -> Option<VolumeKey> {
        let end = self.bytes.len().checked_sub(if self.tag() == ATTACHMENT { 17 } else { 0 })?;
        let (namespace, id) = std::str::from_utf8(self.bytes.get(1..end)?).ok()?.split_once('\0')?;
        Some(VolumeKey::new(namespace, id))
    }
}

impl State {
    pub(super) fn csi_row(&self, key: &RowKey) -> Option<Vec<u8>> {
        match key.tag() {
            VOLUME => self.csi_volume(&key.volume_key()?).map(|volume| encode(&**volume)),
            SNAPSHOT => {
                key.plugin_and_snapshot().and_then(|(plugin, id)| self.snapshot_owner(plugin, id)).map(encode)
            }
            _ => self.attachment(&key.volume_key()?, NodeId(key.id()?)).map(encode),
        }
    }

    pub(super) fn csi_keys(&self) -> impl Iterator<Item = RowKey> + '_ {
        let attachments = self.attachments().map(|(key, node, _)| RowKey::attachment(key, node));
        let snapshots = self.csi.snapshot_owners.keys().map(|(plugin, id)| RowKey::csi_snapshot(plugin, id));
        self.csi.volumes.keys().map(RowKey::csi_volume).chain(attachments).chain(snapshots)
    }

    pub(super) fn load_csi_row(&mut self, key: &RowKey, value: &[u8]) -> Result<(), RowError> {
        let csi = Arc::make_mut(&mut self.csi);
        if key.tag() == VOLUME {
            csi.put_volume(Arc::new(read(key, value)?));
            return Ok(());
        }
        if key.tag() == SNAPSHOT {
            let (plugin, id) = key.plugin_and_snapshot().ok_or_else(|| RowError::UnknownKey(key.clone()))?;
            csi.set_snapshot_owner(plugin, id, Some(read(key, value)?));
            return Ok(());
        }
        let (volume, node) =
            key.volume_key().zip(key.id()).ok_or_else(|| RowError::UnknownKey(key.clone()))?;
        csi.set_attachment(&volume, NodeId(node), Some(read(key, value)?));
        Ok(())
    }
}
