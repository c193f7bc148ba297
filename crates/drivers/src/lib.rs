//! The driver interface, the drivers and the networks of allocations. A driver starts, observes and kills tasks; it
//! never decides about restarts, and knows no task runner.

#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "tests set up and inspect files by their paths")
)]

#[macro_use]
mod log_macros;

mod clock;
pub mod closed_ports;
pub mod cni;
mod connect_proxy;
pub mod denied_users;
mod device_edits;
pub mod device_settings;
mod dns;
pub mod docker;
pub mod exec;
pub mod exec_process;
pub mod firewall;
mod hosts_file;
mod installed;
mod java;
mod mock;
mod name_files;
pub mod network;
mod offered;
#[cfg(test)]
mod option_walk;
pub mod qemu;
pub mod raw_exec;
pub mod supervised;
mod task_parent;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;
use model::job::LogConfig;
use model::node::DriverInfo;
use model::resources::{AllocatedPort, TaskResources};
use model::{AllocId, EventKind, NodeId, TaskEvent};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::sync::mpsc;
use workdir::TaskDirs;

pub use device_edits::{DeviceEdits, RuntimeEdit};
pub use dns::{Dns, machine_resolvers};
pub use driver_options::ConfigError;
pub use hosts_file::{HostsFile, ShortName};
pub use offered::{DriverSettings, Drivers, JavaOptions, NodeFacts, QemuOptions};
pub use supervisor::wire::DeviceNode;
pub use supervisor::{ExitResult, Mount};

use crate::exec_process::ExecProcess;

/// Everything that a driver needs to run one task once.
#[derive(Debug, Clone, Default)]
pub struct TaskConfig {
    /// `<alloc id>/<task>`, from which cgroup names are derived.
    pub label: String,
    pub owner: Owner,
    /// The allocation that this one replaces; nil if there is none.
    pub predecessor: AllocId,
    /// Name of the task.
    pub task: String,
    /// Counts the task's starts, from 1. A driver starts each generation at most once.
    pub generation: u64,
    /// When this generation started, as far as is known; ns since 1970, 0 if it has not.
    pub started_at_ns: i64,
    /// The driver's own configuration, interpolated.
    pub config: BTreeMap<String, Value>,
    /// A node attribute that the configuration uses but the node lacks, such as `attr.absent`.
    pub missing: Option<String>,
    /// The environment, complete and interpolated.
    pub env: BTreeMap<String, String>,
    /// User to run as; empty for the driver's default.
    pub user: String,
    /// CPU, memory and cores that the task was given.
    pub resources: TaskResources,
    /// What the task needs in order to use the devices among its resources.
    pub devices: DeviceEdits,
    /// Cores to pin the task to; empty means all.
    pub cores: Vec<u16>,
    pub dirs: TaskDirs,
    pub mounts: Vec<Mount>,
    /// The task is a CSI plugin. It may share mounts with the machine, and a container gets the machine's `/dev`.
    pub is_csi_plugin: bool,
    pub dns: Dns,
    /// The services in `/etc/hosts` at the start; `None` unless the driver [takes them](Driver::takes_short_names).
    pub short_names: Option<Vec<ShortName>>,
    /// The allocation's ports that the task may use.
    pub ports: Vec<AllocatedPort>,
    /// Ports from the task's own `network` block, which older job files use.
    pub own_ports: Vec<AllocatedPort>,
    pub network: TaskNetwork,
    /// Log files and their rotation.
    pub log_config: LogConfig,
}

/// The allocation, job and node of a task, for labels and logs.
#[derive(Debug, Clone, Default)]
pub struct Owner {
    pub alloc_id: AllocId,
    pub namespace: String,
    pub job_id: String,
    pub job_name: String,
    pub group: String,
    pub node_id: NodeId,
    pub node_name: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum TaskNetwork {
    /// The host network, or the driver's default.
    #[default]
    Host,
    Shared(SharedNetwork),
}

/// A network namespace that an allocation's tasks share.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SharedNetwork {
    /// File that the network namespace is bound to; empty where this agent cannot see it.
    pub namespace: PathBuf,
    /// Container that holds the namespace, for drivers that can only join containers; empty without one.
    pub container: String,
    /// The host name that the job asks for; empty if it asks for none.
    pub hostname: String,
    /// The address that the host name stands for; empty without one.
    pub ip: String,
    /// The resolvers that the network's CNI plugins name.
    pub dns: Dns,
}

/// Where a task listens in a network that its driver has made. The agent stores it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TaskAddress {
    pub ip: String,
    /// Services with `address_mode = "auto"` use this address instead of the node's.
    pub advertise: bool,
    /// The ports of `port_map`, by label.
    pub ports: BTreeMap<String, i64>,
}

/// The root directory that a driver's tasks see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Root {
    /// The host's root; task directories have their host paths.
    Host,
    /// A chroot built from host directories; task directories are `/alloc`, `/local` and `/secrets`.
    Own,
    /// A container image; paths are as for `Own`, and the agent's environment is not inherited.
    Image,
}

/// The optional features of a driver.
#[derive(Debug, Clone, Copy)]
pub struct Abilities {
    pub root: Root,
    /// The driver can mount volumes.
    pub mounts: bool,
}

/// Receives task events while a driver prepares a start, such as an image pull.
pub type Progress = mpsc::UnboundedSender<TaskEvent>;

/// Shows a message among the task's events.
fn report(progress: &Progress, message: &str) {
    let mut event = TaskEvent::new(EventKind::Driver, clock::now_ns(), message.to_owned());
    event.details.insert("driver_message".to_owned(), message.to_owned());
    // If the receiver is gone, the preparation is being cancelled.
    let _ = progress.send(event);
}

