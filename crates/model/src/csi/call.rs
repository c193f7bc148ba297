//! What the leader asks of a client agent about volumes, and its answers. Sizes are in bytes.
//!
//! A [`Call`] is the body of `PUT` [`PATH`] over the agent's session, and the body of the answer is an [`Answer`]. Both
//! are encoded by [`crate::codec`]. No HTTP listener serves that path.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::volume::BYTES_MAX;
use super::{Secrets, Topology, Trouble, Volume, VolumeKey};
use crate::job::MountOptions;
use crate::node::volume::VolumeCapability;

pub const PATH: &str = "/v1/client/csi";
/// How long a plugin has for one call.
pub const DEADLINE: Duration = Duration::from_secs(120);

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Call {
    /// One attempt at a call of the node's controller plugin. The leader repeats it.
    Controller {
        plugin_id: String,
        /// The state's index when the leader decided. The agent makes one call for a volume at a time, and refuses to
        /// attach or detach with a lower index than that of an earlier such call, which a later leader has made.
        index: u64,
        call: Box<ControllerCall>,
    },
    /// Answers [`Reply::Done`] once the node has been told that this attachment is being released, and has nothing of
    /// the volume mounted. After a few seconds it answers with what is in the way.
    Release { volume: VolumeKey, attachment: u64 },
    /// An operator's last resort. The agent itself unmounts what allocations whose tasks have ended still have of the
    /// volume, if the plugin does not, and forgets it.
    Abandon { volume: VolumeKey },
}

/// An empty `starting_token` and a `max_entries` of 0 mean none.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ControllerCall {
    /// Answers [`Reply::Created`].
    Create {
        volume: Volume,
    },
    /// Answers [`Reply::Done`] if the plugin confirms all capabilities, and else with permanent trouble.
    Validate {
        volume: Volume,
    },
    /// To `capacity_min` and `capacity_max`. Answers [`Reply::Expanded`].
    Expand {
        volume: Volume,
        /// It is attached to a node.
        in_use: bool,
    },
    Delete {
        external_id: String,
        secrets: Secrets,
    },
    /// Answers [`Reply::Attached`].
    Attach {
        volume: Volume,
        external_node_id: String,
        capability: VolumeCapability,
        options: MountOptions,
        read_only: bool,
    },
    Detach {
        external_id: String,
        external_node_id: String,
        secrets: Secrets,
    },
    /// Answers [`Reply::Volumes`].
    ListVolumes {
        max_entries: i32,
        starting_token: String,
    },
    /// Answers [`Reply::Snapshots`] with the new one.
    CreateSnapshot {
        external_id: String,
        name: String,
        secrets: Secrets,
        parameters: BTreeMap<String, String>,
    },
    DeleteSnapshot {
        id: String,
        secrets: Secrets,
    },
    /// Answers [`Reply::Snapshots`].
    ListSnapshots {
        max_entries: i32,
        starting_token: String,
        secrets: Secrets,
    },
}

impl ControllerCall {
    /// The call's name in the specification.
    pub fn name(&self) -> &'static str {
        match self {
            ControllerCall::Create { .. } => "CreateVolume",
            ControllerCall::Validate { .. } => "ValidateVolumeCapabilities",
            ControllerCall::Expand { .. } => "ControllerExpandVolume",
            ControllerCall::Delete { .. } => "DeleteVolume",
            ControllerCall::Attach { .. } => "ControllerPublishVolume",
            ControllerCall::Detach { .. } => "ControllerUnpublishVolume",
            ControllerCall::ListVolumes { .. } => "ListVolumes",
            ControllerCall::CreateSnapshot { .. } => "CreateSnapshot",
            ControllerCall::DeleteSnapshot { .. } => "DeleteSnapshot",
            ControllerCall::ListSnapshots { .. } => "ListSnapshots",
        }
    }
}

pub type Answer = Result<Reply, Trouble>;

/// Refuses a reply that would be stored as it is, and is too large for that.
pub fn within_limits(reply: Reply) -> Answer {
    match &reply {
        Reply::Attached { publish_context } if crate::codec::encode(publish_context).len() > BYTES_MAX => {
            let why = format!("the publish context is larger than {BYTES_MAX} bytes");
            Err(Trouble::new("ControllerPublishVolume", why))
        }
        _ => Ok(reply),
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Reply {
    Done,
    Created(ExternalVolume),
    Expanded {
        capacity: i64,
        expand_on_nodes: bool,
    },
    Attached {
        publish_context: BTreeMap<String, String>,
    },
    Volumes {
        volumes: Vec<ExternalVolume>,
        next_token: String,
    },
    Snapshots {
        snapshots: Vec<Snapshot>,
        next_token: String,
    },
    /// The controller confirms nothing about a volume. With `is_unknown`, it does not know the volume's id.
    Unconfirmed {
        why: String,
        is_unknown: bool,
    },
}

/// A volume as the plugin describes it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ExternalVolume {
    pub external_id: String,
    pub capacity: i64,
    pub context: BTreeMap<String, String>,
    pub topologies: Vec<Topology>,
    pub snapshot_id: String,
    pub clone_id: String,
    /// The storage provider's ids of the nodes that it is attached to.
    pub published_nodes: Vec<String>,
    pub abnormal: bool,
    /// The plugin's words about its condition.
    pub status: String,
}

/// A snapshot as the plugin describes it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Snapshot {
    pub id: String,
    pub external_volume_id: String,
    pub size: i64,
    /// Seconds since 1970.
    pub create_time: i64,
    pub ready: bool,
}
