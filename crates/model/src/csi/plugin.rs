//! What a node reports about the plugins that run on it.

use crate::wire::{Dict, wire};

wire! {
    /// One instance of a CSI plugin, as its node reports it.
    PluginInfo as "CSIInfo" {
        /// The allocation that runs the plugin.
        "AllocID" alloc_id: String,
        /// What the plugin can do as a controller; `null` in the list of node plugins.
        "ControllerInfo" controller: Option<ControllerInfo>,
        /// `healthy`, or what is wrong.
        "HealthDescription" health_description: String,
        /// Whether the plugin responded to its last probe.
        "Healthy" healthy: bool,
        /// What the plugin can do on its node; `null` in the list of controllers.
        "NodeInfo" node: Option<NodeInfo>,
        /// The id in the task's `csi_plugin` block.
        "PluginID" plugin_id: String,
        /// The name that the plugin gives itself.
        "Provider" provider: String,
        /// The version that the plugin gives itself.
        "ProviderVersion" provider_version: String,
        /// Whether the plugin says that it has a controller.
        "RequiresControllerPlugin" requires_controller: bool,
        /// Whether the plugin says that not every node reaches every volume.
        "RequiresTopologies" requires_topologies: bool,
    }
    /// The calls that a controller plugin announces.
    ControllerInfo as "CSIControllerInfo" {
        /// It attaches volumes to nodes.
        "SupportsAttachDetach" attach: bool,
        /// It creates a volume from another.
        "SupportsClone" clone: bool,
        /// It reports a volume's condition.
        "SupportsCondition" condition: bool,
        /// It creates and deletes volumes.
        "SupportsCreateDelete" create: bool,
        /// It creates and deletes snapshots.
        "SupportsCreateDeleteSnapshot" snapshot: bool,
        /// It makes volumes larger.
        "SupportsExpand" expand: bool,
        /// It describes a single volume.
        "SupportsGet" get: bool,
        /// It reports the free space.
        "SupportsGetCapacity" get_capacity: bool,
        /// It lists snapshots.
        "SupportsListSnapshots" list_snapshots: bool,
        /// It lists volumes.
        "SupportsListVolumes" list_volumes: bool,
        /// Its list of volumes names their nodes.
        "SupportsListVolumesAttachedNodes" list_attached_nodes: bool,
        /// It attaches volumes read-only.
        "SupportsReadOnlyAttach" read_only_attach: bool,
    }
    /// What a node plugin says about its node.
    NodeInfo as "CSINodeInfo" {
        /// Where the node is, in the storage provider's terms.
        "AccessibleTopology" topology: Option<Topology>,
        /// The storage provider's id for the node.
        "ID" id: String,
        /// How many volumes the node can have at a time. It is the largest 64-bit number if there is no limit.
        "MaxVolumes" max_volumes: i64,
        /// It mounts a volume once for the node, before it does so for each allocation.
        "RequiresNodeStageVolume" stage: bool,
        /// It reports a volume's condition.
        "SupportsCondition" condition: bool,
        /// It makes a mounted file system larger.
        "SupportsExpand" expand: bool,
        /// It reports a volume's usage.
        "SupportsStats" stats: bool,
    }
    /// A place in the storage provider's terms.
    Topology as "CSITopology" {
        /// Such as `{"zone": "a"}`.
        "Segments" segments: Dict,
    }
}

impl Topology {
    /// True if `place` has each of this topology's segments. It may have more.
    pub fn contains(&self, place: &Topology) -> bool {
        self.segments.iter().all(|(key, value)| place.segments.get(key) == Some(value))
    }
}

/// `rack=r1, zone=a`
impl std::fmt::Display for Topology {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let pairs: Vec<_> = self.segments.iter().map(|(key, value)| format!("{key}={value}")).collect();
        f.write_str(&pairs.join(", "))
    }
}

impl ControllerInfo {
    /// The names that Nomad prints for what the controller can do, in order.
    pub fn names(&self) -> Vec<&'static str> {
        announced([
            (self.read_only_attach, "ATTACH_READONLY"),
            (self.clone, "CLONE_VOLUME"),
            (self.attach, "CONTROLLER_ATTACH_DETACH"),
            (self.snapshot, "CREATE_DELETE_SNAPSHOT"),
            (self.create, "CREATE_DELETE_VOLUME"),
            (self.expand, "EXPAND_VOLUME"),
            (self.get_capacity, "GET_CAPACITY"),
            (self.get, "GET_VOLUME"),
            (self.list_snapshots, "LIST_SNAPSHOTS"),
            (self.list_volumes, "LIST_VOLUMES"),
            (self.list_attached_nodes, "LIST_VOLUMES_PUBLISHED_NODES"),
            (self.condition, "VOLUME_CONDITION"),
        ])
    }
}

impl NodeInfo {
    /// The names that Nomad prints for what the node plugin can do, in order.
    pub fn names(&self) -> Vec<&'static str> {
        announced([
            (self.expand, "EXPAND_VOLUME"),
            (self.stats, "GET_VOLUME_STATS"),
            (self.stage, "STAGE_UNSTAGE_VOLUME"),
            (self.topology.is_some(), "VOLUME_ACCESSIBILITY_CONSTRAINTS"),
            (self.condition, "VOLUME_CONDITION"),
        ])
    }
}

fn announced(all: impl IntoIterator<Item = (bool, &'static str)>) -> Vec<&'static str> {
    all.into_iter().filter_map(|(has, name)| has.then_some(name)).collect()
}
