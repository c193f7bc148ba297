//! CSI plugins.

use std::collections::BTreeMap;

use model::csi::PluginInfo;

use crate::allocations::AllocStub;
use crate::shape::shape;

shape! {
    /// A CSI plugin with all its instances.
    Plugin as "CsiPlugin" {
        /// The allocations that run it.
        "Allocations" allocations: Vec<AllocStub>,
        /// The jobs that run it as a controller, by namespace and id.
        "ControllerJobs" controller_jobs: BTreeMap<String, BTreeMap<String, PluginJob>>,
        /// Whether it has a controller.
        "ControllerRequired" controller_required: bool,
        /// Its controllers, by node id.
        "Controllers" controllers: BTreeMap<String, PluginInfo>,
        /// How many controllers its jobs should run.
        "ControllersExpected" controllers_expected: u64,
        /// How many controllers are healthy.
        "ControllersHealthy" controllers_healthy: u64,
        "CreateIndex" create_index: u64,
        /// The id in its `csi_plugin` blocks.
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
        /// The jobs that run it to mount volumes, by namespace and id.
        "NodeJobs" node_jobs: BTreeMap<String, BTreeMap<String, PluginJob>>,
        /// Its instances that mount volumes, by node id.
        "Nodes" nodes: BTreeMap<String, PluginInfo>,
        /// How many such instances its jobs should run.
        "NodesExpected" nodes_expected: u64,
        /// How many of them are healthy.
        "NodesHealthy" nodes_healthy: u64,
        /// The name that it gives itself.
        "Provider" provider: String,
        /// The version that it gives itself.
        "Version" version: String,
    }
    /// A job that runs a CSI plugin.
    PluginJob as "CsiPluginJob" {
        /// How many instances it should run.
        "Expected" expected: u64,
        /// The id of the job.
        "ID" id: String,
        "Namespace" namespace: String,
    }
    /// A CSI plugin in a list.
    PluginStub as "CsiPluginStub" like Plugin {
        "ControllerRequired" controller_required: bool,
        "ControllersExpected" controllers_expected: u64,
        "ControllersHealthy" controllers_healthy: u64,
        "CreateIndex" create_index: u64,
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
        "NodesExpected" nodes_expected: u64,
        "NodesHealthy" nodes_healthy: u64,
        "Provider" provider: String,
    }
}

impl From<Plugin> for PluginStub {
    fn from(plugin: Plugin) -> Self {
        PluginStub {
            controller_required: plugin.controller_required,
            controllers_expected: plugin.controllers_expected,
            controllers_healthy: plugin.controllers_healthy,
            create_index: plugin.create_index,
            id: plugin.id,
            modify_index: plugin.modify_index,
            nodes_expected: plugin.nodes_expected,
            nodes_healthy: plugin.nodes_healthy,
            provider: plugin.provider,
        }
    }
}
