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
    /// Binds an allocation and its replacements to their data, in a host volume or on a sticky disk.
    VolumeClaim as "HostVolumeClaim" {
        /// The allocation that made the claim. Empty for a claim from before release 0.3.
        "AllocID" alloc_id: String,
        "CreateIndex" create_index: u64,
        /// The id of the claim.
        "ID" id: String,
        /// The id of the job.
        "JobID" job_id: String,
        "ModifyIndex" modify_index: u64,
        "Namespace" namespace: String,
        /// The name of the task group.
        "TaskGroupName" task_group_name: String,
        /// The id of the volume. Empty for one from a node's configuration.
        "VolumeID" volume_id: String,
        /// The name of the volume, or `ephemeral_disk`.
        "VolumeName" volume_name: String,
    }
}

impl VolumeClaim {
    /// A claim on the node with this id, which the servers may have forgotten.
    pub fn new(node_id: model::NodeId, node: Option<&model::Node>, claim: &model::node::VolumeClaim) -> Self {
        let index = claim.create_index.max(claim.job_create_index);
        VolumeClaim {
            alloc_id: if claim.alloc_id.is_nil() { String::new() } else { claim.alloc_id.to_string() },
            create_index: index,
            id: claim.id(node_id),
            job_id: claim.job_id.clone(),
            modify_index: index,
            namespace: claim.namespace.clone(),
            task_group_name: claim.group().to_owned(),
            volume_id: node
                .and_then(|node| node.dynamic_volumes.get(&claim.volume))
                .map(|volume| volume.id.clone())
                .unwrap_or_default(),
            volume_name: claim.volume.clone(),
        }
    }
}
