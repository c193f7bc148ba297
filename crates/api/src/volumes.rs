//! Types of the API for dynamic host volumes.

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
}
