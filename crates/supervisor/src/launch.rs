//! The launcher, `supervisor launch <file>`: joins a task's cgroups and network, enters its root directory, drops
//! privileges and execs its program.
//!
//! It is a separate process because entering namespaces requires a single thread. Errors are written to its standard
//! input, a pipe to the supervisor that closes on exec. `supervisor beside` does the same for an exec command,
//! which needs its standard input for itself. It gets its specification in variables, so that it works on a full disk.

#![expect(
    clippy::disallowed_methods,
    reason = "the launcher names the machine's files and the top of the task's root; `NewRoot` resolves the rest"
)]

mod account;
mod capabilities;
mod devices;
mod host_parts;
mod mounts;
mod new_root;
mod own_files;
pub(crate) mod program;
mod reader;
mod root;
mod shared_mounts;
mod small_copy;

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::Write;
use std::os::fd::AsFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use nix::sched::{CloneFlags, setns, unshare};
use nix::sys::signal::SigSet;
use nix::sys::stat::{Mode, umask};
use workdir::Dir;

use super::files;
use super::start::{candidates, find_program, make_executable, missing, set_oom_score};
use super::wire::{Launch, RootSpec};
use account::Account;

/// The default user of isolated tasks.
pub const DEFAULT_USER: &str = "nobody";
/// The only group of an isolated task, whatever its user.
pub const ISOLATED_GID: u32 = 0;
/// The subcommand that starts a task.
pub(super) const TASK: &str = "launch";
/// The subcommand that starts a command inside a running task.
pub const BESIDE: &str = "beside";
/// Exit status of a command that could not be started, as shells have it.
const NOT_STARTED: i32 = 127;
/// The umask of an isolated task, as in a container. The agent's own could close the task's root to its user.
const ISOLATED_UMASK: Mode = Mode::S_IWGRP.union(Mode::S_IWOTH);

/// The bytes of a specification in one variable; the kernel allows twice as many.
const PART_BYTES: usize = 64 << 10;

/// The environment of `supervisor beside`.
pub fn as_variables(launch: &Launch) -> serde_json::Result<Vec<(String, OsString)>> {
    let bytes = serde_json::to_vec(launch)?;
    let parts = bytes.chunks(PART_BYTES).enumerate();
    Ok(parts.map(|(number, part)| (part_name(number), OsStr::from_bytes(part).to_owned())).collect())
}

fn part_name(number: usize) -> String {
    format!("DROVER_LAUNCH_{number}")
}

fn read(file: Option<&Path>) -> std::io::Result<Launch> {
    let Some(path) = file else {
        let parts: OsString = (0..).map_while(|number| std::env::var_os(part_name(number))).collect();
        return Ok(serde_json::from_slice(parts.as_bytes())?);
    };
    let spec = files::read_json(path);
    // The file contains the task's environment, including secrets.
    let _ = std::fs::remove_file(path);
    spec?.ok_or_else(|| std::io::ErrorKind::NotFound.into())
}

/// Execs the program of a task, whose specification is in `spec`, or else that of a command. Returns only on failure.
pub(super) fn launch(spec: Option<&Path>) -> i32 {
    let beside = spec.is_none();
    let report = std::io::stdin().as_fd().try_clone_to_owned();
    let message = match prepare(spec) {
        Ok((program, launch)) => {
            let input = if beside { Ok(()) } else { close_input() };
            let Err(error) = input.and_then(|()| program::run(&program, &launch));
            format!("cannot run {program:?}: {error}")
        }
        Err(message) => message,
    };
    let told = match report {
        Ok(report) if !beside => File::from(report).write_all(message.as_bytes()),
        _ => writeln!(std::io::stderr(), "failed to start command: {message}"),
    };
    // If the report cannot be written, the exit status still shows the failure.
    drop(told);
    NOT_STARTED
}

/// A task reads nothing from its standard input.
fn close_input() -> std::io::Result<()> {
    Ok(nix::unistd::dup2_stdin(File::open("/dev/null")?)?)
}

