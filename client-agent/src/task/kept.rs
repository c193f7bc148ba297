//! What the agent keeps about a task for its own next start, as JSON in the control directory, which no task reaches.

use std::io;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use workdir::{Loaded, TaskDirs};

/// The directory for the secrets of the task's last start.
pub(super) const OF_START: &str = workdir::HELD;
/// How long a restart waits for a source before it takes what the last start has left.
pub(super) const PATIENCE: Duration = Duration::from_secs(5);

/// `None` if the file is missing or damaged. Only what the agent can fetch or compute again belongs here.
pub(super) fn read<T: DeserializeOwned>(dirs: &TaskDirs, name: &str) -> Option<T> {
    match dirs.state_file(name).load() {
        Loaded::Found(value) => Some(value),
        Loaded::Missing => None,
        Loaded::Unreadable(damage) => {
            tracing::warn!(%damage, "the agent makes this file about a task again");
            None
        }
    }
}

pub(super) fn write(dirs: &TaskDirs, name: &str, value: &impl Serialize) -> io::Result<()> {
    if name.starts_with(OF_START) {
        dirs.make_held()?;
    }
    dirs.state_file(name).store_unsynced(&serde_json::to_vec(value)?)
}

/// For a file whose loss costs no more than a restart of the task after one of the agent.
pub(super) fn write_or_warn(dirs: &TaskDirs, name: &str, value: &impl Serialize) {
    if let Err(error) = write(dirs, name, value) {
        tracing::warn!(directory = %dirs.control.display(), name, %error, "cannot keep a file about the task");
    }
}

/// Removes one file of [`OF_START`], named with or without that directory.
pub(super) fn forget(dirs: &TaskDirs, name: &str) {
    let name = name.rsplit('/').next().unwrap_or(name);
    // The file may never have been written.
    let _ = dirs.open_control().and_then(|control| control.dir(OF_START)?.remove_all(name));
}

/// Removes the secrets of the task's last start.
pub(super) fn forget_start(dirs: &TaskDirs) {
    // Most tasks have none, and the rest goes with the allocation's directory.
    let _ = dirs.forget_held();
}
