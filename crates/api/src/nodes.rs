//! Types of the nodes API. A node's secret is never shown; the servers store only its hash.

pub mod resources;

use std::collections::BTreeMap;

use model::{NodeStatus, Reported};
use serde_json::{Value, json};
use sorting::Inserted;

use crate::shape::shape;
use crate::time::rfc3339;
use resources::{HostNetwork, HostVolume, NodeResources, ReservedResources};

shape! {
    /// A node in a list.
    NodeStub like Node {
        /// The node's IP address.
        "Address" address: String,
        /// With `os=true`, the attribute `os.name`.
        "Attributes" attributes: Option<BTreeMap<String, String>> = empty,
        "CreateIndex" create_index: u64,
        "Datacenter" datacenter: String,
        "Drain" drain: bool,
        "Drivers" drivers: BTreeMap<String, Driver>,
        "HostVolumes" host_volumes: BTreeMap<String, Value> as BTreeMap<String, HostVolume>,
        "ID" id: String,
        "LastDrain" last_drain: Option<LastDrain>,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
        "NodeClass" node_class: String,
        "NodePool" node_pool: String,
        /// With `resources=true`, what the node has.
        "NodeResources" node_resources: Option<NodeResources> = empty,
        /// With `resources=true`, what the node keeps from allocations.
        "ReservedResources" reserved_resources: Option<ReservedResources> = empty,
        "SchedulingEligibility" scheduling_eligibility: String,
        "Status" status: Reported<NodeStatus>,
        "StatusDescription" status_description: String,
        /// The version that the node's agent reports.
        "Version" version: String,
    }
    /// A driver of a node.
    Driver as "NodeDriver" {
        /// What the driver found, such as its version.
        "Attributes" attributes: Option<BTreeMap<String, String>>,
        /// True if the node has what the driver needs.
        "Detected" detected: bool,
        /// Why it is healthy or not, in words.
        "HealthDescription" health_description: String,
        /// True if it can run tasks.
        "Healthy" healthy: bool,
        /// When this last changed, in RFC 3339.
        "UpdateTime" update_time: String,
    }
    /// A machine whose client agent runs allocations.
    Node {
        /// What the agent found on the machine. Constraints read them as `${attr.NAME}`.
        "Attributes" attributes: BTreeMap<String, String>,
        /// The CSI plugins that run here as controllers, by id.
        "CSIControllerPlugins" csi_controller_plugins: Option<BTreeMap<String, model::csi::PluginInfo>>,
        /// The CSI plugins that mount volumes here, by id.
        "CSINodePlugins" csi_node_plugins: Option<BTreeMap<String, model::csi::PluginInfo>>,
        /// The cgroup below which the node runs tasks.
        "CgroupParent" cgroup_parent: String,
        /// A hash that nodes share if constraints cannot tell them apart, except by unique attributes.
        "ComputedClass" computed_class: String,
        "CreateIndex" create_index: u64,
        /// The datacenter of the node.
        "Datacenter" datacenter: String,
        /// True while the node is drained.
        "Drain" drain: bool,
        /// The drain in progress, if any.
        "DrainStrategy" drain_strategy: Option<DrainStrategy>,
        /// The task drivers, by name.
        "Drivers" drivers: BTreeMap<String, Driver>,
        /// The latest events of the node.
        "Events" events: Vec<Event>,
        /// Always false.
        "GCVolumesOnNodeGC" gc_volumes_on_node_gc: bool,
        /// The address of the agent's HTTP API.
        "HTTPAddr" http_addr: String,
        /// Always null.
        "HostNetworks" host_networks: Option<BTreeMap<String, Value>> as Option<BTreeMap<String, HostNetwork>>,
        /// The host volumes, by name.
        "HostVolumes" host_volumes: BTreeMap<String, Value> as BTreeMap<String, HostVolume>,
        /// The id of the node.
        "ID" id: String,
        /// Always empty.
        "IdentitySigningKeyID" identity_signing_key_id: String,
        /// The index at which the node last reported on its allocations.
        "LastAllocUpdateIndex" last_alloc_update_index: u64,
        /// Other agents that have shown the node's id, and were refused. Nomad does not have this.
        "KnownCopies" known_copies: Option<Vec<NodeCopy>> = empty,
        /// The latest drain, if there was one.
        "LastDrain" last_drain: Option<LastDrain>,
        /// The index at which the node last missed its heartbeat.
        "LastMissedHeartbeatIndex" last_missed_heartbeat_index: u64,
        /// Always empty.
        "Links" links: BTreeMap<String, String>,
        /// Metadata from the operator. Constraints read it as `${meta.NAME}`.
        "Meta" meta: BTreeMap<String, String>,
        "ModifyIndex" modify_index: u64,
        /// The name of the node. It need not be unique.
        "Name" name: String,
        /// A label from the operator, for constraints.
        "NodeClass" node_class: String,
        /// The most allocations that the node takes. 0 means no limit.
        "NodeMaxAllocs" node_max_allocs: i64,
        /// The node pool that the node is in.
        "NodePool" node_pool: String,
        /// What the node has.
        "NodeResources" node_resources: NodeResources,
        /// What the node keeps from allocations.
        "ReservedResources" reserved_resources: ReservedResources,
        /// `eligible` if the node may get new allocations, and otherwise `ineligible`.
        "SchedulingEligibility" scheduling_eligibility: String,
        /// Always empty.
        "SecretID" secret_id: String,
        /// `initializing`, `ready`, `down` or `disconnected`.
        "Status" status: Reported<NodeStatus>,
        "StatusDescription" status_description: String,
        /// When the status last changed, in seconds since 1970.
        "StatusUpdatedAt" status_updated_at: i64,
        /// True if the agent's HTTP API uses TLS.
        "TLSEnabled" tls_enabled: bool,
    }
    /// An agent that has a copy of a node's data directory.
    NodeCopy {
        /// The address that it advertises, and the one from which it has connected if that differs.
        "Address" address: String,
        /// The id of its present run.
        "ID" id: String,
    }
    /// A drain in progress.
    DrainStrategy {
        /// How long the drain may take, in nanoseconds. 0 means no deadline.
        "Deadline" deadline: i64,
        /// When the remaining allocations are stopped, in RFC 3339.
        "ForceDeadline" force_deadline: String,
        /// True if the allocations of system jobs stay.
        "IgnoreSystemJobs" ignore_system_jobs: bool,
        /// When the drain began, in RFC 3339.
        "StartedAt" started_at: String,
    }
    /// The latest drain of a node.
    LastDrain like DrainStrategy {
        /// The accessor id of the token that asked for it.
        "AccessorID" accessor_id: String,
        /// The notes that came with the request.
        "Meta" meta: Option<BTreeMap<String, String>>,
        "StartedAt" started_at: String,
        /// `draining`, `complete` or `canceled`.
        "Status" status: String,
        /// When it last changed, in RFC 3339.
        "UpdatedAt" updated_at: String,
    }
    /// Something that happened to a node.
    Event as "NodeEvent" {
        "CreateIndex" create_index: u64,
        /// The facts of the event, by name.
        "Details" details: Option<BTreeMap<String, String>>,
        /// The event in words.
        "Message" message: String,
        /// The part that it concerns, such as `Cluster` or `Drain`.
        "Subsystem" subsystem: String,
        /// When it happened, in RFC 3339.
        "Timestamp" timestamp: String,
    }
}

