//! The Volumes page: dynamic host volumes, and what a registration of CSI volumes is looked at for before it is refused.

use model::node::DynamicVolume;
use model::openapi_schema::{Book, Described};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::allocations::AllocStub;
use crate::shape::shape;

/// A dynamic host volume with the allocations that use it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HostVolume {
    /// Those that have not ended.
    #[serde(rename = "Allocations", default, skip_serializing_if = "Vec::is_empty")]
    pub allocations: Vec<AllocStub>,
    /// Its definition and state.
    #[serde(flatten)]
    pub volume: DynamicVolume,
}

impl Described for HostVolume {
    fn schema(book: &mut Book) -> Value {
        DynamicVolume::schema(book)
    }
}

shape! {
    /// Body of a creation or registration of a host volume.
    HostVolumeRequest { "Volume" volume: Option<DynamicVolume> }
    /// Its answer.
    HostVolumeWritten { "Index" index: u64, "Volume" volume: DynamicVolume, "Warnings" warnings: String }
    /// The answer to a deletion.
    HostVolumeDeleted { "Index" index: u64 }
    /// Body of a registration of CSI volumes.
    VolumesRequest { "Volumes" volumes: Vec<Volume> }
    /// One volume.
    Volume {
        "ID" id: String,
        "PluginID" plugin_id: String,
        "RequestedCapabilities" requested_capabilities: Vec<Value> as Vec<Capability>,
    }
    /// A way in which it may be used.
    Capability { "AccessMode" access_mode: String, "AttachmentMode" attachment_mode: String }
}
