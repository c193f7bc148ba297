//! What the servers tell a node about its volumes, with each set of its allocations.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Secrets, Trouble, VolumeKey};
use crate::id::AllocId;
use crate::job::MountOptions;
use crate::node::volume::VolumeCapability;

/// Everything about one node's volumes. It replaces what the node was told before.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct NodeVolumes {
    /// One for each `volume` block of each allocation that occupies the node.
    pub grants: Vec<Grant>,
    /// The `create_index` of each attachment that the leader is taking away, with its volume.
    pub releasing: Vec<(VolumeKey, u64)>,
}

/// Whether an allocation may mount a volume.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Grant {
    pub alloc_id: AllocId,
    /// The label of the group's `volume` block.
    pub name: String,
    pub volume: VolumeKey,
    pub verdict: Verdict,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
pub enum Verdict {
    /// The volume is attached.
    Mount(Box<Mount>),
    /// The leader is attaching it, and nothing has gone wrong.
    #[default]
    Attaching,
    /// The allocation waits, or fails if the trouble is permanent.
    Hindered(Trouble),
}

/// The arguments of the calls that mount a volume.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Mount {
    pub plugin_id: String,
    pub external_id: String,
    /// The attachment's `create_index`. What a node staged under another one must be unstaged first.
    pub attachment: u64,
    pub capability: VolumeCapability,
    /// The node keeps this for its inventory, because a repeated attach has to say the same.
    pub attached_read_only: bool,
    pub read_only: bool,
    /// The volume's options, with those of the job in their place.
    pub options: MountOptions,
    pub secrets: Secrets,
    pub volume_context: BTreeMap<String, String>,
    pub publish_context: BTreeMap<String, String>,
    /// The least and the most bytes that the node must expand the file system to, if the controller has asked for that.
    pub expand_to: Option<(i64, i64)>,
}
