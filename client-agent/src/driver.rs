//! Drivers: what runs a task. A driver decides nothing about restarts; it starts, reports and kills.

pub(crate) mod capabilities;
pub(crate) mod config;
pub(crate) mod docker;
pub(crate) mod exec;
mod installed;
pub(crate) mod java;
pub(crate) mod mock;
pub(crate) mod qemu;
pub(crate) mod raw_exec;
pub(crate) mod supervised;
pub(crate) mod users;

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

pub(crate) use config::ConfigError;

use crate::alloc::dir::TaskDirs;
use crate::exec::ExecProcess;
use crate::options::Options;
use crate::task::resolver::Dns;
use supervised::Supervising;
use supervised::hierarchies::Hierarchies;

/// How a task ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct ExitResult {
    /// Exit code; 128 + signal for a task that a signal ended.
    pub(crate) exit_code: i64,
    /// Signal that ended it; 0 for none.
    pub(crate) signal: i64,
    /// The kernel ended it for want of memory.
    pub(crate) oom_killed: bool,
    /// What else is known; usually empty.
    pub(crate) message: String,
}

impl ExitResult {
    /// True when nothing went wrong.
    pub(crate) fn successful(&self) -> bool {
        self.exit_code == 0 && self.signal == 0 && self.message.is_empty()
    }
}

/// Everything that a driver needs to run one task once.
#[derive(Debug, Clone, Default)]
pub(crate) struct TaskConfig {
    /// `<alloc id>/<task>`, for logs.
    pub(crate) label: String,
    /// Whose task it is.
    pub(crate) owner: Owner,
    /// Name of the task.
    pub(crate) task: String,
    /// Which start of the task this is, from 1. Two starts with one number are one start.
    pub(crate) generation: u64,
    /// When this generation started, as far as is known; ns since 1970, 0 if it has not.
    pub(crate) started_at_ns: i64,
    /// The driver's own configuration, interpolated.
    pub(crate) config: BTreeMap<String, Value>,
    /// A fact that the configuration names and the node lacks, such as `attr.absent`.
    pub(crate) missing: Option<String>,
    /// The environment, complete and interpolated.
    pub(crate) env: BTreeMap<String, String>,
    /// User to run as; empty for the driver's usual one.
    pub(crate) user: String,
    /// CPU, memory and cores that the task was given.
    pub(crate) resources: TaskResources,
    /// Cores of the node that it is kept on; all of them when empty.
    pub(crate) cores: Vec<u16>,
    /// Directories of the task.
    pub(crate) dirs: TaskDirs,
    /// Volumes that it sees.
    pub(crate) mounts: Vec<Mount>,
    /// How its group wants names to be found.
    pub(crate) dns: Dns,
    /// Ports of its allocation.
    pub(crate) ports: Vec<AllocatedPort>,
    /// Those of them that the task itself has asked for, as older job files do.
    pub(crate) own_ports: Vec<AllocatedPort>,
    /// Network that it lives in.
    pub(crate) network: TaskNetwork,
    /// Log files and their rotation.
    pub(crate) log_config: LogConfig,
}

/// Whose task it is, as drivers label what they make.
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

/// A directory of this machine at a place of the task's own.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Mount {
    /// On this machine.
    pub(crate) source: PathBuf,
    /// As the task sees it; relative paths begin in the task's directory.
    pub(crate) target: String,
    pub(crate) read_only: bool,
    /// `private`, `host-to-task` or `bidirectional`; empty for `private`.
    pub(crate) propagation: String,
}

/// The network that a task lives in.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum TaskNetwork {
    /// The machine's own, or whatever the driver usually gives.
    #[default]
    Host,
    /// One that its allocation's tasks share.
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
    /// The machine's own: directories have the machine's paths.
    Host,
    /// One of its own, filled from the machine: directories are `/alloc`, `/local` and `/secrets`.
    Own,
    /// An image's: the same directories, and the agent's environment stays outside.
    Image,
}

