//! Plugins, as they follow from what nodes report and what jobs ask for.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use imbl::OrdSet;
use model::csi::{ControllerInfo, PluginInfo, Trouble, Volume};
use model::id::{JobKey, NodeId};
use model::{Allocation, Job, JobType, Node, TaskGroup};
use sorting::Inserted;

use crate::State;

/// A plugin with all its instances.
#[derive(Debug, Clone, Default)]
pub struct Plugin<'a> {
    pub id: String,
    pub provider: String,
    pub version: String,
    pub needs_controller: bool,
    pub controllers: Instances,
    pub nodes: Instances,
    /// The allocations that run it and occupy their nodes.
    pub allocs: Vec<&'a Arc<Allocation>>,
    /// The create index of its oldest job, or 0.
    pub create_index: u64,
}

/// A plugin's controllers, or its instances that mount.
#[derive(Debug, Clone, Default)]
pub struct Instances {
    /// One on a node that cannot be reached is not healthy.
    pub by_node: BTreeMap<NodeId, PluginInfo>,
    /// How many each job should run.
    pub by_job: BTreeMap<JobKey, u64>,
}

impl Instances {
    pub fn healthy(&self) -> u64 {
        self.by_node.values().filter(|info| info.healthy).count() as u64
    }

    pub fn expected(&self) -> u64 {
        self.by_job.values().sum()
    }
}

/// A healthy controller on a node that can be reached.
#[derive(Debug, Clone, Copy)]
pub struct Controller<'a> {
    pub node: NodeId,
    pub abilities: &'a ControllerInfo,
}

impl State {
    /// The controllers that can be called, by node id. Calls go to the first.
    pub fn controllers_of<'a>(&'a self, plugin: &'a str) -> impl Iterator<Item = Controller<'a>> {
        self.reporting(&self.csi.controllers, plugin).filter(|node| !node.is_unreachable()).filter_map(
            move |node| {
                let info = node.csi_controllers.get(plugin).filter(|info| info.healthy)?;
                Some(Controller { node: node.id, abilities: info.controller.as_ref()? })
            },
        )
    }

    /// The controller that gets the plugin's calls.
    ///
    /// # Errors
    /// It has no healthy one.
    pub fn controller_of<'a>(&'a self, plugin: &'a str) -> Result<Controller<'a>, Trouble> {
        let none =
            || Trouble::new("waiting for a controller", format!("plugin {plugin} has no healthy controller"));
        self.controllers_of(plugin).next().ok_or_else(none)
    }

    /// True if a node reports an instance of the plugin, healthy or not.
    pub fn is_plugin_reported(&self, plugin: &str) -> bool {
        let mut nodes = self.reporting(&self.csi.node_plugins, plugin);
        nodes.next().or_else(|| self.reporting(&self.csi.controllers, plugin).next()).is_some()
    }

    /// True if a node reports the plugin as a controller, or a job should run it as one. What a node plugin announces
    /// does not count, because many work without their controller.
    pub fn plugin_needs_controller(&self, plugin: &str) -> bool {
        let mut controllers = self.reporting(&self.csi.controllers, plugin);
        // A monolith need not have a controller's service.
        controllers.any(|node| {
            node.csi_controllers.get(plugin).is_some_and(|controller| controller.requires_controller)
        }) || self
            .plugin_jobs()
            .flat_map(|job| &job.task_groups)
            .any(|group| runs(group, plugin, &["controller"]))
    }

    /// True unless the volume is being deleted, or needs a controller and has no healthy one.
    pub fn can_attach(&self, volume: &Volume) -> bool {
        !volume.deleting
            && (self.controllers_of(&volume.plugin_id).next().is_some() || !self.needs_attaching(volume))
    }

    /// True if a controller has to attach the volume, or may have to, before a node can mount it.
    pub(crate) fn needs_attaching(&self, volume: &Volume) -> bool {
        let running =
            self.controllers_of(&volume.plugin_id).next().map(|controller| controller.abilities.attach);
        running.or(volume.attaches).unwrap_or_else(|| self.plugin_needs_controller(&volume.plugin_id))
    }

