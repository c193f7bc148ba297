//! Builds a driver's `TaskConfig` from the job, interpolated for this node.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Allocation, Node, Task};

use super::resolv_conf::Dns;
use super::{env, identities, interpolate, ports, volumes};
use crate::alloc::dir::TaskDirs;
use crate::alloc_registry::Listing;
use crate::driver::{Abilities, Owner, Root, TaskConfig};
use crate::host::Host;
use crate::network::AllocNetwork;
use crate::templates::{self, Site};

/// A task with its allocation, directories and network.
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

/// A task of an allocation; an empty one when the job does not hold it (any more).
pub(crate) fn task_of(alloc: &Allocation, name: &str) -> Task {
    let tasks = alloc.group().map(|group| group.tasks.as_slice()).unwrap_or_default();
    tasks.iter().find(|task| task.name == name).cloned().unwrap_or_default()
}

impl TaskSite {
    /// Describes a running task, for executing a command in it.
    pub(crate) fn of(listing: &Listing, task: &str) -> Self {
        let alloc = listing.alloc.borrow().clone();
        TaskSite {
            task: task_of(&alloc, task),
            dirs: TaskDirs::beneath(&listing.root, task),
            network: listing.network.borrow().clone().unwrap_or_default(),
            alloc,
            generation: 0,
            started_at_ns: 0,
        }
    }
}

/// The task's reserved cores.
pub(crate) fn own_cores(alloc: &Allocation, task: &str) -> Vec<u16> {
    alloc.resources.tasks.get(task).map(|resources| resources.cores.clone()).unwrap_or_default()
}

/// The cores to pin a task to: its reserved cores or else the shared ones. Empty means all.
pub(crate) fn cores(host: &Host, alloc: &Allocation, task: &str) -> Vec<u16> {
    let own = own_cores(alloc, task);
    if own.is_empty() { host.cores.shared(&host.node.now()) } else { own }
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

/// The task's environment, without what its templates add.
pub(crate) fn environment(host: &Host, site: &TaskSite, root: Root) -> BTreeMap<String, String> {
    let TaskSite { alloc, task, dirs, network, .. } = site;
    let (node, region) = (&*host.node.now(), host.region.as_str());
    let place = env::Place { node, region, dirs, root, inner_ip: &network.ip };
    let mut env = env::task_env(&host.env, alloc, task, &place);
    env.extend(crate::vault::token::environment(host, site));
    env
}

pub(crate) fn task_config(host: &Host, site: &TaskSite, abilities: Abilities) -> TaskConfig {
    let TaskSite { alloc, task, dirs, network, generation, started_at_ns } = site;
    let (node, region) = (&*host.node.now(), host.region.as_str());
    let mut env = environment(host, site, abilities.root);
    if task.templates.iter().any(|template| template.envvars) {
        let place = Site::of(site, env.clone(), host.node.now(), region);
        env.extend(templates::environment(&task.templates, &place));
    }
    env.extend(identities::environment(dirs, task));
    let dns = Dns::of(alloc, node, region);
    // A missing volume has already failed the task's preparation.
    let mut mounts = volumes::mounts(alloc, task, node).unwrap_or_default();
    if abilities.root == Root::Own {
        mounts.extend(dns.mount(dirs));
    }
    let variables = interpolate::Variables::new(&env, node, region);
    TaskConfig {
        label: format!("{}/{}", alloc.id, task.name),
        owner: owner(alloc, node),
        task: task.name.clone(),
        generation: *generation,
        started_at_ns: *started_at_ns,
        missing: variables.missing(&task.config),
        config: variables.config(&task.config),
        cores: cores(host, alloc, &task.name),
        user: variables.text(&task.user),
        resources: alloc.resources.tasks.get(&task.name).cloned().unwrap_or_default(),
        dirs: dirs.clone(),
        mounts,
        dns,
        ports: ports::of_task(alloc, &task.name),
        own_ports: ports::of_task_alone(alloc, &task.name),
        network: network.task.clone(),
        log_config: task.log_config.clone(),
        env,
    }
}
