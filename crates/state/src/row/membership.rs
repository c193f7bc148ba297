//! The rows of the cluster's CA, members, join tokens and removed keys.

use std::sync::Arc;

use model::NodeId;
use model::codec::encode;

use super::{RowError, RowKey, read};
use crate::State;

pub(super) const CA: u8 = 82;
pub(super) const MACHINE: u8 = 83;
pub(super) const JOIN_TOKEN: u8 = 84;
pub(super) const REMOVED_KEY: u8 = 85;

impl RowKey {
    pub(crate) fn cluster_ca() -> Self {
        RowKey::new(&[&[CA]])
    }

    pub(crate) fn machine(id: NodeId) -> Self {
        RowKey::of_id(MACHINE, id.0)
    }

    pub(crate) fn removed_key(id: NodeId) -> Self {
        RowKey::of_id(REMOVED_KEY, id.0)
    }

    pub(crate) fn join_token(secret_hash: &str) -> Self {
        RowKey::new(&[&[JOIN_TOKEN], secret_hash.as_bytes()])
    }
}

impl State {
    pub(super) fn membership_row(&self, key: &RowKey) -> Option<Vec<u8>> {
        match key.tag() {
            CA => self.membership.ca.as_deref().map(encode),
            MACHINE => self.machine(NodeId(key.id()?)).map(|machine| encode(&**machine)),
            REMOVED_KEY => self.removed_key(NodeId(key.id()?)).map(encode),
            _ => self
                .membership
                .tokens
                .get(str::from_utf8(&key.bytes[1..]).ok()?)
                .map(|token| encode(&**token)),
        }
    }

    pub(super) fn membership_keys(&self) -> impl Iterator<Item = RowKey> {
        let ca = self.membership.ca.iter().map(|_| RowKey::cluster_ca());
        ca.chain(self.membership.machines.keys().copied().map(RowKey::machine))
            .chain(self.membership.tokens.keys().map(|hash| RowKey::join_token(hash)))
            .chain(self.membership.removed_keys.keys().copied().map(RowKey::removed_key))
    }

    pub(super) fn load_membership_row(&mut self, key: &RowKey, value: &[u8]) -> Result<(), RowError> {
        let membership = Arc::make_mut(&mut self.membership);
        let unknown = || RowError::UnknownKey(key.clone());
        match key.tag() {
            CA => membership.ca = Some(Arc::new(read(key, value)?)),
            MACHINE => {
                membership
                    .machines
                    .insert(NodeId(key.id().ok_or_else(unknown)?), Arc::new(read(key, value)?));
            }
            REMOVED_KEY => {
                membership.removed_keys.insert(NodeId(key.id().ok_or_else(unknown)?), read(key, value)?);
            }
            _ => {
                let hash = str::from_utf8(&key.bytes[1..]).map_err(|_| unknown())?;
                membership.tokens.insert(hash.to_owned(), Arc::new(read(key, value)?));
            }
        }
        Ok(())
    }
}
