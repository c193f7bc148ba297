//! What a CSI plugin lists, and Drover does not store: snapshots, and the storage provider's volumes.

use std::collections::BTreeMap;

use model::csi::call;

use crate::shape::shape;

shape! {
    /// A snapshot of a CSI volume.
    Snapshot as "CsiSnapshot" {
        /// When it was made, in seconds since 1970.
        "CreateTime" create_time: i64,
        /// The storage provider's id for the volume.
        "ExternalSourceVolumeID" external_source_volume_id: String,
        /// The storage provider's id for the snapshot.
        "ID" id: String,
        /// Whether a volume can be created from it.
        "IsReady" is_ready: bool,
        /// The name under which the plugin creates it.
        "Name" name: String,
        /// Options for the plugin.
        "Parameters" parameters: Option<BTreeMap<String, String>>,
        /// The plugin. A request may leave it out.
        "PluginID" plugin_id: String,
        /// Credentials for the plugin, beside the volume's own. Always null in responses.
        "Secrets" secrets: Option<BTreeMap<String, String>>,
        /// Its size.
        "SizeBytes" size_bytes: i64,
        /// The volume to make it of.
        "SourceVolumeID" source_volume_id: String,
    }
    /// Snapshots of CSI volumes.
    Snapshots as "CsiSnapshots" {
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        /// Where the plugin's next page begins.
        "NextToken" next_token: String,
        /// The snapshots.
        "Snapshots" snapshots: Option<Vec<Snapshot>>,
    }
    /// A volume that a storage provider has, whether it is registered or not.
    ExternalVolume as "CsiExternalVolume" {
        /// Its size.
        "CapacityBytes" capacity_bytes: i64,
        /// The volume that it was copied from.
        "CloneID" clone_id: String,
        /// The storage provider's id for it.
        "ExternalID" external_id: String,
        /// Whether the plugin reports a problem.
        "IsAbnormal" is_abnormal: bool,
        /// The storage provider's ids for the nodes that it is attached to.
        "PublishedExternalNodeIDs" published_external_node_ids: Option<Vec<String>>,
        /// The snapshot that it was created from.
        "SnapshotID" snapshot_id: String,
        /// The plugin's words about its condition.
        "Status" status: String,
        /// What a registration needs as its `Context`.
        "VolumeContext" volume_context: Option<BTreeMap<String, String>>,
    }
    /// A storage provider's volumes.
    ExternalVolumes as "CsiExternalVolumes" like Snapshots {
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        "NextToken" next_token: String,
        /// The volumes.
        "Volumes" volumes: Option<Vec<ExternalVolume>>,
    }
}

impl Snapshot {
    pub fn of(snapshot: call::Snapshot, plugin_id: &str) -> Self {
        Snapshot {
            create_time: snapshot.create_time,
            external_source_volume_id: snapshot.external_volume_id,
            id: snapshot.id,
            is_ready: snapshot.ready,
            plugin_id: plugin_id.to_owned(),
            size_bytes: snapshot.size,
            ..Snapshot::default()
        }
    }
}

impl From<call::ExternalVolume> for ExternalVolume {
    fn from(volume: call::ExternalVolume) -> Self {
        ExternalVolume {
            capacity_bytes: volume.capacity,
            clone_id: volume.clone_id,
            external_id: volume.external_id,
            is_abnormal: volume.abnormal,
            published_external_node_ids: Some(volume.published_nodes),
            snapshot_id: volume.snapshot_id,
            status: volume.status,
            volume_context: Some(volume.context),
        }
    }
}
