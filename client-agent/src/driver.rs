//! The driver interface. A driver starts, observes and kills tasks; it never decides about restarts.

pub(crate) mod capabilities;
pub(crate) mod config_reader;
pub(crate) mod denied_users;
pub(crate) mod docker;
pub(crate) mod exec;
mod installed;
pub(crate) mod java;
pub(crate) mod mock;
pub(crate) mod qemu;
pub(crate) mod raw_exec;
pub(crate) mod supervised;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;
use model::job::LogConfig;
use model::node::DriverInfo;
use model::resources::{AllocatedPort, TaskResources};
use model::{AllocId, NodeId, TaskEvent};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::sync::mpsc;

pub(crate) use config_reader::ConfigError;

use crate::alloc::dir::TaskDirs;
use crate::exec::ExecProcess;
use crate::options::Options;
use crate::task::resolv_conf::Dns;
use supervised::SupervisedDriver;
use supervised::cgroup_hierarchies::Hierarchies;

/// How a task ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct ExitResult {
    /// Exit code; 128 + signal for a task that a signal ended.
    pub(crate) exit_code: i64,
    /// Signal that ended it; 0 for none.
    pub(crate) signal: i64,
    pub(crate) oom_killed: bool,
    /// Further detail; usually empty.
    pub(crate) message: String,
}

impl ExitResult {
    pub(crate) fn successful(&self) -> bool {
        self.exit_code == 0 && self.signal == 0 && self.message.is_empty()
    }
}

/// Everything that a driver needs to run one task once.
#[derive(Debug, Clone, Default)]
pub(crate) struct TaskConfig {
    /// `<alloc id>/<task>`, from which cgroup names are derived.
    pub(crate) label: String,
    pub(crate) owner: Owner,
    /// Name of the task.
    pub(crate) task: String,
    /// Counts the task's starts, from 1. A driver starts each generation at most once.
    pub(crate) generation: u64,
    /// When this generation started, as far as is known; ns since 1970, 0 if it has not.
    pub(crate) started_at_ns: i64,
    /// The driver's own configuration, interpolated.
    pub(crate) config: BTreeMap<String, Value>,
    /// A node attribute that the configuration uses but the node lacks, such as `attr.absent`.
    pub(crate) missing: Option<String>,
    /// The environment, complete and interpolated.
    pub(crate) env: BTreeMap<String, String>,
    /// User to run as; empty for the driver's default.
    pub(crate) user: String,
    /// CPU, memory and cores that the task was given.
    pub(crate) resources: TaskResources,
    /// Cores to pin the task to; empty means all.
    pub(crate) cores: Vec<u16>,
    pub(crate) dirs: TaskDirs,
    pub(crate) mounts: Vec<Mount>,
    pub(crate) dns: Dns,
    /// The allocation's ports that the task may use.
    pub(crate) ports: Vec<AllocatedPort>,
    /// Ports from the task's own `network` block, which older job files use.
    pub(crate) own_ports: Vec<AllocatedPort>,
    pub(crate) network: TaskNetwork,
    /// Log files and their rotation.
    pub(crate) log_config: LogConfig,
}

/// The allocation, job and node of a task, for labels and logs.
#[derive(Debug, Clone, Default)]
pub(crate) struct Owner {
    pub(crate) alloc_id: AllocId,
    pub(crate) namespace: String,
    pub(crate) job_id: String,
    pub(crate) job_name: String,
    pub(crate) group: String,
    pub(crate) node_id: NodeId,
    pub(crate) node_name: String,
}

/// A host path mounted into a task.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Mount {
    /// Path on the host.
    pub(crate) source: PathBuf,
    /// Path in the task; a relative path starts at the task directory.
    pub(crate) target: String,
    pub(crate) read_only: bool,
    /// `private`, `host-to-task` or `bidirectional`; empty for `private`.
    pub(crate) propagation: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum TaskNetwork {
    /// The host network, or the driver's default.
    #[default]
    Host,
    /// A namespace shared by the allocation's tasks.
    Shared {
        /// File that the network namespace is bound to; empty where this agent cannot see it.
        namespace: PathBuf,
        /// Container that holds the namespace, for drivers that can only join containers; empty without one.
        container: String,
    },
}

