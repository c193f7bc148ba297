//! Types of the volumes API: dynamic host volumes, and enough of CSI volumes to validate and reject a registration.

use model::node::DynamicVolume;
use model::openapi_schema::{Described, SchemaRegistry};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::allocations::AllocStub;
use crate::shape::shape;

/// A dynamic host volume with the allocations that use it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HostVolume {
    /// Only non-terminal allocations.
    #[serde(rename = "Allocations", default, skip_serializing_if = "Vec::is_empty")]
    pub allocations: Vec<AllocStub>,
    #[serde(flatten)]
    pub volume: DynamicVolume,
}

impl Described for HostVolume {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        DynamicVolume::schema(registry)
    }
}

shape! {
    /// Body of a creation or registration of a host volume.
    HostVolumeRequest { "Volume" volume: Option<DynamicVolume> }
    /// The response to creating or registering a host volume.
    HostVolumeWritten { "Index" index: u64, "Volume" volume: DynamicVolume, "Warnings" warnings: String }
    HostVolumeDeleted { "Index" index: u64 }
    /// Body of a registration of CSI volumes.
    VolumesRequest { "Volumes" volumes: Vec<Volume> }
    /// A CSI volume.
    Volume {
        "ID" id: String,
        "PluginID" plugin_id: String,
        "RequestedCapabilities" requested_capabilities: Vec<Value> as Vec<Capability>,
    }
    Capability { "AccessMode" access_mode: String, "AttachmentMode" attachment_mode: String }
}