    /// The ids of the plugins that nodes report, jobs run or volumes name, in order.
    pub fn plugin_ids(&self) -> BTreeSet<&str> {
        let reported = self.csi.controllers.iter().chain(&self.csi.node_plugins).map(|(id, _)| id);
        let tasks = self.plugin_jobs().flat_map(|job| &job.task_groups).flat_map(|group| &group.tasks);
        let run = tasks.filter_map(|task| Some(&task.csi_plugin_config.as_ref()?.id));
        reported.chain(run).chain(self.plugins_of_volumes()).map(String::as_str).inserted()
    }

    /// A plugin that nothing is known of has no instances.
    pub fn plugin(&self, id: &str) -> Plugin<'_> {
        let instances = |index, listed: fn(&Node) -> &BTreeMap<String, PluginInfo>, role| Instances {
            by_node: self
                .reporting(index, id)
                .filter_map(|node| Some((node.id, seen(node, listed(node).get(id)?))))
                .inserted(),
            by_job: self
                .plugin_jobs()
                .filter_map(|job| Some((job.key(), self.expected(job, id, role)?)))
                .inserted(),
        };
        let controllers = instances(&self.csi.controllers, |node| &node.csi_controllers, "controller");
        let nodes = instances(&self.csi.node_plugins, |node| &node.csi_nodes, "node");
        let mut reports = controllers.by_node.values().chain(nodes.by_node.values());
        let described = reports.find(|info| !info.provider.is_empty());
        let jobs: BTreeSet<_> = controllers.by_job.keys().chain(nodes.by_job.keys()).inserted();
        let is_own = |alloc: &&Arc<Allocation>| {
            alloc.occupies()
                && alloc.group().is_some_and(|group| runs(group, id, &["controller", "node", "monolith"]))
        };
        Plugin {
            id: id.to_owned(),
            provider: described.map(|info| info.provider.clone()).unwrap_or_default(),
            version: described.map(|info| info.provider_version.clone()).unwrap_or_default(),
            needs_controller: self.plugin_needs_controller(id)
                || self.first_volume_of(id).is_some_and(|volume| volume.attaches == Some(true)),
            allocs: jobs.iter().flat_map(|key| self.allocs_of_job(key)).filter(is_own).collect(),
            create_index: jobs.iter().filter_map(|key| Some(self.job(key)?.create_index)).min().unwrap_or(0),
            controllers,
            nodes,
        }
    }

    /// `None` if the job does not run the plugin in this role. A system job expects what it has placed.
    fn expected(&self, job: &Job, plugin: &str, role: &str) -> Option<u64> {
        let groups = job.task_groups.iter().filter(|group| runs(group, plugin, &[role, "monolith"]));
        let count = |group: &TaskGroup| match job.kind {
            JobType::System | JobType::Sysbatch => {
                let allocs = self.allocs_of_job(&job.key());
                allocs.filter(|alloc| alloc.task_group == group.name && !alloc.terminal()).count() as u64
            }
            _ => group.count.try_into().unwrap_or(0),
        };
        groups.map(count).reduce(|sum, more| sum + more)
    }

    fn plugin_jobs(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.jobs.with_plugins.iter().filter_map(|key| self.job(key)).filter(|job| !job.stop)
    }

    fn reporting<'a>(
        &'a self,
        index: &'a OrdSet<(String, NodeId)>,
        plugin: &str,
    ) -> impl Iterator<Item = &'a Arc<Node>> + use<'a> {
        let own = index.range((plugin.to_owned(), NodeId::NIL)..=(plugin.to_owned(), super::LAST_NODE));
        own.filter_map(|(_, node)| self.node(*node))
    }
}

fn runs(group: &TaskGroup, plugin: &str, roles: &[&str]) -> bool {
    let mut blocks = group.tasks.iter().filter_map(|task| task.csi_plugin_config.as_ref());
    blocks.any(|block| block.id == plugin && roles.contains(&block.kind.as_str()))
}

fn seen(node: &Node, info: &PluginInfo) -> PluginInfo {
    match node.is_unreachable() {
        true => PluginInfo {
            healthy: false,
            health_description: format!("the node is {}", node.status.as_str()),
            ..info.clone()
        },
        false => info.clone(),
    }
}