/// The root directory that a driver's tasks see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Root {
    /// The host's root; task directories have their host paths.
    Host,
    /// A chroot built from host directories; task directories are `/alloc`, `/local` and `/secrets`.
    Own,
    /// A container image; paths are as for `Own`, and the agent's environment is not inherited.
    Image,
}

/// The optional features of a driver.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Abilities {
    pub(crate) root: Root,
    /// The driver can mount volumes.
    pub(crate) mounts: bool,
}

/// Receives task events while a driver prepares a start, such as an image pull.
pub(crate) type Progress = mpsc::UnboundedSender<TaskEvent>;

/// A task that could not be started.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{message}")]
pub(crate) struct StartFailure {
    pub(crate) message: String,
    /// True when the next attempt may succeed.
    pub(crate) recoverable: bool,
}

impl StartFailure {
    pub(crate) fn recoverable(message: impl Into<String>) -> Self {
        StartFailure { message: message.into(), recoverable: true }
    }

    pub(crate) fn fatal(message: impl Into<String>) -> Self {
        StartFailure { message: message.into(), recoverable: false }
    }
}

/// A request to a running task that could not be carried out.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{0}")]
pub(crate) struct HandleError(pub(crate) String);

/// The state of a task found after an agent restart.
pub(crate) enum Recovered {
    /// The task is running, or has exited and its handle returns the result.
    Attached {
        handle: Arc<dyn TaskHandle>,
        /// The generation found, which the store may have lost.
        generation: u64,
        /// Start time, ns since 1970.
        started_at_ns: i64,
    },
    /// This generation never started: it may be started now.
    NotStarted,
    /// The task was running when the host went down.
    Rebooted,
}

/// A started task. Cheap to share; every method may be called again after an agent's restart.
pub(crate) trait TaskHandle: Send + Sync {
    /// Waits for the task to exit. Cancel-safe.
    fn wait(&self) -> BoxFuture<'_, ExitResult>;
    /// Sends a signal to the task's main process.
    fn signal(&self, signal: i32) -> BoxFuture<'_, Result<(), HandleError>>;
    /// Sends `signal` or the driver's default, then kills the task and its descendants after `timeout_ms`. Returns at
    /// once; use [`TaskHandle::wait`] for the exit.
    fn stop(&self, signal: Option<i32>, timeout_ms: u64) -> BoxFuture<'_, Result<(), HandleError>>;
    /// Pins the task to these cores; empty means all. Does nothing if the driver cannot pin.
    fn bind(&self, cores: Vec<u16>) -> BoxFuture<'_, Result<(), HandleError>> {
        drop(cores);
        async { Ok(()) }.boxed()
    }
    /// Confirms that the agent has stored the exit, so the driver may discard it.
    fn acknowledge(&self) -> BoxFuture<'_, ()>;
    /// The main process id, for logs; `None` if there is none.
    fn pid(&self) -> Option<i32>;
}

/// A command to run inside a running task.
#[derive(Debug, Clone)]
pub(crate) struct ExecCommand {
    /// Program and arguments.
    pub(crate) command: Vec<String>,
    pub(crate) tty: bool,
}

/// Resource usage as reported by a driver.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct ResourceUsage {
    /// CPU time since the task started.
    pub(crate) user_us: u64,
    pub(crate) system_us: u64,
    /// How often and how long a hard CPU limit has throttled the task.
    pub(crate) throttled_periods: u64,
    pub(crate) throttled_ns: u64,
    /// Memory, bytes.
    pub(crate) rss: u64,
    pub(crate) cache: u64,
    pub(crate) swap: u64,
    pub(crate) usage: u64,
    pub(crate) max_usage: u64,
}

