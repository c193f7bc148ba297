//! The steps of a snapshot restore; no other command belongs here. Rows are uploaded in parts, one command each, and a
//! final command replaces the state. Until then, nothing else changes.
//!
//! Variants and fields are frozen once released.

use std::collections::BTreeSet;

use model::codec::{digest, encode};
use serde::{Deserialize, Serialize};

use super::Seed;
use crate::row::RowKey;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum RestoreStep {
    /// Starts a restore and discards the parts of any earlier one.
    Begin {
        /// Identifies the restore in all steps, and becomes the cluster's epoch.
        id: Seed,
    },
    /// Stores one part.
    Part {
        id: Seed,
        /// Counted from 0.
        number: u64,
        /// In any order.
        rows: Vec<RestoredRow>,
    },
    /// Replaces the state, if all parts are present.
    Commit {
        id: Seed,
        /// Number of parts.
        parts: u64,
        /// [`chain`] over all parts.
        #[serde(with = "serde_bytes")]
        digest: Vec<u8>,
        #[serde(default, skip_serializing_if = "Kept::is_nothing")]
        kept: Kept,
    },
    /// Discards the parts of a failed restore.
    Abandon { id: Seed },
}

/// What a restore takes from the state that it replaces. The rows are read when the restore commits, so that it loses no
/// revocation that was acknowledged during its upload.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Kept {
    /// All that says who may do what: the ACL objects, the Sentinel policies, and the mesh's intentions and CA.
    pub access: bool,
    /// In these namespaces, the variables that the backup lacks.
    pub new_variables_in: BTreeSet<String>,
    /// These stopped jobs that the backup lacks, with the allocations that say where their files are.
    pub stopped_jobs: BTreeSet<model::JobKey>,
}

impl Kept {
    pub fn is_nothing(&self) -> bool {
        *self == Kept::default()
    }
}

/// A row of a snapshot.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RestoredRow {
    #[serde(with = "serde_bytes")]
    key: Vec<u8>,
    #[serde(with = "serde_bytes")]
    value: Vec<u8>,
}

/// A stored part.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RestorePart {
    /// The restore that the part belongs to.
    pub(crate) id: Option<Seed>,
    pub(crate) rows: Vec<RestoredRow>,
}

impl RestoredRow {
    pub fn new(key: &RowKey, value: Vec<u8>) -> Self {
        RestoredRow { key: key.as_bytes().to_vec(), value }
    }

    /// Size in bytes.
    pub fn size(&self) -> usize {
        self.key.len() + self.value.len()
    }

    pub(crate) fn key(&self) -> RowKey {
        RowKey::from_bytes(&self.key)
    }

    pub(crate) fn value(&self) -> &[u8] {
        &self.value
    }
}

/// Extends the running digest by one part. `before` is empty for the first part.
pub fn chain(before: &[u8], rows: &[RestoredRow]) -> Vec<u8> {
    digest(&[before, &encode(&rows)].concat()).to_vec()
}