impl From<&model::Node> for NodeStub {
    fn from(node: &model::Node) -> Self {
        NodeStub {
            id: node.id.text(),
            name: node.name.clone(),
            address: gotext::split_host_port(&node.http_addr).map_or("", |(host, _)| host).to_owned(),
            datacenter: node.datacenter.clone(),
            node_class: node.node_class.clone(),
            node_pool: node.node_pool.clone(),
            version: node.attributes.get("nomad.version").cloned().unwrap_or_default(),
            drain: node.drain.is_some(),
            last_drain: node.last_drain.as_ref().map(LastDrain::from),
            scheduling_eligibility: node.eligibility.as_str().to_owned(),
            status: node.status.into(),
            status_description: node.shown_description(),
            drivers: drivers(node),
            host_volumes: host_volumes(node),
            create_index: node.create_index,
            modify_index: node.modify_index,
            ..NodeStub::default()
        }
    }
}

impl NodeStub {
    /// `resources` includes the node's resources and `os` its `os.name` attribute.
    pub fn new(node: &model::Node, resources: bool, os: bool) -> Self {
        let name = || node.attributes.get("os.name").map(|name| ("os.name".to_owned(), name.clone()));
        NodeStub {
            attributes: os.then(|| name().into_iter().inserted()),
            node_resources: resources.then(|| NodeResources::from(node)),
            reserved_resources: resources.then(|| ReservedResources::from(node)),
            ..NodeStub::from(node)
        }
    }
}

