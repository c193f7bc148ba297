//! Tells systemd what the agent is doing, as sd_notify(3) describes, and asks it about the machine and the unit.

use std::io;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::path::PathBuf;
use std::time::Duration;

pub(super) const READY: &str = "READY=1";
pub(super) const STOPPING: &str = "STOPPING=1";
/// How long `systemctl` may take. It is well below the default of `TimeoutStopSec`.
const ANSWER_TIME: Duration = Duration::from_secs(30);

/// A unit with `Type=notify-reload` takes the message only with the time at which the reload began.
pub(super) fn reloading() -> String {
    let now = nix::time::ClockId::CLOCK_MONOTONIC.now().map(Duration::from).unwrap_or_default();
    format!("RELOADING=1\nMONOTONIC_USEC={}", now.as_micros())
}

/// Asks for more time until `work` is done. systemd would otherwise kill the agent after `TimeoutStopSec`.
pub(super) async fn with_more_time(work: impl Future<Output = ()>) {
    let mut work = std::pin::pin!(work);
    loop {
        tell("EXTEND_TIMEOUT_USEC=60000000");
        if tokio::time::timeout(Duration::from_secs(10), &mut work).await.is_ok() {
            return;
        }
    }
}

/// True if systemd runs this agent and is shutting the machine down. Its signal is the same as for a restart of the unit.
pub(super) async fn is_shutting_down() -> bool {
    if std::env::var_os("NOTIFY_SOCKET").is_none() {
        return false;
    }
    let mut systemctl = tokio::process::Command::new("systemctl");
    systemctl.arg("is-system-running").env_remove("NOTIFY_SOCKET").kill_on_drop(true);
    // Its exit status is a failure for every state but `running`.
    let error = match tokio::time::timeout(ANSWER_TIME, systemctl.output()).await {
        Ok(Ok(output)) if output.stdout.is_empty() => String::from_utf8_lossy(&output.stderr).into_owned(),
        Ok(Ok(output)) => return output.stdout.trim_ascii() == b"stopping",
        Ok(Err(error)) => error.to_string(),
        Err(late) => late.to_string(),
    };
    tracing::warn!(error, "cannot ask systemctl whether the machine shuts down; the tasks run on");
    false
}

/// The files from which systemd has taken the agent's variables: the unit, its drop-ins and its environment files.
pub(super) fn files_of_unit() -> Vec<PathBuf> {
    if std::env::var_os("INVOCATION_ID").is_none() {
        return Vec::new();
    }
    let cgroups = std::fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    let unit =
        cgroups.split(['/', '\n']).rfind(|name| name.ends_with(".service")).unwrap_or("drover.service");
    let mut systemctl = std::process::Command::new("systemctl");
    systemctl.args(["show", "--property=FragmentPath,DropInPaths,EnvironmentFiles", "--", unit]);
    let error = match systemctl.env_remove("NOTIFY_SOCKET").output() {
        Ok(output) if output.status.success() => return paths_in(&String::from_utf8_lossy(&output.stdout)),
        Ok(output) => String::from_utf8_lossy(&output.stderr).into_owned(),
        Err(error) => error.to_string(),
    };
    tracing::warn!(error, "cannot ask systemctl for the unit's environment files; let only root read them");
    Vec::new()
}

fn paths_in(properties: &str) -> Vec<PathBuf> {
    let paths =
        properties.lines().filter_map(|line| line.split_once('=')).flat_map(|(name, value)| match name {
            "EnvironmentFiles" => vec![value.rsplit_once(" (ignore_errors=").map_or(value, |(path, _)| path)],
            _ => value.split(' ').collect(),
        });
    paths.filter(|path| path.starts_with('/')).map(PathBuf::from).collect()
}

/// Does nothing unless a service manager listens.
pub(super) fn tell(state: &str) {
    let Some(name) = std::env::var_os("NOTIFY_SOCKET").filter(|name| !name.is_empty()) else { return };
    let send = || -> io::Result<usize> {
        let address = match name.as_bytes().strip_prefix(b"@") {
            Some(name) => SocketAddr::from_abstract_name(name)?,
            None => SocketAddr::from_pathname(&name)?,
        };
        let socket = UnixDatagram::unbound()?;
        socket.set_nonblocking(true)?;
        socket.send_to_addr(state.as_bytes(), &address)
    };
    if let Err(error) = send() {
        tracing::warn!(%error, state, "cannot reach the service manager at NOTIFY_SOCKET");
    }
}
