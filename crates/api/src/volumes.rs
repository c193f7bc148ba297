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
    /// A host volume to create or register.
    HostVolumeRequest {
        /// If true, failed `soft-mandatory` policies only warn. Needs the capability `sentinel-override`.
        "PolicyOverride" policy_override: bool,
        /// The volume. Required.
        "Volume" volume: Option<DynamicVolume>,
    }
    /// The response to creating or registering a host volume.
    HostVolumeWritten {
        "Index" index: u64,
        /// The volume as it now is.
        "Volume" volume: DynamicVolume,
        "Warnings" warnings: String,
    }
    /// The result of deleting a host volume.
    HostVolumeDeleted { "Index" index: u64 }
    /// CSI volumes to register. Drover refuses them.
    VolumesRequest as "CsiVolumesRequest" {
        /// The volumes.
        "Volumes" volumes: Vec<Volume>,
    }
    /// A CSI volume.
    Volume as "CsiVolume" {
        /// The id of the volume.
        "ID" id: String,
        /// The CSI plugin that provides it.
        "PluginID" plugin_id: String,
        /// The ways in which jobs may use it.
        "RequestedCapabilities" requested_capabilities: Vec<Value> as Vec<Capability>,
    }
    /// One way in which jobs may use a CSI volume.
    Capability as "CsiCapability" like model::node::volume::VolumeCapability {
        "AccessMode" access_mode: String,
        "AttachmentMode" attachment_mode: String,
    }
}
