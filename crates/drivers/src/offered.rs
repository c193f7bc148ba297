//! The drivers that an agent offers, and the operator's settings for them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use model::{AllocId, NodeId};
use workdir::AllocDir;

use crate::supervised::cgroup_hierarchies::Hierarchies;
use crate::supervised::{self, SupervisedDriver};
use crate::task_parent::TaskParent;
use crate::{Driver, docker, exec, java, mock, qemu, raw_exec};

/// What the operator has set for the drivers.
#[derive(Clone, Copy)]
pub struct DriverSettings<'a> {
    /// Where drivers keep their own state.
    pub state_dir: &'a Path,
    /// The parent of all task cgroups.
    pub cgroup_parent: &'a str,
    /// The program that is run as `<exe> supervisor <spec.json>`.
    pub supervisor_exe: &'a Path,
    pub rlimits: &'a supervisor::Rlimits,
    pub docker: &'a docker::plugin_config::Settings,
    /// `None` unless the operator asks for the driver.
    pub podman: Option<&'a docker::plugin_config::Settings>,
    pub raw_exec_enabled: bool,
    pub raw_exec: &'a raw_exec::plugin_config::Settings,
    pub exec: &'a exec::plugin_config::Settings,
    pub java: &'a JavaOptions,
    pub qemu: &'a QemuOptions,
    pub mock_driver_enabled: bool,
    /// If it is not empty, no other driver is offered.
    pub allowlist: &'a [String],
    /// Never offered.
    pub denylist: &'a [String],
}

impl DriverSettings<'_> {
    fn allows(&self, driver: &str) -> bool {
        let has = |list: &[String]| list.iter().any(|name| name == driver);
        (self.allowlist.is_empty() || has(self.allowlist)) && !has(self.denylist)
    }
}

/// The `java` driver. Off by default, because detection starts a JVM.
#[derive(Debug, Clone, Default)]
pub struct JavaOptions {
    pub enabled: bool,
    pub isolation: exec::plugin_config::Settings,
}

/// The `qemu` driver. Off by default, because detection runs the emulator.
#[derive(Debug, Clone, Default)]
pub struct QemuOptions {
    pub enabled: bool,
    pub settings: qemu::plugin_config::Settings,
}

/// The node properties that drivers need.
#[derive(Debug, Clone, Copy)]
pub struct NodeFacts {
    pub id: NodeId,
    /// CPU of the whole node, MHz.
    pub cpu_mhz: i64,
}

/// The drivers that this agent offers, by name.
#[derive(Clone)]
pub struct Drivers {
    by_name: BTreeMap<&'static str, Arc<dyn Driver>>,
    docker: Option<Arc<docker::Docker>>,
    podman: Option<Arc<docker::Docker>>,
    task_parent: Option<Arc<TaskParent>>,
}

impl Drivers {
    /// Creates the drivers that the operator has enabled.
    pub fn new(options: DriverSettings<'_>, node: NodeFacts) -> Self {
        let mut by_name: BTreeMap<&'static str, Arc<dyn Driver>> = BTreeMap::new();
        let mut add = |driver: Arc<dyn Driver>| {
            if options.allows(driver.name()) {
                by_name.insert(driver.name(), driver);
            }
        };
        let hierarchies = Arc::new(Hierarchies::prepare(options.cgroup_parent));
        let task_parent = hierarchies.unified.clone();
        let engine = |settings: &docker::plugin_config::Settings| {
            let driver = docker::Docker::new(settings.clone(), options.state_dir, node.id, node.cpu_mhz);
            Arc::new(driver.below(task_parent.clone()))
        };
        let docker = (options.docker.enabled && options.allows(docker::NAME)).then(|| engine(options.docker));
        let podman = options.podman.filter(|_| options.allows(driver_options::podman::NAME)).map(engine);
        for engine in docker.iter().chain(&podman) {
            add(Arc::clone(engine) as Arc<dyn Driver>);
        }
        let context = supervised::SupervisorContext {
            exe: options.supervisor_exe.to_owned(),
            hierarchies,
            rlimits: options.rlimits.clone(),
        };
        if options.raw_exec_enabled {
            add(Arc::new(SupervisedDriver::new(raw_exec::RawExec(options.raw_exec.clone()), &context)));
        }
        add(Arc::new(SupervisedDriver::new(exec::Exec(Arc::new(options.exec.clone())), &context)));
        if options.java.enabled {
            add(Arc::new(SupervisedDriver::new(java::Java::new(&options.java.isolation), &context)));
        }
        if options.qemu.enabled {
            add(Arc::new(SupervisedDriver::new(qemu::Qemu::new(&options.qemu.settings), &context)));
        }
        if options.mock_driver_enabled {
            add(Arc::new(mock::MockDriver));
        }
        let proxy = crate::connect_proxy::ConnectProxy(context.exe.clone());
        by_name.insert(model::mesh::PROXY, Arc::new(SupervisedDriver::new(proxy, &context)));
        Drivers { by_name, docker, podman, task_parent }
    }

    /// Only this driver, such as one that a test models.
    pub fn only(driver: Arc<dyn Driver>) -> Self {
        let by_name = BTreeMap::from([(driver.name(), driver)]);
        Drivers { by_name, docker: None, podman: None, task_parent: None }
    }

    pub fn get(&self, name: &str) -> Option<Arc<dyn Driver>> {
        self.by_name.get(name).cloned()
    }

    /// Stops and removes an allocation's resources in all drivers, including drivers that its job no longer uses.
    pub async fn end_all(&self, alloc: AllocId, root: &AllocDir) {
        supervised::end_all(root).await;
        futures::future::join_all(self.by_name.values().map(|driver| driver.end_all(alloc))).await;
    }

    /// Removes driver resources of allocations that the servers do not know.
    pub async fn sweep(&self, known: &BTreeSet<AllocId>) {
        futures::future::join_all(self.by_name.values().map(|driver| driver.sweep(known))).await;
    }

    /// Puts right what the tasks' cgroups need and others overwrite. Call it periodically.
    pub fn tend_cgroups(&self) {
        if let Some(parent) = &self.task_parent {
            parent.protect_memory();
            self.docker.iter().chain(&self.podman).for_each(|engine| engine.correct_limits());
        }
    }

    /// The docker driver, which also holds networks of allocations.
    pub fn docker(&self) -> Option<Arc<docker::Docker>> {
        self.docker.clone()
    }

    pub fn podman(&self) -> Option<Arc<docker::Docker>> {
        self.podman.clone()
    }

    /// Those that the node lists.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<dyn Driver>> {
        self.by_name.values().filter(|driver| driver.name() != model::mesh::PROXY)
    }
}
