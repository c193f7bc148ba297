//! Detects a host program that a driver needs, and its version.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, SystemTime};

use model::node::DriverInfo;
use parking_lot::Mutex;
use tokio::process::Command;

/// Timeout of the version command.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Caches a program's version output until the program changes.
pub(super) struct InstalledProgram {
    /// The first of these that exists counts.
    names: &'static [&'static str],
    argument: &'static str,
    known: Mutex<Option<Known>>,
}

#[derive(Clone)]
struct Known {
    path: PathBuf,
    changed: SystemTime,
    version_output: String,
}

impl InstalledProgram {
    /// `argument` makes the program print its version.
    pub(super) const fn new(names: &'static [&'static str], argument: &'static str) -> Self {
        InstalledProgram { names, argument, known: Mutex::new(None) }
    }

    /// Returns `info` with attributes parsed from the version output, or an undetected driver if the program is
    /// missing.
    pub(super) async fn fingerprint(
        &self,
        info: DriverInfo,
        attributes: impl FnOnce(&str) -> BTreeMap<String, String>,
    ) -> DriverInfo {
        match self.ask().await {
            Some(version_output) => {
                let mut info = info;
                info.attributes.extend(attributes(&version_output));
                info
            }
            None => DriverInfo { update_time_ns: info.update_time_ns, ..DriverInfo::default() },
        }
    }

    /// The version output; `None` if the program is missing or prints nothing.
    async fn ask(&self) -> Option<String> {
        let path = self.names.iter().find_map(|name| find(name))?;
        let changed = path.metadata().and_then(|metadata| metadata.modified()).ok()?;
        let known = self.known.lock().clone();
        if let Some(known) = known.filter(|known| known.path == path && known.changed == changed) {
            return Some(known.version_output);
        }
        let version_output = run(&path, self.argument).await?;
        let known = Known { path, changed, version_output: version_output.clone() };
        *self.known.lock() = Some(known);
        Some(version_output)
    }
}

/// Searches the agent's `PATH`.
pub(super) fn find(name: &str) -> Option<PathBuf> {
    let search = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&search).map(|dir| dir.join(name)).find(|path| path.is_file())
}

async fn run(path: &Path, argument: &str) -> Option<String> {
    let mut command = Command::new(path);
    command.arg(argument).stdin(Stdio::null()).kill_on_drop(true);
    let output = tokio::time::timeout(TIMEOUT, command.output()).await.ok()?.ok()?;
    let version_output = [output.stdout, output.stderr].concat();
    output.status.success().then(|| String::from_utf8_lossy(&version_output).into_owned())
}