/// A task that could not be started.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{message}")]
pub struct StartFailure {
    pub message: String,
    /// True when the next attempt may succeed.
    pub recoverable: bool,
}

impl StartFailure {
    pub fn recoverable(message: impl Into<String>) -> Self {
        StartFailure { message: message.into(), recoverable: true }
    }

    pub fn fatal(message: impl Into<String>) -> Self {
        StartFailure { message: message.into(), recoverable: false }
    }
}

/// A request to a running task that could not be carried out.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{0}")]
pub struct HandleError(pub String);

/// The state of a task found after an agent restart.
pub enum Recovered {
    /// The task is running, or has exited and its handle returns the result.
    Attached {
        handle: Arc<dyn TaskHandle>,
        /// The generation found, which the store may have lost.
        generation: u64,
        /// Start time, ns since 1970.
        started_at_ns: i64,
        /// The process is known to have exited.
        has_ended: bool,
    },
    /// This generation never started: it may be started now.
    NotStarted,
    /// This generation of the task was running when the host went down. The store may have lost it.
    Rebooted { generation: u64 },
}

/// A started task. Cheap to share; every method may be called again after an agent's restart.
pub trait TaskHandle: Send + Sync {
    /// Waits for the task to exit. Cancel-safe.
    fn wait(&self) -> BoxFuture<'_, ExitResult>;
    /// Sends a signal to the task's main process.
    fn signal(&self, signal: i32) -> BoxFuture<'_, Result<(), HandleError>>;
    /// Sends `signal` or the driver's default, then kills the task and its descendants after `timeout_ms`. Returns at
    /// once; use [`TaskHandle::wait`] for the exit. A repetition, also by a later agent, sends no second signal and does
    /// not prolong the time.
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
    /// How many of its processes the OOM killer has killed since this start; 0 once the task has ended.
    fn oom_kills(&self) -> u64 {
        0
    }
    /// The paths that the task's image declares as volumes, and whose files go with the allocation.
    fn unkept_paths(&self) -> BoxFuture<'_, Vec<String>> {
        async { Vec::new() }.boxed()
    }
    /// True if one of those has a regular file that has changed since this time, ns since 1970.
    fn has_new_file<'a>(&'a self, _path: &'a str, _since_ns: i64) -> BoxFuture<'a, bool> {
        async { false }.boxed()
    }
    /// `None` if the driver has given the task no address of its own.
    fn address(&self) -> Option<TaskAddress> {
        None
    }
}

/// A command to run inside a running task.
#[derive(Debug, Clone)]
pub struct ExecCommand {
    /// Program and arguments.
    pub command: Vec<String>,
    pub streams: Streams,
}

/// What a command's input and output are.
#[derive(Debug, Clone)]
pub enum Streams {
    Pipes,
    Terminal,
    /// It has no input, and its output goes to this file or nowhere. So it can go on after the agent has ended.
    Detached(Option<Arc<std::fs::File>>),
}

/// Resource usage as reported by a driver.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ResourceUsage {
    /// CPU time since the task started.
    pub user_us: u64,
    pub system_us: u64,
    /// How often and how long a hard CPU limit has throttled the task.
    pub throttled_periods: u64,
    pub throttled_ns: u64,
    /// Memory, bytes.
    pub rss: u64,
    pub cache: u64,
    pub swap: u64,
    pub usage: u64,
    pub max_usage: u64,
    /// The driver knows only `usage` and `max_usage`, not `rss`, `cache` and `swap`.
    pub only_totals: bool,
}

pub trait Driver: Send + Sync {
    /// The name used in job files.
    fn name(&self) -> &'static str;
    /// Reports the driver's health and attributes. Called periodically.
    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo>;
    fn abilities(&self) -> Abilities {
        Abilities { root: Root::Host, mounts: false }
    }
    /// Where the driver's engine keeps images and containers, once it has said so.
    fn data_dirs(&self) -> Vec<PathBuf> {
        Vec::new()
    }
    /// Why a task could swap the source of a mount on this node, if one could. Call it while the driver is healthy.
    fn mount_exposure<'a>(
        &'a self,
        _alloc_dir: &'a std::path::Path,
    ) -> BoxFuture<'a, Option<docker::MountExposure>> {
        async { None }.boxed()
    }
    /// True if the task can have the short names of services in an `/etc/hosts` of its own.
    fn takes_short_names(&self, _task: &TaskConfig) -> bool {
        false
    }
    /// The file of a running task that has started with short names; `None` if the job has mounted its own.
    fn hosts_file<'a>(&'a self, task: &'a TaskConfig) -> BoxFuture<'a, std::io::Result<Option<HostsFile>>> {
        async { Ok(Some(HostsFile { dir: task.dirs.open_control()? })) }.boxed()
    }
    /// The machine's ids of the task's user and group, once it is [prepared](Driver::prepare). `None` if they cannot be known.
    fn user_ids<'a>(&'a self, task: &'a TaskConfig) -> BoxFuture<'a, Result<Option<(u32, u32)>, String>> {
        let name = if task.user.is_empty() { supervisor::launch::DEFAULT_USER } else { &task.user };
        let user = nix::unistd::User::from_name(name).map_err(|error| error.to_string());
        std::future::ready(user.map(|user| user.map(|user| (user.uid.as_raw(), user.gid.as_raw())))).boxed()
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

/// The fingerprint of a driver that is always healthy.
pub fn healthy_info(name: &str, now_ns: i64) -> DriverInfo {
    DriverInfo {
        detected: true,
        healthy: true,
        health_description: "Healthy".to_owned(),
        attributes: BTreeMap::from([(format!("driver.{name}"), "true".to_owned())]),
        update_time_ns: now_ns,
    }
}
