//! The common part of process-based drivers. Each task gets a supervisor process that outlives the agent.
//!
//! The supervisor's lock and records on disk show whether a task was started, so an agent crash never causes a second
//! start.

pub mod cgroup_hierarchies;
mod exec_in_task;
mod handle;
mod orphan;
mod start;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use driver_options::ConfigError;
use futures::FutureExt;
use futures::future::BoxFuture;
use model::node::DriverInfo;
use serde_json::Value;
use supervisor::cgroups::{Cgroups, Limits};
use supervisor::wire::{Launch, LogSpec, RootSpec, Spec};

use super::{
    Abilities, Dns, Driver, ExecCommand, HandleError, Progress, Recovered, Root, StartFailure, TaskConfig,
    TaskHandle, TaskNetwork, healthy_info, report,
};
use crate::exec_process::ExecProcess;
use crate::name_files::NameFile;

use cgroup_hierarchies::Hierarchies;
pub use orphan::end_all;
pub use start::{has_rebooted, is_lost};

pub const READY_LIMIT: std::time::Duration = std::time::Duration::from_secs(20);
const UNSEEN_NETWORK: &str =
    "only containers can join this network: the agent does not see the machine's processes";

/// The program to run for a task, and its environment.
#[derive(Debug, Default)]
pub struct Plan {
    /// Program, user and root directory. This module adds cgroups and network.
    pub launch: Launch,
    /// Existing cgroups to join instead of creating new ones.
    pub foreign_groups: Option<Cgroups>,
    /// The QEMU monitor socket, for graceful shutdown.
    pub monitor: Option<PathBuf>,
}

/// A driver that runs a process.
pub trait Program: Send + Sync + 'static {
    /// Whether a shell, a script check or a hook may run beside the program.
    fn runs_commands(&self) -> bool {
        true
    }

    /// The name used in job files.
    fn name(&self) -> &'static str;
    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo> {
        async move { healthy_info(self.name(), now_ns) }.boxed()
    }
    fn abilities(&self) -> Abilities;
    /// Checks that tasks may run as this user. The error is user-facing.
    fn admit(&self, user: &str) -> Result<(), String>;
    /// Rejects a configuration that the driver cannot apply in full.
    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError>;
    fn plan(&self, task: &TaskConfig) -> Result<Plan, StartFailure>;

    /// A task counts as started once this holds, or [`READY_LIMIT`] has passed. If it ends before, its start has failed.
    fn is_ready(&self, _task: &TaskConfig) -> bool {
        true
    }
}

#[derive(Debug, Clone)]
pub struct SupervisorContext {
    /// The program that is run as `<exe> supervisor <spec.json>`.
    pub exe: PathBuf,
    /// Where tasks get their control groups.
    pub hierarchies: Arc<Hierarchies>,
    pub rlimits: supervisor::Rlimits,
}

/// Implements the driver interface for a [`Program`].
pub struct SupervisedDriver<P> {
    program: P,
    context: SupervisorContext,
}

impl<P: Program> SupervisedDriver<P> {
    pub fn new(program: P, context: &SupervisorContext) -> Self {
        SupervisedDriver { program, context: context.clone() }
    }

    fn specification(&self, task: &TaskConfig) -> Result<Spec, StartFailure> {
        let Plan { mut launch, foreign_groups, monitor } = self.program.plan(task)?;
        let groups = match foreign_groups {
            Some(_) => Cgroups::default(),
            None => self.context.hierarchies.of_task(&task.label.replace('/', "."), !task.cores.is_empty()),
        };
        launch.rlimits = self.context.rlimits.clone();
        launch.task_dir.clone_from(&task.dirs.task);
        launch.joins = foreign_groups.unwrap_or_else(|| groups.clone());
        if let TaskNetwork::Shared(network) = &task.network {
            if network.namespace.as_os_str().is_empty() {
                return Err(StartFailure::fatal(UNSEEN_NETWORK));
            }
            launch.network = Some(network.namespace.clone());
            launch.hostname.clone_from(&network.hostname);
        }
        Ok(Spec {
            generation: task.generation,
            task: task.task.clone(),
            launch,
            groups,
            limits: limits(task),
            monitor,
            cores: task.cores.clone(),
            logs: LogSpec::of_task(&task.log_config, &task.dirs.logs),
        })
    }
}