/// Makes this process what the program is to find, and returns the program's path.
fn prepare(spec: Option<&Path>) -> Result<(PathBuf, Launch), String> {
    let mut launch = read(spec).map_err(|error| format!("cannot read the launch specification: {error}"))?;
    SigSet::empty().thread_set_mask().map_err(|error| format!("cannot unblock the signals: {error}"))?;
    launch.rlimits.apply();
    set_oom_score("self", &launch);
    // A failure to create the cgroups is already logged. The task then runs without limits.
    let _ = launch.joins.join();
    if let Some(network) = &launch.network {
        let joined = File::open(network).and_then(|file| Ok(setns(file, CloneFlags::CLONE_NEWNET)?));
        joined.map_err(|error| format!("cannot join the network {}: {error}", network.display()))?;
    }
    if !launch.hostname.is_empty() {
        let named =
            unshare(CloneFlags::CLONE_NEWUTS).and_then(|()| nix::unistd::sethostname(&launch.hostname));
        named.map_err(|error| format!("cannot set the hostname {:?}: {error}", launch.hostname))?;
    }
    let account = Account::find(&launch.user, &launch.gids, &launch.root)?;
    account.take_streams();
    if !matches!(launch.root, RootSpec::Host) {
        umask(ISOLATED_UMASK);
    }
    let program = match std::mem::take(&mut launch.root) {
        RootSpec::Host => {
            let program = find_program(&launch, &launch.work_dir)?;
            account.switch_user(None)?;
            program
        }
        RootSpec::Own(own) => {
            root::enter(&own, &account)?;
            inside(&mut launch, &account, own.capabilities)?
        }
        RootSpec::Shared { pid, capabilities } => {
            join(pid).map_err(|error| format!("cannot enter the task: {error}"))?;
            inside(&mut launch, &account, capabilities)?
        }
    };
    let work_dir = &launch.work_dir;
    std::env::set_current_dir(work_dir).map_err(|error| format!("{}: {error}", work_dir.display()))?;
    Ok((program, launch))
}

/// The remaining steps after entering the task's root directory.
fn inside(launch: &mut Launch, account: &Account, capabilities: u64) -> Result<PathBuf, String> {
    account.set_environment(&mut launch.env);
    launch.task_dir = PathBuf::from("/");
    // The launcher still has root's rights, so it must not follow a link such as `/proc/1/root`.
    let root =
        Dir::open_trusted(&launch.task_dir).map_err(|error| format!("cannot open /: {error}"))?.into_root();
    let program = find_program(launch, Path::new("/"))?;
    make_executable(&root, &program)
        .map_err(|error| format!("{} in the task's root directory: {error}", program.display()))?;
    root.make_dirs(&launch.work_dir)
        .map_err(|error| format!("cannot make {}: {error}", launch.work_dir.display()))?;
    account.switch_user(Some(capabilities))?;
    Ok(program)
}

/// Checks that a program exists in a running task's root, to report a missing one early.
pub fn finds(pid: i32, launch: &Launch) -> Result<(), String> {
    let name = &launch.command;
    let place = new_root::NewRoot::open(Path::new(&format!("/proc/{pid}/root")));
    let place = place.map_err(|error| format!("cannot open the task's root directory: {error}"))?;
    let found = candidates(name, Path::new("/"), &launch.env).iter().any(|path| place.find(path).is_ok());
    if found { Ok(()) } else { Err(missing(name)) }
}

/// Enters a running task's namespaces and root. The caller has already joined its PID namespace.
fn join(pid: i32) -> std::io::Result<()> {
    let open = |name: &str| File::open(format!("/proc/{pid}/ns/{name}"));
    // Open all first, because entering the mount namespace changes `/proc`.
    let (ipc, network, mounts) = (open("ipc")?, open("net")?, open("mnt")?);
    setns(ipc, CloneFlags::CLONE_NEWIPC)?;
    setns(network, CloneFlags::CLONE_NEWNET)?;
    Ok(setns(mounts, CloneFlags::CLONE_NEWNS)?)
}
