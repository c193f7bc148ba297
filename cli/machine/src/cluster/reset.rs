//! `cluster reset`: undo `init` or `join` on this machine, so that it can join as a new one.

use std::io::ErrorKind::{AddrInUse, NotFound};
use std::net::TcpListener;
use std::path::Path;

use commands::command::needs_linux::CLUSTER_RESET;
use commands::console::{Console, Failure};
use commands::definition::{Arity, Command};
use commands::flags;
use config::Config;
use enrollment::MachineDir;

use super::config_dir::{self, ConfigDir};
use super::error::SetupError;
use super::flags::dir_or;
use super::{checks, firewall, systemd};

flags! {
    struct ClusterReset {
        /// The directory of the agent's configuration. Default /etc/drover
        config_dir: Option<std::path::PathBuf> = value("path"),
        /// Do not ask for confirmation
        yes: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new(CLUSTER_RESET.name, CLUSTER_RESET.about, run)
        .note("Use it after \"cluster remove\", or on a copy of another machine. It can then join as a new one.")
        .note("The command deletes no file, leaves host volumes and backups in place, and tells the cluster nothing.")
        .example("-yes")
        .arity(Arity::none())
}

async fn run(args: &ClusterReset, console: Console) -> Result<u8, Failure> {
    let dir = ConfigDir::open(dir_or(args.config_dir.as_deref(), config_dir::USUAL))?;
    let Some(config) = dir.kept()? else {
        console.line(format!("Nothing changed. {} has no configuration of a cluster.", dir.path.display()));
        return Ok(0);
    };
    checks::writable(&dir.path)?;
    let keys = MachineDir::of(&config.data_dir);
    // A damaged grant is a reason for a reset, and no obstacle.
    if keys.grant().ok().flatten().is_some_and(|grant| agent::is_only_server(&config, &grant)) {
        console.error("Warning: This is the cluster's only server, so a reset ends the cluster.");
    }
    let question =
        format!("Stop the agent and all tasks of {}, and set its key and state aside?", config.node_name());
    if !args.yes && !console.confirm(&question, "Nothing changed. -yes skips the question.")? {
        return Ok(1);
    }
    if dir.is_usual() && systemd::has_unit() {
        systemd::stop()?;
    }
    require_stopped(&config)?;
    if config.client.enabled {
        agent::end_tasks(&config).await.map_err(|error| Failure::new(error.to_string()))?;
    }
    firewall::take_back(&config, console).await;
    let suffix = format!("former-{}", enrollment::now());
    // The configuration goes last, because a repeated command needs it.
    for path in
        [&config.server_dir(), &config.client_state_dir(), &config.alloc_dir(), keys.path(), &dir.file()]
    {
        set_aside(path, &suffix, console)?;
    }
    console.line("This machine can now join or found a cluster. The moved files hold secrets, and on a server the cluster's\n\
         state and its backup key. Delete them when you need neither.");
    Ok(0)
}

/// A copy of a machine may lack the configured address, so only a port in use counts.
fn require_stopped(config: &Config) -> Result<(), SetupError> {
    let is_used = |address: &_| TcpListener::bind(address).is_err_and(|error| error.kind() == AddrInUse);
    config
        .http_listen()?
        .into_iter()
        .find(is_used)
        .map_or(Ok(()), |address| Err(SetupError::AgentRuns(address)))
}

fn set_aside(path: &Path, suffix: &str, console: Console) -> Result<(), SetupError> {
    let aside = path.with_added_extension(suffix);
    match std::fs::rename(path, &aside) {
        Err(error) if error.kind() == NotFound => return Ok(()),
        moved => moved.map_err(SetupError::file(path))?,
    }
    console.line(format!("Moved {} to {}", path.display(), aside.display()));
    Ok(())
}