/// Gives a task with a root directory of its own the files with its resolvers and its host name.
fn mount_name_files(task: &TaskConfig, launch: &mut Launch) -> Result<(), StartFailure> {
    let RootSpec::Own(root) = &mut launch.root else { return Ok(()) };
    // The node may still get an attribute that the settings name.
    let checked = Dns::of_task(task).check().and_then(|()| crate::dns::check_hostname(&launch.hostname));
    checked.map_err(|error| StartFailure::recoverable(error.to_string()))?;
    for file in NameFile::of_process(task) {
        let failed = |error| StartFailure::recoverable(format!("cannot write a file of /etc: {error}"));
        root.mounts.push(file.write(task).map_err(failed)?);
    }
    Ok(())
}

fn limits(task: &TaskConfig) -> Limits {
    let bytes = |mb: i64| u64::try_from(mb).unwrap_or(0) << 20;
    let (reserved, most) = (task.resources.memory_mb, task.resources.memory_max_mb);
    Limits {
        memory_bytes: bytes(reserved.max(most)),
        memory_low_bytes: if most > reserved { bytes(reserved) } else { 0 },
        cpu_shares: u64::try_from(task.resources.cpu_shares).unwrap_or(0),
    }
}

impl<P: Program> Driver for SupervisedDriver<P> {
    fn name(&self) -> &'static str {
        self.program.name()
    }

    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo> {
        async move {
            let mut info = self.program.fingerprint(now_ns).await;
            if let (true, Some(defect)) = (info.healthy, self.context.hierarchies.defect) {
                info.health_description = format!("Healthy, but {defect}");
            }
            info
        }
        .boxed()
    }

    fn abilities(&self) -> Abilities {
        self.program.abilities()
    }

    fn takes_short_names(&self, task: &TaskConfig) -> bool {
        self.abilities().root == Root::Own
            && task.network != TaskNetwork::Host
            && crate::hosts_file::is_wanted(task, &Dns::of_task(task))
    }

    fn admit(&self, user: &str) -> Result<(), String> {
        self.program.admit(user)
    }

    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError> {
        self.program.validate(config)
    }

    fn prepare<'a>(
        &'a self,
        task: &'a TaskConfig,
        progress: &'a Progress,
    ) -> BoxFuture<'a, Result<(), StartFailure>> {
        if self.program.runs_commands() && self.abilities().root == Root::Host && task.dns != Dns::default() {
            let why = format!("tasks of {} read the machine's /etc/resolv.conf", self.name());
            report(progress, &format!("The network's \"dns\" block has no effect: {why}"));
        }
        if let Some(defect) = self.context.hierarchies.defect {
            report(progress, &format!("On this node, {defect}"));
        }
        async { Ok(()) }.boxed()
    }

    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<Arc<dyn TaskHandle>, StartFailure>> {
        async move {
            let mut spec = self.specification(&task)?;
            mount_name_files(&task, &mut spec.launch)?;
            let handle = start::start(&self.context.exe, &task, &spec).await?;
            let began = tokio::time::Instant::now();
            while !self.program.is_ready(&task) && began.elapsed() < READY_LIMIT {
                if tokio::time::timeout(READY_LIMIT / 2_000, handle.wait()).await.is_ok() {
                    handle.acknowledge().await;
                    return Err(StartFailure::recoverable(format!(
                        "it ended before it was ready; see alloc logs -stderr -task {}",
                        task.task
                    )));
                }
            }
            Ok(handle as Arc<dyn TaskHandle>)
        }
        .boxed()
    }

    fn exec(&self, task: TaskConfig, exec: ExecCommand) -> BoxFuture<'_, Result<ExecProcess, HandleError>> {
        async move {
            if !self.program.runs_commands() {
                return Err(HandleError(format!(
                    "no command can run in a task of {}; name another task",
                    self.name()
                )));
            }
            let spec = self.specification(&task).map_err(|failure| HandleError(failure.message))?;
            exec_in_task::run(&self.context.exe, &task, spec.launch, exec).map_err(HandleError)
        }
        .boxed()
    }

    fn recover(&self, task: TaskConfig) -> BoxFuture<'_, Recovered> {
        async move { start::recover(&task).await }.boxed()
    }
}
