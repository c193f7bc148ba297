//! Runs one CNI plugin. Parameters go in its environment and stdin; the result comes from stdout.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use serde_json::Value;
use tokio::io::AsyncWriteExt;

const TIMEOUT: Duration = Duration::from_secs(60);
/// Where plugins find the programs that they run themselves.
pub(crate) const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Command {
    Add,
    Delete,
}

#[derive(Debug)]
pub(super) struct Call {
    pub(super) command: Command,
    /// Name of the plugin.
    pub(super) program: String,
    /// The plugin search path.
    pub(super) directories: Vec<PathBuf>,
    pub(super) container: String,
    /// Name of the interface in the namespace.
    pub(super) interface: &'static str,
    pub(super) namespace: PathBuf,
    pub(super) args: String,
    pub(super) config: Value,
}

/// Runs the plugin and returns its result, which is passed to the next plugin.
pub(super) async fn run(call: Call) -> Result<Value, String> {
    let Call { command, program, directories, container, interface, namespace, args, config } = call;
    let paths = directories.iter().map(|directory| directory.join(&program));
    let path = paths.into_iter().find(|path| !program.contains('/') && path.is_file());
    let path = path.ok_or_else(|| {
        let places: Vec<String> = directories.iter().map(|place| place.display().to_string()).collect();
        format!("there is no plugin {program:?} in {}", places.join(", "))
    })?;
    let joined = std::env::join_paths(&directories).map_err(|error| error.to_string())?;
    let mut running = tokio::process::Command::new(path)
        .env_clear()
        .env("PATH", PATH)
        .env("CNI_COMMAND", if command == Command::Add { "ADD" } else { "DEL" })
        .env("CNI_CONTAINERID", container)
        .env("CNI_NETNS", namespace)
        .env("CNI_IFNAME", interface)
        .env("CNI_PATH", joined)
        .env("CNI_ARGS", args)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .map_err(|error| format!("{program}: {error}"))?;
    if let Some(mut input) = running.stdin.take() {
        // A plugin that closes stdin early reports the error in its output.
        let _ = input.write_all(config.to_string().as_bytes()).await;
    }
    let ended = tokio::time::timeout(TIMEOUT, running.wait_with_output()).await;
    let ended = ended.map_err(|_| format!("{program} timed out after {} s", TIMEOUT.as_secs()))?;
    let ended = ended.map_err(|error| format!("{program}: {error}"))?;
    let told: Value = serde_json::from_slice(&ended.stdout).unwrap_or_default();
    if ended.status.success() {
        return Ok(told);
    }
    let why = match (told["msg"].as_str(), told["details"].as_str()) {
        (Some(message), Some(details)) if !details.is_empty() => format!("{message}: {details}"),
        (Some(message), _) => message.to_owned(),
        (None, _) => String::from_utf8_lossy(&ended.stderr).trim().to_owned(),
    };
    Err(format!("{program}: {why}"))
}