/// What a driver can do for a task beyond starting it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Abilities {
    /// Root directory of its tasks.
    pub(crate) root: Root,
    /// It can mount volumes.
    pub(crate) mounts: bool,
}

/// Takes events that a driver tells while it prepares a start, such as the download of an image.
pub(crate) type Progress = mpsc::UnboundedSender<TaskEvent>;

/// A task that could not be started.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{message}")]
pub(crate) struct StartFailure {
    /// Why.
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

/// What became of a task while no agent was looking.
pub(crate) enum Recovered {
    /// It runs, or has ended and says so through its handle.
    Attached {
        /// The task.
        handle: Arc<dyn TaskHandle>,
        /// Its generation, which the store may have lost.
        generation: u64,
        /// When it started, ns since 1970.
        started_at_ns: i64,
    },
    /// This generation never started: it may be started now.
    NotStarted,
    /// It ran before the host was started again, and ended with it.
    Rebooted,
}

/// A started task. Cheap to share; every method may be called again after an agent's restart.
pub(crate) trait TaskHandle: Send + Sync {
    /// Waits until the task has ended and says how. May be dropped and called again.
    fn wait(&self) -> BoxFuture<'_, ExitResult>;
    /// Sends a signal to the task's main process.
    fn signal(&self, signal: i32) -> BoxFuture<'_, Result<(), HandleError>>;
    /// Asks the task to end with `signal`, or with the driver's usual one, and ends it and all of its descendants after
    /// `timeout_ms`. Returns at once; [`TaskHandle::wait`] tells when it is over.
    fn stop(&self, signal: Option<i32>, timeout_ms: u64) -> BoxFuture<'_, Result<(), HandleError>>;
    /// Keeps the task on those cores of the node, or on all of them when there are none. Where a driver cannot do
    /// that, nothing happens.
    fn bind(&self, cores: Vec<u16>) -> BoxFuture<'_, Result<(), HandleError>> {
        drop(cores);
        async { Ok(()) }.boxed()
    }
    /// The exit is on disk here: whoever kept it may forget it.
    fn acknowledge(&self) -> BoxFuture<'_, ()>;
    /// The task's main process, for people; `None` where there is none.
    fn pid(&self) -> Option<i32>;
}

/// A command to run beside a running task.
#[derive(Debug, Clone)]
pub(crate) struct ExecCommand {
    /// Program and arguments.
    pub(crate) command: Vec<String>,
    /// With a terminal.
    pub(crate) tty: bool,
}

/// What a task uses, where something else than the kernel tells it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Consumption {
    /// Time on processors since its start, µs.
    pub(crate) user_us: u64,
    pub(crate) system_us: u64,
    /// How often and how long a hard limit of CPU has held it back.
    pub(crate) throttled_periods: u64,
    pub(crate) throttled_ns: u64,
    /// Memory, bytes.
    pub(crate) rss: u64,
    pub(crate) cache: u64,
    pub(crate) swap: u64,
    pub(crate) usage: u64,
    pub(crate) max_usage: u64,
}

