//! Spawns a task or its launcher, with its output pipes and PID namespace.

mod direct;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;

use nix::sched::{CloneFlags, unshare};
use nix::sys::signal::SigSet;
use workdir::{AllocDir, Dir};

use super::log_writer::LogWriter;
use super::wire::{Launch, RootSpec, Spec};
use super::{Child, cores, launch, output};

/// Longest report of a launcher, bytes.
const REPORT_MAX: u64 = 16 << 10;

/// Starts the task, or says why it cannot be started. The specification's file is read by the launcher.
pub(super) fn start(spec: &Spec, spec_path: &Path) -> Result<Child, String> {
    let mut pumps = Vec::new();
    #[expect(clippy::disallowed_methods, reason = "the path is in /dev")]
    let mut output = |stream: &str| {
        let Some(logs) = &spec.logs else {
            return File::options().write(true).open("/dev/null").map(OwnedFd::from);
        };
        let stem = format!("{}.{stream}", spec.task);
        let pipe = output::make(logs, &stem)?;
        pumps.push((pipe.our_end, stem, logs));
        Ok(pipe.task_end)
    };
    let outputs = [output("stdout").map_err(no_pipes)?, output("stderr").map_err(no_pipes)?];
    let control = spec_path.parent().filter(|_| direct::suffices(&spec.launch));
    // After a failure the launcher tries. It runs a script without `#!` in a shell, and says what else is wrong.
    let pid = match control.and_then(|control| direct::start(spec, control, &outputs).ok()) {
        Some(pid) => pid.as_raw(),
        None => through_launcher(spec, spec_path, outputs)?,
    };
    let pumps = pumps.into_iter().map(|(source, stem, logs)| LogWriter::begin(source, logs, &stem)).collect();
    Ok(Child { pid, pumps })
}

/// Sets the score of a process that has not run the task's program yet, so that all its children have it. Only a
/// privileged agent can go below its own.
pub(super) fn set_oom_score(process: impl std::fmt::Display, launch: &Launch) {
    #[expect(clippy::disallowed_methods, reason = "the path is in /proc")]
    let _ = std::fs::write(format!("/proc/{process}/oom_score_adj"), launch.oom_score_adj.to_string());
}

fn no_pipes(error: std::io::Error) -> String {
    format!("cannot create the task's output pipes: {error}")
}

/// Returns the task's pid once the launcher has become the task.
fn through_launcher(spec: &Spec, spec_path: &Path, [stdout, stderr]: [OwnedFd; 2]) -> Result<i32, String> {
    // This program, even where its file has been replaced by a newer one.
    let mut command = Command::new("/proc/self/exe");
    command.arg("supervisor").arg(launch::TASK).arg(spec_path).env_clear().process_group(0);
    command.stdout(stdout).stderr(stderr);
    let (report, reporting) = std::io::pipe().map_err(no_pipes)?;
    command.stdin(reporting);
    let own_pids = matches!(&spec.launch.root, RootSpec::Own(root) if root.own_pids);
    let mut child = spawn(command, spec.cores.clone(), own_pids)
        .map_err(|error| format!("cannot start {:?}: {error}", spec.launch.command))?;
    let mut message = String::new();
    // The pipe closes without data when exec succeeds.
    if let Err(error) = report.take(REPORT_MAX).read_to_string(&mut message) {
        message = error.to_string();
    }
    if !message.is_empty() {
        // Reap the failed launcher.
        let _ = child.kill().and_then(|()| child.wait());
        return Err(message);
    }
    i32::try_from(child.id()).map_err(|_| "the task has no valid process id".to_owned())
}

/// Spawns from a throwaway thread. The child inherits that thread's signal mask, affinity and PID namespace, and a
/// thread that has unshared its PID namespace cannot create threads.
fn spawn(mut command: Command, on: Vec<u16>, own_pids: bool) -> std::io::Result<std::process::Child> {
    let spawner = thread::spawn(move || {
        SigSet::empty().thread_set_mask()?;
        cores::bind_thread(&on)?;
        if own_pids {
            unshare(CloneFlags::CLONE_NEWPID)?;
        }
        // The command is dropped with this thread, which closes our copy of the report pipe's write end.
        command.spawn()
    });
    spawner.join().unwrap_or_else(|_| Err(std::io::Error::other("the spawning thread panicked")))
}

/// Uses a path as given. Looks up a bare name in `local`, then the working directory, then the task's `PATH`.
#[expect(
    clippy::disallowed_methods,
    reason = "the task gets only the path, and opens it with its own rights"
)]
pub fn find_program(launch: &Launch, dir: &Path) -> Result<PathBuf, String> {
    let name = &launch.command;
    if name.starts_with('/') {
        return Ok(PathBuf::from(name));
    }
    let executable =
        |path: &Path| path.metadata().is_ok_and(|found| found.is_file() && found.mode() & 0o111 != 0);
    let made = |path: &Path| -> Option<()> {
        let (tree, top) = match launch.task_dir.parent() {
            Some(alloc) => (AllocDir::at(alloc.to_owned()).open(), alloc),
            // The task's directory is the root.
            None => (Dir::open_trusted(&launch.task_dir).map(Dir::into_root), launch.task_dir.as_path()),
        };
        make_executable(&tree.ok()?, path.strip_prefix(top).ok()?).ok()
    };
    let mut candidates = candidates(name, dir, &launch.env).into_iter();
    let found = candidates
        .find(|path| executable(path) || (path.starts_with(dir) && made(path).is_some() && executable(path)));
    found.or_else(|| launch.fallback.clone()).ok_or_else(|| missing(name))
}

/// Possible paths of a program, in search order.
pub(super) fn candidates(name: &str, dir: &Path, env: &BTreeMap<String, String>) -> Vec<PathBuf> {
    let task_dirs = ["local", ""].map(|inner| dir.join(inner));
    let search = env.get("PATH").map(String::as_str).unwrap_or("/usr/local/bin:/usr/bin:/bin");
    let path_dirs = std::env::split_paths(search).filter(|_| !name.contains('/'));
    task_dirs.into_iter().chain(path_dirs).map(|dir| dir.join(name)).collect()
}

/// The error message for a missing program.
pub(super) fn missing(name: &str) -> String {
    format!("executable file {name:?} not found in the task's directory or $PATH")
}

/// Makes a file executable for all users, as Nomad does for isolated tasks' commands.
pub(super) fn make_executable(root: &Dir, path: &Path) -> std::io::Result<()> {
    let found = root.find(path)?;
    match found.metadata().mode() {
        mode if mode & 0o111 == 0o111 => Ok(()),
        mode if found.metadata().is_file() => match found.set_mode((mode | 0o111) & 0o7777) {
            // The task's user may still be one who can run it, which the kernel decides.
            Err(error) if error.kind() == std::io::ErrorKind::ReadOnlyFilesystem => Ok(()),
            result => result,
        },
        _ => Err(std::io::ErrorKind::PermissionDenied.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drivers_own_program_is_found_although_the_jobs_path_lacks_it() {
        let env = [("PATH".to_owned(), "/nowhere".to_owned())].into();
        let launch = Launch {
            command: "java".into(),
            env,
            fallback: Some("/usr/bin/java".into()),
            ..Launch::default()
        };
        assert_eq!(find_program(&launch, Path::new("/nowhere")), Ok("/usr/bin/java".into()));
    }
}
