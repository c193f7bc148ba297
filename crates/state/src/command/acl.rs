//! Changes to the objects of access control. Variants and fields are frozen once released.

use std::sync::Arc;

use model::acl::{Kind, Object, Sealed, Token};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum AclChange {
    /// Creates a management token if `reset_index` is the index of the last bootstrap, or 0 for the first.
    Bootstrap { token: Arc<Token>, reset_index: u64 },
    /// Creates or replaces an object. With `must_exist`, an update cannot bring back what was just deleted.
    Put { object: Object, must_exist: bool },
    /// Deletes those of the objects that exist, and answers their number.
    Delete { kind: Kind, ids: Vec<String> },
    /// Moves secrets to another root key.
    Reseal { secrets: Vec<Resealed> },
}

/// Replaces an object's secret if that is still `old`.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Resealed {
    pub kind: Option<Kind>,
    pub id: String,
    pub old: Sealed,
    pub new: Sealed,
}