impl From<&model::DrainStrategy> for DrainStrategy {
    fn from(drain: &model::DrainStrategy) -> Self {
        DrainStrategy {
            deadline: drain.deadline_ns,
            force_deadline: rfc3339(drain.force_deadline_ns),
            ignore_system_jobs: drain.ignore_system_jobs,
            started_at: rfc3339(drain.started_at_ns),
        }
    }
}

impl From<&model::LastDrain> for LastDrain {
    fn from(drain: &model::LastDrain) -> Self {
        LastDrain {
            accessor_id: drain.accessor_id.clone(),
            meta: (!drain.meta.is_empty()).then(|| drain.meta.clone()),
            started_at: rfc3339(drain.started_at_ns),
            status: drain.status.as_str().to_owned(),
            updated_at: rfc3339(drain.updated_at_ns),
        }
    }
}

/// How many `migrate` disks of the node another node may still have to fetch. It is absent if there is none.
pub const AWAITED_DISKS_HEADER: &str = "x-drover-awaited-disks";

impl From<&model::Node> for Node {
    fn from(node: &model::Node) -> Self {
        let event = |event: &model::node::NodeEvent| Event {
            message: event.message.clone(),
            subsystem: event.subsystem.clone(),
            details: (!event.details.is_empty()).then(|| event.details.clone()),
            timestamp: rfc3339(event.time_ns),
            create_index: event.create_index,
        };
        Node {
            id: node.id.text(),
            datacenter: node.datacenter.clone(),
            name: node.name.clone(),
            http_addr: node.http_addr.clone(),
            tls_enabled: node.tls_enabled,
            attributes: node.shown_attributes().into_owned(),
            node_resources: NodeResources::from(node),
            reserved_resources: ReservedResources::from(node),
            drain: node.drain.is_some(),
            drain_strategy: node.drain.as_ref().map(DrainStrategy::from),
            known_copies: (!node.copies.is_empty()).then(|| {
                node.copies
                    .iter()
                    .map(|copy| NodeCopy { address: copy.address.clone(), id: copy.run.to_string() })
                    .collect()
            }),
            last_drain: node.last_drain.as_ref().map(LastDrain::from),
            last_missed_heartbeat_index: node.last_missed_heartbeat_index,
            last_alloc_update_index: node.last_alloc_update_index,
            meta: node.meta.clone(),
            node_class: node.node_class.clone(),
            node_pool: node.node_pool.clone(),
            computed_class: node.computed_class.clone(),
            scheduling_eligibility: node.eligibility.as_str().to_owned(),
            status: node.status.into(),
            status_description: node.shown_description(),
            status_updated_at: node.status_updated_at,
            events: node.events.iter().map(event).collect(),
            drivers: drivers(node),
            host_volumes: host_volumes(node),
            csi_controller_plugins: Some(node.csi_controllers.clone()).filter(|all| !all.is_empty()),
            csi_node_plugins: Some(node.csi_nodes.clone()).filter(|all| !all.is_empty()),
            cgroup_parent: node.cgroup_parent.clone(),
            node_max_allocs: node.max_allocs.into(),
            create_index: node.create_index,
            modify_index: node.modify_index,
            ..Node::default()
        }
    }
}

fn host_volumes(node: &model::Node) -> BTreeMap<String, Value> {
    let id = |name: &str| node.dynamic_volumes.get(name).map_or("", |volume| &volume.id);
    let volume = |volume: &model::node::HostVolume| json!({ "ID": id(&volume.name), "Name": volume.name, "Path": volume.path, "ReadOnly": volume.read_only });
    node.host_volumes.iter().map(|(name, host_volume)| (name.clone(), volume(host_volume))).inserted()
}

fn drivers(node: &model::Node) -> BTreeMap<String, Driver> {
    let driver = |info: &model::node::DriverInfo| Driver {
        attributes: (!info.attributes.is_empty()).then(|| info.attributes.clone()),
        detected: info.detected,
        healthy: info.healthy,
        health_description: info.health_description.clone(),
        update_time: rfc3339(info.update_time_ns),
    };
    node.drivers.iter().map(|(name, info)| (name.clone(), driver(info))).inserted()
}