/// Something that runs tasks.
pub(crate) trait Driver: Send + Sync {
    /// Its name in job files.
    fn name(&self) -> &'static str;
    /// What it says of itself now; asked again while the agent runs.
    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo>;
    /// What it can do for its tasks.
    fn abilities(&self) -> Abilities {
        Abilities { root: Root::Host, mounts: false }
    }
    /// Refuses a user that its tasks may not run as; the error is for people.
    fn admit(&self, user: &str) -> Result<(), String> {
        let _ = user;
        Ok(())
    }
    /// Refuses a configuration that it would not honour to the letter.
    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError>;
    /// Fetches what a start needs, such as an image. Dropped where the task is told to end meanwhile; called again
    /// before every start.
    fn prepare<'a>(
        &'a self,
        task: &'a TaskConfig,
        progress: &'a Progress,
    ) -> BoxFuture<'a, Result<(), StartFailure>> {
        let _ = (task, progress);
        async { Ok(()) }.boxed()
    }
    /// Starts a task. Its intent is on disk already; starting the same generation twice starts it once.
    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<Arc<dyn TaskHandle>, StartFailure>>;
    /// Runs a command beside a running task, in its directory and environment.
    fn exec(&self, task: TaskConfig, exec: ExecCommand) -> BoxFuture<'_, Result<ExecProcess, HandleError>> {
        drop((task, exec));
        let error = HandleError(format!("driver {:?} does not support exec", self.name()));
        async move { Err(error) }.boxed()
    }
    /// What a task uses now; `None` where the agent reads that from the kernel, or where the task does not run.
    fn consumption<'a>(&'a self, alloc: AllocId, task: &'a str) -> BoxFuture<'a, Option<Consumption>> {
        let _ = (alloc, task);
        async { None }.boxed()
    }
    /// Finds out what became of a task. Generation 0 means that the store knows nothing of it.
    fn recover(&self, task: TaskConfig) -> BoxFuture<'_, Recovered>;
    /// Ends and removes whatever this driver itself still holds of an allocation; returns when it is gone. Supervisors
    /// are ended without it.
    fn end_all(&self, alloc: AllocId) -> BoxFuture<'_, ()> {
        let _ = alloc;
        async {}.boxed()
    }
    /// Ends and removes whatever this driver still holds of allocations that are not `known`.
    fn sweep<'a>(&'a self, known: &'a BTreeSet<AllocId>) -> BoxFuture<'a, ()> {
        let _ = known;
        async {}.boxed()
    }
}

/// What drivers know of their node.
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
    /// Those that the operator allows.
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
        let means = supervised::Means { exe: options.supervisor_exe.clone(), hierarchies };
        if options.raw_exec_enabled {
            add(Arc::new(Supervising::new(raw_exec::RawExec(options.raw_exec.clone()), &means)));
        }
        add(Arc::new(Supervising::new(exec::Exec(Arc::new(options.exec.clone())), &means)));
        if options.java.enabled {
            add(Arc::new(Supervising::new(java::Java::new(&options.java.isolation), &means)));
        }
        if options.qemu.enabled {
            add(Arc::new(Supervising::new(qemu::Qemu::new(&options.qemu.settings), &means)));
        }
        if options.mock_driver_enabled {
            add(Arc::new(mock::MockDriver));
        }
        Drivers { by_name, docker }
    }

    /// The driver of that name.
    pub(crate) fn get(&self, name: &str) -> Option<Arc<dyn Driver>> {
        self.by_name.get(name).cloned()
    }

    /// Ends and removes whatever any driver still holds of an allocation, also one that no job names any more.
    pub(crate) async fn end_all(&self, alloc: AllocId, root: &Path) {
        supervised::end_all(root).await;
        futures::future::join_all(self.by_name.values().map(|driver| driver.end_all(alloc))).await;
    }

    /// Removes what drivers hold of allocations that the servers do not know.
    pub(crate) async fn sweep(&self, known: &BTreeSet<AllocId>) {
        futures::future::join_all(self.by_name.values().map(|driver| driver.sweep(known))).await;
    }

    /// The docker driver, which also holds networks of allocations.
    pub(crate) fn docker(&self) -> Option<Arc<docker::Docker>> {
        self.docker.clone()
    }

    /// All of them.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Arc<dyn Driver>> {
        self.by_name.values()
    }
}

/// What a driver without peculiarities says of itself.
pub(crate) fn healthy_info(name: &str, now_ns: i64) -> DriverInfo {
    DriverInfo {
        detected: true,
        healthy: true,
        health_description: "Healthy".to_owned(),
        attributes: BTreeMap::from([(format!("driver.{name}"), "true".to_owned())]),
        update_time_ns: now_ns,
    }
}
