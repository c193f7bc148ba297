//! Builds a driver's `TaskConfig` from the job, interpolated for this node.

use std::sync::Arc;

use drivers::network::AllocNetwork;
use drivers::{Abilities, Owner, TaskConfig};
use mistakes::unused_keys;
use model::{Allocation, Node, Task};
use workdir::TaskDirs;

use super::csi_plugin::PluginSite;
use super::env::inherited::Inherited;
use super::interpolate::{Budget, Variables};
use super::scope::Scope;
use super::{ports, resolv_conf, volumes};
use crate::node::cores::Cores;
use crate::node::csi::Csi;
use crate::node::live::LiveNode;
use crate::peers::consul::ledger::Ledger;
use crate::peers::vault::Vault;

/// What the node contributes to a task's configuration.
pub(crate) struct ConfigInputs {
    pub(crate) node: Arc<LiveNode>,
    /// The environment that tasks without an image inherit.
    pub(crate) env: Inherited,
    pub(crate) cores: Cores,
    pub(crate) csi: Arc<Csi>,
    pub(crate) consul: Arc<Ledger>,
    pub(crate) vault: Option<Arc<Vault>>,
}

#[cfg(test)]
impl ConfigInputs {
    /// A node without an environment, Vault or mounted volumes.
    pub(crate) fn of(node: Node) -> Self {
        let node = Arc::new(LiveNode::new(node, String::new(), Default::default()));
        let csi = Arc::new(Csi::open("/nonexistent".as_ref(), Arc::clone(&node), Default::default()));
        let consul = Arc::new(Ledger::open("/nonexistent".as_ref(), "/nonexistent".as_ref()));
        let (env, cores) = Default::default();
        ConfigInputs { node, env, cores, csi, consul, vault: None }
    }
}

/// A task with its allocation, directories and network.
#[derive(Clone)]
pub(crate) struct TaskSite {
    pub(crate) alloc: Arc<Allocation>,
    pub(crate) task: Task,
    pub(crate) dirs: TaskDirs,
    pub(crate) network: AllocNetwork,
    /// 0 if irrelevant to the caller.
    pub(crate) generation: u64,
    /// Start time, ns since 1970; 0 if irrelevant to the caller.
    pub(crate) started_at_ns: i64,
}

impl TaskSite {
    /// A message for each key of the job that does nothing for this task.
    pub(crate) fn unused_keys(&self) -> Vec<String> {
        let network = unused_keys::Network {
            is_made_by_engine: matches!(&self.network.task, drivers::TaskNetwork::Shared(shared) if !shared.container.is_empty()),
            lacks_port_mapping: self.network.lacks_port_mapping,
        };
        let keys = self
            .alloc
            .group()
            .map(|group| unused_keys::messages(&self.alloc.job.kind, group, &self.task, network));
        keys.into_iter().flatten().map(|(_, message)| message).collect()
    }
}

/// A task of an allocation; an empty one when the job does not hold it (any more).
pub(crate) fn task_of(alloc: &Allocation, name: &str) -> Task {
    let tasks = alloc.group().map(|group| group.tasks.as_slice()).unwrap_or_default();
    tasks.iter().find(|task| task.name == name).cloned().unwrap_or_default()
}

/// The task's reserved cores.
pub(crate) fn own_cores(alloc: &Allocation, task: &str) -> Vec<u16> {
    alloc.resources.tasks.get(task).map(|resources| resources.cores.clone()).unwrap_or_default()
}

/// The cores to pin a task to: its reserved cores or else the shared ones. Empty means all.
pub(crate) fn cores(inputs: &ConfigInputs, alloc: &Allocation, task: &str) -> Vec<u16> {
    let own = own_cores(alloc, task);
    if own.is_empty() { inputs.cores.shared(&inputs.node.now()) } else { own }
}

fn owner(alloc: &Allocation, node: &Node) -> Owner {
    Owner {
        alloc_id: alloc.id,
        namespace: alloc.namespace.clone(),
        job_id: alloc.job_id.clone(),
        job_name: alloc.job.name.clone(),
        group: alloc.task_group.clone(),
        node_id: node.id,
        node_name: node.name.clone(),
    }
}

/// The configuration of a task that has passed its hooks, which refuse one that is over its budget.
pub(crate) fn task_config(inputs: &ConfigInputs, site: &TaskSite, abilities: Abilities) -> TaskConfig {
    task_config_within(inputs, site, abilities, &Budget::default())
}

pub(crate) fn task_config_within(
    inputs: &ConfigInputs,
    site: &TaskSite,
    abilities: Abilities,
    budget: &Budget,
) -> TaskConfig {
    let TaskSite { alloc, task, dirs, network, generation, started_at_ns } = site;
    let (node, region) = (&*inputs.node.now(), inputs.node.region());
    let scope = Scope::whole(inputs, site, abilities.root, budget);
    let variables = scope.over(Variables::of_node(node, region, budget));
    let dns = resolv_conf::dns(alloc, node, region, budget);
    // A missing volume has already failed the task's preparation.
    let resources = alloc.resources.tasks.get(&task.name).cloned().unwrap_or_default();
    let (inventory, mut env) = (Arc::clone(&inputs.node.devices.lock()), scope.env.clone());
    let mut mounts = volumes::mounts(alloc, task, &variables, &inputs.csi.mounts).unwrap_or_default();
    mounts.extend(PluginSite::of(&inputs.csi.dirs, site, abilities.root).iter().flat_map(PluginSite::mounts));
    TaskConfig {
        label: format!("{}/{}", alloc.id, task.name),
        owner: owner(alloc, node),
        predecessor: alloc.previous_allocation,
        task: task.name.clone(),
        generation: *generation,
        started_at_ns: *started_at_ns,
        missing: variables.missing(&task.config),
        config: variables.config(&task.config),
        cores: cores(inputs, alloc, &task.name),
        user: variables.text(&task.user),
        devices: inventory.grant(&resources.devices, &mut env),
        resources,
        dirs: dirs.clone(),
        mounts,
        is_csi_plugin: task.csi_plugin_config.is_some(),
        dns,
        short_names: None,
        ports: ports::with_ipv6_copies(ports::of_task(alloc, &task.name), alloc, node),
        own_ports: ports::of_task_alone(alloc, &task.name),
        network: network.task.clone(),
        log_config: task.log_config.clone(),
        env,
    }
}
