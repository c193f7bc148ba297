//! Changes of CSI volumes and their attachments. Variants and fields are frozen once released.

use std::collections::BTreeMap;

use model::csi::{Access, Trouble, Volume, VolumeKey};
use model::id::NodeId;
use serde::{Deserialize, Serialize};

use super::Seed;

/// What a user asks for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum VolumeChange {
    /// Creates or replaces a volume, and evaluates the system jobs that name it.
    Put {
        volume: Box<Volume>,
        /// The `modify_index` of the volume that it was made from, or 0 for a new one.
        cas: u64,
        seed: Seed,
    },
    /// Marks a volume before the plugin is asked to delete it, or takes the mark away again.
    SetDeleting { key: VolumeKey, deleting: bool },
    /// Forgets a volume that has no claims. Without `force`, it must have no attachments either.
    Remove { key: VolumeKey, force: bool },
    /// Records in which namespace a plugin's snapshot was made. `None` forgets a snapshot that has been deleted.
    SetSnapshotOwner { plugin_id: String, id: String, namespace: Option<String> },
}

/// What the leader has to record between one volume and one node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AttachmentChange {
    pub volume: VolumeKey,
    pub node: NodeId,
    /// The `create_index` of the attachment that a call was made for. The result of a call for another is dropped.
    pub attachment: u64,
    pub news: AttachmentNews,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
pub enum AttachmentNews {
    /// The next step needs no call. `apply` finds it anew.
    #[default]
    StepIsDue,
    /// An operator says that the volume is attached, although the state may have no attachment.
    Suspected,
    Attached {
        granted: Access,
        publish_context: BTreeMap<String, String>,
    },
    AttachFailed(Trouble),
    Detached,
    DetachFailed(Trouble),
}