pub(crate) trait Driver: Send + Sync {
    /// The name used in job files.
    fn name(&self) -> &'static str;
    /// Reports the driver's health and attributes. Called periodically.
    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo>;
    fn abilities(&self) -> Abilities {
        Abilities { root: Root::Host, mounts: false }
    }
    /// Checks that tasks may run as this user. The error is user-facing.
    fn admit(&self, user: &str) -> Result<(), String> {
        let _ = user;
        Ok(())
    }
    /// Rejects a configuration that the driver cannot apply in full.
    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError>;
    /// Fetches prerequisites such as an image. Called before every start, and cancelled if the task is killed
    /// meanwhile.
    fn prepare<'a>(
        &'a self,
        task: &'a TaskConfig,
        progress: &'a Progress,
    ) -> BoxFuture<'a, Result<(), StartFailure>> {
        let _ = (task, progress);
        async { Ok(()) }.boxed()
    }
    /// Starts a task whose start intent is already stored. Idempotent per generation.
    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<Arc<dyn TaskHandle>, StartFailure>>;
    /// Runs a command in a running task's directory and environment.
    fn exec(&self, task: TaskConfig, exec: ExecCommand) -> BoxFuture<'_, Result<ExecProcess, HandleError>> {
        drop((task, exec));
        let error = HandleError(format!("driver {:?} does not support exec", self.name()));
        async move { Err(error) }.boxed()
    }
    /// Current resource usage; `None` if the task is not running or the agent reads the usage from the kernel.
    fn consumption<'a>(&'a self, alloc: AllocId, task: &'a str) -> BoxFuture<'a, Option<ResourceUsage>> {
        let _ = (alloc, task);
        async { None }.boxed()
    }
    /// Finds a task after an agent restart. Generation 0 means that the store has no record of a start.
    fn recover(&self, task: TaskConfig) -> BoxFuture<'_, Recovered>;
    /// Stops and removes the driver's resources for an allocation, and waits for that. Supervisors are stopped
    /// separately.
    fn end_all(&self, alloc: AllocId) -> BoxFuture<'_, ()> {
        let _ = alloc;
        async {}.boxed()
    }
    /// Stops and removes the driver's resources for allocations that are not `known`.
    fn sweep<'a>(&'a self, known: &'a BTreeSet<AllocId>) -> BoxFuture<'a, ()> {
        let _ = known;
        async {}.boxed()
    }
}

/// The node properties that drivers need.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NodeFacts {
    pub(crate) id: NodeId,
    /// CPU of the whole node, MHz.
    pub(crate) cpu_mhz: i64,
}

/// The drivers that this agent offers, by name.
#[derive(Clone)]
pub(crate) struct Drivers {
    by_name: BTreeMap<&'static str, Arc<dyn Driver>>,
    docker: Option<Arc<docker::Docker>>,
}

impl Drivers {
    /// Creates the drivers that the operator has enabled.
    pub(crate) fn of_options(options: &Options, node: NodeFacts) -> Self {
        let mut by_name: BTreeMap<&'static str, Arc<dyn Driver>> = BTreeMap::new();
        let mut add = |driver: Arc<dyn Driver>| by_name.insert(driver.name(), driver);
        let docker = options.docker.enabled.then(|| {
            let settings = options.docker.clone();
            Arc::new(docker::Docker::new(settings, &options.state_dir, node.id, node.cpu_mhz))
        });
        if let Some(docker) = &docker {
            add(Arc::clone(docker) as Arc<dyn Driver>);
        }
        let hierarchies = Arc::new(Hierarchies::prepare(&options.cgroup_parent));
        let context = supervised::SupervisorContext { exe: options.supervisor_exe.clone(), hierarchies };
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
        Drivers { by_name, docker }
    }

    pub(crate) fn get(&self, name: &str) -> Option<Arc<dyn Driver>> {
        self.by_name.get(name).cloned()
    }

    /// Stops and removes an allocation's resources in all drivers, including drivers that its job no longer uses.
    pub(crate) async fn end_all(&self, alloc: AllocId, root: &Path) {
        supervised::end_all(root).await;
        futures::future::join_all(self.by_name.values().map(|driver| driver.end_all(alloc))).await;
    }

    /// Removes driver resources of allocations that the servers do not know.
    pub(crate) async fn sweep(&self, known: &BTreeSet<AllocId>) {
        futures::future::join_all(self.by_name.values().map(|driver| driver.sweep(known))).await;
    }

    /// The docker driver, which also holds networks of allocations.
    pub(crate) fn docker(&self) -> Option<Arc<docker::Docker>> {
        self.docker.clone()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Arc<dyn Driver>> {
        self.by_name.values()
    }
}

/// The fingerprint of a driver that is always healthy.
pub(crate) fn healthy_info(name: &str, now_ns: i64) -> DriverInfo {
    DriverInfo {
        detected: true,
        healthy: true,
        health_description: "Healthy".to_owned(),
        attributes: BTreeMap::from([(format!("driver.{name}"), "true".to_owned())]),
        update_time_ns: now_ns,
    }
}
