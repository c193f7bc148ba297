//! The rows of the service mesh.

use std::sync::Arc;

use model::codec::encode;

use super::{RowError, RowKey, read};
use crate::State;

pub(super) const MESH: u8 = 81;

impl RowKey {
    /// `key` is that of an intention, or empty for the authority.
    pub(crate) fn mesh(key: &str) -> Self {
        RowKey::new(&[&[MESH], key.as_bytes()])
    }
}

impl State {
    pub(super) fn mesh_row(&self, key: &RowKey) -> Option<Vec<u8>> {
        match str::from_utf8(&key.bytes[1..]).ok()? {
            "" => self.mesh.authority.as_deref().map(encode),
            name => {
                let found = self.mesh.intentions.get(name).or_else(|| self.mesh.set_aside.get(name));
                found.map(|intention| encode(&**intention))
            }
        }
    }

    pub(super) fn mesh_keys(&self) -> impl Iterator<Item = RowKey> {
        self.mesh
            .authority
            .iter()
            .map(|_| "")
            .chain(self.mesh.set_aside.names().map(String::as_str))
            .chain(self.mesh.intentions.names().map(String::as_str))
            .map(RowKey::mesh)
    }

    pub(super) fn load_mesh_row(&mut self, key: &RowKey, value: &[u8]) -> Result<(), RowError> {
        let mesh = Arc::make_mut(&mut self.mesh);
        match str::from_utf8(&key.bytes[1..]).map_err(|_| RowError::UnknownKey(key.clone()))? {
            "" => mesh.authority = Some(Arc::new(read(key, value)?)),
            name => mesh.set_intention(name, Some(Arc::new(read(key, value)?))),
        }
        Ok(())
    }
}
