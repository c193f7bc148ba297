//! The rows of CSI volumes and their attachments.

use std::sync::Arc;

use model::codec::encode;
use model::csi::VolumeKey;
use model::id::NodeId;

use super::{RowError, RowKey, read};
use crate::state::State;

pub(super) const VOLUME: u8 = 72;
pub(super) const ATTACHMENT: u8 = 73;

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
            _ => self.attachment(&key.volume_key()?, NodeId(key.id()?)).map(encode),
        }
    }

    pub(super) fn csi_keys(&self) -> impl Iterator<Item = RowKey> + '_ {
        let attachments = self.attachments().map(|(key, node, _)| RowKey::attachment(key, node));
        self.csi.volumes.keys().map(RowKey::csi_volume).chain(attachments)
    }

    pub(super) fn load_csi_row(&mut self, key: &RowKey, value: &[u8]) -> Result<(), RowError> {
        let csi = Arc::make_mut(&mut self.csi);
        if key.tag() == VOLUME {
            csi.put_volume(Arc::new(read(key, value)?));
            return Ok(());
        }
        let (volume, node) =
            key.volume_key().zip(key.id()).ok_or_else(|| RowError::UnknownKey(key.clone()))?;
        csi.set_attachment(&volume, NodeId(node), Some(read(key, value)?));
        Ok(())
    }
}
