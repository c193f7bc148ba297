//! A supervisor's files: the lock, the start record and the exit record.
//!
//! Records are replaced by rename, so a reader never sees a partial one.

#![expect(clippy::disallowed_methods, reason = "no task reaches the control directory")]

use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use workdir::{Loaded, StateFile};

use super::cgroups::Cgroups;
use super::process::{self, ProcessName};
use crate::ExitResult;

/// Locked for the lifetime of the supervisor.
pub const LOCK: &str = "supervisor.lock";
pub const START: &str = "supervisor.start";
pub const EXIT: &str = "supervisor.exit";
/// The socket on which the agent talks to the supervisor.
pub const SOCKET: &str = "supervisor.sock";

/// Identifies the supervisor and its task. Written before the start, and again once the pid is known.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartRecord {
    pub generation: u64,
    pub boot_id: String,
    /// Identifies the run of the agent's container. Records of earlier releases lack it.
    #[serde(default)]
    pub container_life: Option<String>,
    pub supervisor: ProcessName,
    /// The task's main process, once it is known.
    pub task: Option<ProcessName>,
    #[serde(default)]
    pub groups: Cgroups,
    /// Nanoseconds since 1970.
    pub started_at_ns: i64,
}

impl StartRecord {
    /// True when the host, or the container that the agent runs in, has been started again since.
    pub fn rebooted(&self) -> io::Result<bool> {
        let lives = self.container_life.as_ref().zip(process::container_life());
        Ok(process::boot_id()? != self.boot_id || lives.is_some_and(|(then, now)| *then != now))
    }
}

/// How the task ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ExitRecord {
    pub generation: u64,
    pub result: ExitResult,
    /// Set if the task could not be started.
    pub start_error: Option<String>,
    /// Nanoseconds since 1970.
    pub finished_at_ns: i64,
}

/// Opens the lock file, without taking the lock.
pub fn open_lock(dir: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.read(true).write(true).create(true).truncate(false).mode(0o600);
    options.custom_flags(nix::fcntl::OFlag::O_NOFOLLOW.bits()).open(dir.join(LOCK))
}

/// True while a supervisor holds the task.
pub fn held(dir: &Path) -> io::Result<bool> {
    match OpenOptions::new().read(true).open(dir.join(LOCK)) {
        Ok(file) => match file.try_lock_shared() {
            Ok(()) => Ok(false),
            Err(fs::TryLockError::WouldBlock) => Ok(true),
            Err(fs::TryLockError::Error(error)) => Err(error),
        },
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}

/// The start record; `None` when there is none.
pub fn read_start(dir: &Path) -> io::Result<Option<StartRecord>> {
    read_json(&dir.join(START))
}

/// The exit record; `None` when there is none.
pub fn read_exit(dir: &Path) -> io::Result<Option<ExitRecord>> {
    read_json(&dir.join(EXIT))
}

/// Reads one of these files; `None` when it does not exist.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    match StateFile::at(path).load() {
        Loaded::Found(record) => Ok(Some(record)),
        Loaded::Missing => Ok(None),
        Loaded::Unreadable(damage) => Err(io::Error::new(io::ErrorKind::InvalidData, damage)),
    }
}

/// Replaces a file and flushes it and its directory entry.
pub fn write_durably<T: Serialize>(dir: &Path, name: &str, value: &T) -> io::Result<()> {
    write(dir, name, value, true)
}

/// Replaces a file, flushed or not.
pub fn write<T: Serialize>(dir: &Path, name: &str, value: &T, flush: bool) -> io::Result<()> {
    let file = StateFile::new(dir, name);
    if flush { file.store(value) } else { file.store_unsynced(&serde_json::to_vec(value)?) }
}
