//! What the servers tell a node about its volumes, with each set of its allocations.

pub mod rows;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Secrets, Trouble, VolumeKey};
use crate::id::AllocId;
use crate::job::MountOptions;
use crate::node::volume::VolumeCapability;

/// Everything about one node's volumes. It replaces what the node was told before.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct NodeVolumes {
    /// For each allocation that occupies the node and each of its volumes, the first block that writes and the first
    /// that only reads. The other blocks share their mounts.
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
    Mount(Granted),
    /// The leader is attaching it, and nothing has gone wrong.
    #[default]
    Attaching,
    /// The allocation waits, or fails if the trouble is permanent.
    Hindered(Trouble),
}

/// A [`Mount`] whose large parts are shared with other grants. It is encoded as the whole mount.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(from = "Mount", into = "Mount")]
pub struct Granted {
    /// The mount of a block that writes and has no options. It is the same for all grants of a volume on a node.
    pub volume: Arc<Mount>,
    pub read_only: bool,
    /// The options of the job's block.
    pub own_options: Option<Arc<MountOptions>>,
}

impl PartialEq for Granted {
    fn eq(&self, other: &Self) -> bool {
        let own_options = self.own_options.as_ref().zip(other.own_options.as_ref());
        self.read_only == other.read_only
            && (Arc::ptr_eq(&self.volume, &other.volume) || self.volume == other.volume)
            && (own_options.is_some_and(|(own, other)| Arc::ptr_eq(own, other))
                || self.own_options == other.own_options)
    }
}

impl From<Mount> for Granted {
    fn from(mount: Mount) -> Self {
        Granted { read_only: mount.read_only, volume: Arc::new(mount), own_options: None }
    }
}

impl From<Granted> for Mount {
    fn from(Granted { volume, read_only, own_options }: Granted) -> Self {
        let options = volume.options.overridden_by(own_options.as_deref());
        Mount { read_only, options, ..Arc::unwrap_or_clone(volume) }
    }
}

impl MountOptions {
    /// A volume's options, with those that a job's block sets in their place.
    pub(super) fn overridden_by(&self, own: Option<&MountOptions>) -> MountOptions {
        MountOptions {
            fs_type: own.filter(|own| !own.fs_type.is_empty()).unwrap_or(self).fs_type.clone(),
            mount_flags: own.filter(|own| !own.mount_flags.is_empty()).unwrap_or(self).mount_flags.clone(),
        }
    }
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
