//! CSI volumes.

use std::collections::BTreeMap;

use model::csi::{REDACTED, Secrets, Topology, TopologyRequest};
use model::job::MountOptions;
use model::node::volume::VolumeCapability;

use crate::allocations::AllocStub;
use crate::shape::shape;

shape! {
    /// A volume that a CSI plugin provides.
    Volume as "CsiVolume" {
        /// The access mode in which it is used; empty without claims.
        "AccessMode" access_mode: String,
        /// The allocations that claim it.
        "Allocations" allocations: Vec<AllocStub>,
        /// The attachment mode in which it is used; empty without claims.
        "AttachmentMode" attachment_mode: String,
        /// Its size in bytes, as the plugin reports it.
        "Capacity" capacity: i64,
        /// The external id of a volume to clone.
        "CloneID" clone_id: String,
        /// Passed to the plugin whenever the volume is attached or mounted.
        "Context" context: Option<BTreeMap<String, String>>,
        /// Whether its plugin has a controller.
        "ControllerRequired" controller_required: bool,
        /// How many controllers its plugin should have.
        "ControllersExpected" controllers_expected: u64,
        /// How many of them are healthy.
        "ControllersHealthy" controllers_healthy: u64,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: i64,
        /// The storage provider's id for it. A registration without one takes the `ID`.
        "ExternalID" external_id: String,
        /// What jobs give as the source.
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
        "ModifyTime" modify_time: i64,
        /// How it is mounted. Responses show `[REDACTED]` in place of the flags.
        "MountOptions" mount_options: Option<MountOptions>,
        /// The name under which the plugin creates it. The default is the `ID`.
        "Name" name: String,
        "Namespace" namespace: String,
        /// How many nodes its plugin should run on.
        "NodesExpected" nodes_expected: u64,
        /// On how many of them it is healthy.
        "NodesHealthy" nodes_healthy: u64,
        /// Options for the plugin that creates it.
        "Parameters" parameters: Option<BTreeMap<String, String>>,
        /// The plugin that provides it.
        "PluginID" plugin_id: String,
        /// The name that the plugin gives itself.
        "Provider" provider: String,
        /// The version that the plugin gives itself.
        "ProviderVersion" provider_version: String,
        /// The ids of the allocations that only read it. The values are null.
        "ReadAllocs" read_allocs: Option<BTreeMap<String, Option<()>>>,
        /// The ways in which jobs may use it.
        "RequestedCapabilities" requested_capabilities: Option<Vec<VolumeCapability>>,
        /// The largest size that the plugin should give, in bytes.
        "RequestedCapacityMax" requested_capacity_max: i64,
        /// The smallest size that the plugin should give, in bytes. Raising it expands the volume.
        "RequestedCapacityMin" requested_capacity_min: i64,
        /// Where it should be.
        "RequestedTopologies" requested_topologies: Option<TopologyRequest>,
        /// Always null.
        "ResourceExhausted" resource_exhausted: Option<String>,
        /// Whether its plugin could attach and mount it now.
        "Schedulable" schedulable: bool,
        /// Credentials for the plugin. Always null in responses.
        "Secrets" secrets: Option<BTreeMap<String, String>>,
        /// The snapshot to create it from.
        "SnapshotID" snapshot_id: String,
        /// A node must be in one of these places to use it.
        "Topologies" topologies: Option<Vec<Option<Topology>>>,
        /// Why it is not mounted or not detached yet. Nomad lacks this field.
        "Waits" waits: Vec<VolumeWait> = empty,
        /// The ids of the allocations that may write to it. The values are null.
        "WriteAllocs" write_allocs: Option<BTreeMap<String, Option<()>>>,
    }
    /// Something that a CSI volume waits for.
    VolumeWait as "CsiVolumeWait" {
        /// The allocation that waits; empty if the volume is being detached.
        "AllocID" alloc_id: String,
        /// The node on which it waits.
        "NodeID" node_id: String,
        /// The step, and the plugin's error.
        "Reason" reason: String,
    }
    /// A CSI volume in a list.
    VolumeStub as "CsiVolumeStub" like Volume {
        "AccessMode" access_mode: String,
        "AttachmentMode" attachment_mode: String,
        "ControllerRequired" controller_required: bool,
        "ControllersExpected" controllers_expected: u64,
        "ControllersHealthy" controllers_healthy: u64,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: i64,
        /// How many allocations only read it.
        "CurrentReaders" current_readers: u64,
        /// How many allocations may write to it.
        "CurrentWriters" current_writers: u64,
        "ExternalID" external_id: String,
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
        "ModifyTime" modify_time: i64,
        "Name" name: String,
        "Namespace" namespace: String,
        "NodesExpected" nodes_expected: u64,
        "NodesHealthy" nodes_healthy: u64,
        "PluginID" plugin_id: String,
        "Provider" provider: String,
        "ResourceExhausted" resource_exhausted: Option<String>,
        "Schedulable" schedulable: bool,
        "Topologies" topologies: Option<Vec<Option<Topology>>>,
    }
    /// CSI volumes to create or register.
    VolumesRequest as "CsiVolumesRequest" {
        /// If true, failed `soft-mandatory` policies only warn. Needs the capability `sentinel-override`.
        "PolicyOverride" policy_override: bool,
        /// The volumes.
        "Volumes" volumes: Vec<Volume>,
    }
    /// The response to creating or registering CSI volumes.
    VolumesWritten as "CsiVolumesWritten" {
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        /// Always empty.
        "NextToken" next_token: String,
        /// The volumes as they now are.
        "Volumes" volumes: Vec<Volume>,
        "Warnings" warnings: String,
    }
}

