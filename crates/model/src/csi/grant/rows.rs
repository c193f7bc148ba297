//! A node's volumes as rows that can change one by one. What grants share is a row of its own.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Grant, Granted, Mount, NodeVolumes, Verdict};
use crate::codec::{digest, encode};
use crate::csi::VolumeKey;
use crate::id::AllocId;
use crate::job::MountOptions;

pub type Rows = BTreeMap<Key, Row>;

/// A row's new value; `None` removes it.
pub type Change = (Key, Option<Row>);

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Key {
    Volume(VolumeKey),
    /// By their digest.
    Options([u8; 32]),
    /// By allocation, label and volume.
    Grant((AllocId, String, VolumeKey)),
    Releasing(VolumeKey),
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Row {
    Volume(Arc<Mount>),
    Options(Arc<MountOptions>),
    /// Whether it is read-only, and the digest of the block's options.
    Granted((bool, Option<[u8; 32]>)),
    NotGranted(Verdict),
    /// The attachment's `create_index`.
    Releasing(u64),
}

pub fn split(volumes: &NodeVolumes) -> Rows {
    let (mut rows, mut digests) = (Rows::new(), BTreeMap::new());
    for Grant { alloc_id, name, volume, verdict } in &volumes.grants {
        let row = match verdict {
            Verdict::Mount(granted) => {
                rows.insert(Key::Volume(volume.clone()), Row::Volume(granted.volume.clone()));
                let options = granted.own_options.as_ref().map(|own| {
                    let key = *digests.entry(Arc::as_ptr(own)).or_insert_with(|| digest(&encode(own)));
                    rows.insert(Key::Options(key), Row::Options(own.clone()));
                    key
                });
                Row::Granted((granted.read_only, options))
            }
            Verdict::Attaching | Verdict::Hindered(_) => Row::NotGranted(verdict.clone()),
        };
        rows.insert(Key::Grant((*alloc_id, name.clone(), volume.clone())), row);
    }
    for (volume, attachment) in &volumes.releasing {
        rows.insert(Key::Releasing(volume.clone()), Row::Releasing(*attachment));
    }
    rows
}

/// Undoes [`split`]. `None` if a row is missing.
pub fn join(rows: &Rows) -> Option<NodeVolumes> {
    let mut volumes = NodeVolumes::default();
    for (key, row) in rows {
        match (key.clone(), row) {
            (Key::Grant((alloc_id, name, volume)), _) => {
                let verdict = verdict(rows, &volume, row)?;
                volumes.grants.push(Grant { alloc_id, name, volume, verdict });
            }
            (Key::Releasing(volume), Row::Releasing(attachment)) => {
                volumes.releasing.push((volume, *attachment))
            }
            _ => {}
        }
    }
    Some(volumes)
}

fn verdict(rows: &Rows, volume: &VolumeKey, row: &Row) -> Option<Verdict> {
    match (row, rows.get(&Key::Volume(volume.clone()))) {
        (Row::NotGranted(verdict), _) => Some(verdict.clone()),
        (Row::Granted((read_only, options)), Some(Row::Volume(volume))) => {
            let own_options = match options.map(|digest| rows.get(&Key::Options(digest))) {
                None => None,
                Some(Some(Row::Options(own))) => Some(own.clone()),
                Some(_) => return None,
            };
            Some(Verdict::Mount(Granted { volume: volume.clone(), read_only: *read_only, own_options }))
        }
        _ => None,
    }
}
