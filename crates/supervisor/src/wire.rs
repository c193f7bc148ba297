//! The protocol between agent and supervisor: a specification file at startup, then JSON lines on a socket.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use model::job::LogConfig;
use serde::{Deserialize, Serialize};
use workdir::Dir;

use super::cgroups::{Cgroups, Limits};
use super::files::{ExitRecord, StartRecord};

/// Longest line on the socket, bytes.
pub const LINE_MAX: usize = 64 << 10;

/// A task to run. The file holds secrets and is removed once it is read.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Spec {
    pub generation: u64,
    /// Name of the task, for its log files.
    pub task: String,
    /// The part of this file that the launcher reads.
    #[serde(flatten)]
    pub launch: Launch,
    /// Cgroups that the supervisor creates and removes.
    #[serde(default)]
    pub groups: Cgroups,
    #[serde(default)]
    pub limits: Limits,
    /// The QEMU monitor socket, used for shutdown instead of a signal.
    #[serde(default)]
    pub monitor: Option<PathBuf>,
    /// Cores to pin the task to; empty means all.
    #[serde(default)]
    pub cores: Vec<u16>,
    /// `None` discards the output.
    pub logs: Option<LogSpec>,
}

/// A program and its execution environment.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Launch {
    /// Program: a path, or a name looked up in the task's directory and `PATH`.
    pub command: String,
    pub args: Vec<String>,
    /// The complete environment.
    pub env: BTreeMap<String, String>,
    /// The working directory, as a path inside the task's root.
    pub work_dir: PathBuf,
    /// The task's directory. A program in its allocation is made executable if it is not.
    #[serde(default)]
    pub task_dir: PathBuf,
    /// Empty for the supervisor's user.
    pub user: String,
    /// Further groups of the user of an isolated task.
    #[serde(default)]
    pub gids: Vec<u32>,
    /// The cgroups to join.
    #[serde(default)]
    pub joins: Cgroups,
    /// Path of the network namespace; `None` for the host network.
    #[serde(default)]
    pub network: Option<PathBuf>,
    /// Empty for the machine's host name.
    #[serde(default)]
    pub hostname: String,
    #[serde(default)]
    pub root: RootSpec,
    #[serde(default)]
    pub oom_score_adj: i64,
    #[serde(default)]
    pub rlimits: crate::Rlimits,
    /// The program to run if `command` is not found.
    #[serde(default)]
    pub fallback: Option<PathBuf>,
}

/// The root directory that a program sees.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RootSpec {
    #[default]
    Host,
    /// A newly built root.
    Own(Box<OwnRoot>),
    /// The root and namespaces of a running process.
    Shared {
        pid: i32,
        /// See [`OwnRoot::capabilities`].
        capabilities: u64,
    },
}

/// A root directory made of the task's directory and parts of the machine.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct OwnRoot {
    /// The task's directory, which becomes the root.
    pub task_dir: PathBuf,
    /// Directory that the group's tasks share.
    pub shared: PathBuf,
    /// Overlay work directories, hidden from tasks.
    pub scratch: PathBuf,
    /// Maps host paths to paths in the task.
    pub fill: BTreeMap<PathBuf, PathBuf>,
    /// Host paths that stay out of the task's sight although they lie below one of `fill`.
    #[serde(default)]
    pub hidden: Vec<PathBuf>,
    /// Volumes.
    pub mounts: Vec<Mount>,
    /// Devices beyond the standard ones.
    #[serde(default)]
    pub devices: Vec<DeviceNode>,
    /// Use a private PID namespace.
    pub own_pids: bool,
    /// Use a private IPC namespace.
    pub own_ipc: bool,
    /// The task's capabilities as a kernel bit mask.
    pub capabilities: u64,
}

/// A host path mounted into a task.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mount {
    /// Path on the host.
    pub source: PathBuf,
    /// Path in the task; a relative path starts at the task directory.
    pub target: String,
    pub read_only: bool,
    /// `private`, `host-to-task` or `bidirectional`; empty for `private`.
    pub propagation: String,
    /// A CSI plugin controls `source`, so no link in it is followed. It may be a block device.
    #[serde(default)]
    pub from_plugin: bool,
}

/// A device of the machine that a task may use.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceNode {
    /// Path on the host.
    pub source: PathBuf,
    /// Absolute path in the task.
    pub target: PathBuf,
    /// Some of `r`, `w` and `m`, as the devices cgroup has them.
    pub permissions: String,
}

/// Log files of a task.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LogSpec {
    pub dir: PathBuf,
    /// Files kept per stream.
    pub max_files: u64,
    /// Size limit per file.
    pub max_bytes: u64,
}

impl LogSpec {
    /// Opens the directory of the log files. A task can replace it, but not its parent.
    #[expect(
        clippy::disallowed_methods,
        reason = "only the agent changes the entries of an allocation's directory"
    )]
    pub fn open(&self) -> io::Result<Dir> {
        let (shared, name) =
            self.dir.parent().zip(self.dir.file_name()).ok_or(io::ErrorKind::InvalidInput)?;
        Dir::open_trusted(shared)?.dir(name)
    }

    /// The log files that a job asks for in that directory; `None` when it wants none.
    pub fn of_task(config: &LogConfig, dir: &Path) -> Option<Self> {
        (!config.disabled).then(|| LogSpec {
            dir: dir.to_owned(),
            max_files: config.max_files.max(1).unsigned_abs(),
            max_bytes: config.max_file_size_mb.clamp(1, 1 << 20).unsigned_abs() << 20,
        })
    }
}

/// A message from the agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "op", rename_all = "snake_case")]
pub enum Request {
    /// Send a signal to the main process.
    Signal { signal: i32 },
    /// Send a signal; after the timeout, or at once when `signal` is 0, end every process of the task. A repetition
    /// sends no signal, and the earliest deadline counts.
    Stop { signal: i32, timeout_ms: u64 },
    /// Pin the task to these cores; empty means all.
    Bind { cores: Vec<u16> },
    /// The exit of that generation is on the agent's disk.
    Acknowledge { generation: u64 },
}

/// The supervisor's message, sent on connection and after every change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    pub start: StartRecord,
    /// `None` while the task runs.
    pub exit: Option<ExitRecord>,
}