/// The definition, without secrets and mount flags, and without what follows from claims and plugins.
impl From<&model::csi::Volume> for Volume {
    fn from(volume: &model::csi::Volume) -> Self {
        let mut options = volume.mount_options.clone();
        if !options.mount_flags.is_empty() {
            options.mount_flags = vec![REDACTED.to_owned()].into();
        }
        Volume {
            capacity: volume.capacity,
            clone_id: volume.clone_id.clone(),
            context: Some(volume.context.clone()),
            create_index: volume.create_index,
            create_time: volume.create_time_ns,
            external_id: volume.external_id.clone(),
            id: volume.id.clone(),
            modify_index: volume.modify_index,
            modify_time: volume.modify_time_ns,
            mount_options: Some(options),
            name: volume.name.clone(),
            namespace: volume.namespace.clone(),
            parameters: Some(volume.parameters.clone()),
            plugin_id: volume.plugin_id.clone(),
            read_allocs: Some(BTreeMap::new()),
            requested_capabilities: Some(volume.capabilities.clone()),
            requested_capacity_max: volume.capacity_max,
            requested_capacity_min: volume.capacity_min,
            requested_topologies: volume.requested_topologies.clone(),
            snapshot_id: volume.snapshot_id.clone(),
            topologies: Some(volume.topologies.iter().cloned().map(Some).collect()),
            write_allocs: Some(BTreeMap::new()),
            ..Volume::default()
        }
    }
}

impl From<Volume> for model::csi::Volume {
    fn from(volume: Volume) -> Self {
        let says_where =
            |request: &TopologyRequest| !request.required.is_empty() || !request.preferred.is_empty();
        model::csi::Volume {
            namespace: volume.namespace,
            id: volume.id,
            name: volume.name,
            plugin_id: volume.plugin_id,
            external_id: volume.external_id,
            capabilities: volume.requested_capabilities.unwrap_or_default(),
            mount_options: volume.mount_options.unwrap_or_default(),
            secrets: Secrets(volume.secrets.unwrap_or_default()),
            parameters: volume.parameters.unwrap_or_default(),
            context: volume.context.unwrap_or_default(),
            capacity: volume.capacity.max(0),
            capacity_min: volume.requested_capacity_min,
            capacity_max: volume.requested_capacity_max,
            requested_topologies: volume.requested_topologies.filter(says_where),
            topologies: volume.topologies.into_iter().flatten().flatten().collect(),
            snapshot_id: volume.snapshot_id,
            clone_id: volume.clone_id,
            ..Default::default()
        }
    }
}

impl From<Volume> for VolumeStub {
    fn from(volume: Volume) -> Self {
        VolumeStub {
            access_mode: volume.access_mode,
            attachment_mode: volume.attachment_mode,
            controller_required: volume.controller_required,
            controllers_expected: volume.controllers_expected,
            controllers_healthy: volume.controllers_healthy,
            create_index: volume.create_index,
            create_time: volume.create_time,
            current_readers: volume.read_allocs.map_or(0, |ids| ids.len() as u64),
            current_writers: volume.write_allocs.map_or(0, |ids| ids.len() as u64),
            external_id: volume.external_id,
            id: volume.id,
            modify_index: volume.modify_index,
            modify_time: volume.modify_time,
            name: volume.name,
            namespace: volume.namespace,
            nodes_expected: volume.nodes_expected,
            nodes_healthy: volume.nodes_healthy,
            plugin_id: volume.plugin_id,
            provider: volume.provider,
            resource_exhausted: None,
            schedulable: volume.schedulable,
            topologies: volume.topologies,
        }
    }
}
