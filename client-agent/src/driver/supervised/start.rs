//! Starting a task under a supervisor at most once, and finding out what became of it.

use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::AsyncReadExt;
use tokio::process::Command;
use tokio::sync::oneshot;

use super::handle::{self, Supervised};
use super::orphan;
use crate::driver::{Recovered, StartFailure, TaskConfig, TaskHandle};
use crate::open_files;
use crate::supervisor::beneath::Beneath;
use crate::supervisor::files::{self, ExitRecord, StartRecord};
use crate::supervisor::wire::Spec;

/// How long a supervisor may take to report that it has started its task.
const START_PATIENCE: Duration = Duration::from_secs(20);
/// File in the task's directory that a supervisor's own complaints go to.
const DIAGNOSTICS: &str = "executor.out";
/// Times that a supervisor is sent for before the start counts as failed.
const SPAWNS_MAX: u32 = 5;

/// What a task's directory says of a generation.
enum OnDisk {
    /// A supervisor holds it.
    Held,
    /// It has ended.
    Ended(ExitRecord, Option<StartRecord>),
    /// Its supervisor vanished without a word.
    Vanished(StartRecord),
    /// It was running when the host or the agent's container went down.
    Rebooted,
    /// Nothing was started.
    Nothing,
}

fn look(dir: &Path, generation: u64) -> std::io::Result<OnDisk> {
    if files::held(dir)? {
        return Ok(OnDisk::Held);
    }
    let start = files::read_start(dir)?.filter(|record| record.generation >= generation);
    let exit = files::read_exit(dir)?.filter(|record| record.generation >= generation);
    Ok(match (start, exit) {
        (start, Some(exit)) if start.as_ref().is_none_or(|start| start.generation <= exit.generation) => {
            OnDisk::Ended(exit, start)
        }
        (Some(start), _) if !start.rebooted()? => OnDisk::Vanished(start),
        (Some(_), _) => OnDisk::Rebooted,
        (None, _) => OnDisk::Nothing,
    })
}

/// Starts a task, or takes over what an earlier attempt has started.
pub(super) async fn start(
    exe: &Path,
    task: &TaskConfig,
    spec: &Spec,
) -> Result<Arc<Supervised>, StartFailure> {
    let io = |error: std::io::Error| StartFailure::recoverable(format!("cannot prepare the task: {error}"));
    let mut why = String::new();
    for _ in 0..SPAWNS_MAX {
        match look(&task.dirs.control, task.generation).map_err(io)? {
            OnDisk::Nothing | OnDisk::Rebooted => {}
            OnDisk::Held => match handle::settle(&task.dirs.control, task.generation).await {
                Some(start) => return started(task, start).await,
                None => continue,
            },
            OnDisk::Ended(exit, _) => return ended(task, &exit),
            OnDisk::Vanished(start) => {
                orphan::end_remains(&start);
                return Ok(Supervised::vanished(task, start.generation));
            }
        }
        let name = format!("supervisor.{}.json", task.generation);
        files::write(&task.dirs.control, &name, spec, false).map_err(io)?;
        tracing::trace!(task = task.label, "a supervisor is sent for");
        why = spawn(exe, task, &task.dirs.control.join(name)).await?;
    }
    Err(StartFailure::recoverable(format!("no supervisor could take the task{why}")))
}

/// Sends for a supervisor and waits until it says that the task has been started, or ends. The text says how it
/// ended, if it did.
async fn spawn(exe: &Path, task: &TaskConfig, spec: &Path) -> Result<String, StartFailure> {
    let mut command = Command::new(exe);
    command.arg("supervisor").arg(spec).env_clear().envs(open_files::variable());
    command.stdin(Stdio::null()).stdout(Stdio::piped());
    // An error inside a supervisor stands in a file beside its task, where Nomad's executor writes too.
    let diagnostics = Beneath::open(&task.dirs.task).and_then(|dir| dir.append(DIAGNOSTICS));
    command.stderr(diagnostics.map_or_else(|_| Stdio::null(), Stdio::from));
    let failed = |error| StartFailure::recoverable(format!("cannot run a supervisor: {error}"));
    let mut child = command.spawn().map_err(failed)?;
    tracing::trace!(task = task.label, "a supervisor is on its way");
    let announced = child.stdout.take();
    let (report, status) = oneshot::channel();
    // It is this process's child until one of them ends; then it has to be reaped.
    tokio::spawn(async move {
        // How a supervisor ended that has done its work does not matter.
        let _ = report.send(child.wait().await);
    });
    let mut byte = [0; 1];
    let Some(mut announced) = announced else {
        return Ok(String::new());
    };
    match tokio::time::timeout(START_PATIENCE, announced.read(&mut byte)).await {
        Ok(Ok(0)) => Ok(match status.await {
            Ok(Ok(status)) => format!(": it ended with {status}"),
            _ => String::new(),
        }),
        _ => Ok(String::new()),
    }
}

async fn started(task: &TaskConfig, start: StartRecord) -> Result<Arc<Supervised>, StartFailure> {
    tracing::trace!(task = task.label, "a supervisor has the task");
    let handle = Supervised::attach(task, start);
    // A task that cannot be started says so at once.
    match handle.start_error().await {
        Some(error) => Err(StartFailure::recoverable(error)),
        None => Ok(handle),
    }
}

fn ended(task: &TaskConfig, exit: &ExitRecord) -> Result<Arc<Supervised>, StartFailure> {
    match &exit.start_error {
        Some(error) => Err(StartFailure::recoverable(error.clone())),
        None => Ok(Supervised::ended(task, exit)),
    }
}

/// Finds out what became of a task while no agent was looking.
pub(super) async fn recover(task: &TaskConfig) -> Recovered {
    let attached = |handle: Arc<Supervised>, generation, started_at_ns| Recovered::Attached {
        handle: handle as Arc<dyn TaskHandle>,
        generation,
        started_at_ns,
    };
    for _ in 0..SPAWNS_MAX {
        match look(&task.dirs.control, task.generation) {
            Ok(OnDisk::Held) => {
                if let Some(start) = handle::settle(&task.dirs.control, task.generation).await {
                    let (generation, since) = (start.generation, start.started_at_ns);
                    return attached(Supervised::attach(task, start), generation, since);
                }
            }
            Ok(OnDisk::Ended(exit, start)) => {
                let since = start.map_or(exit.finished_at_ns, |start| start.started_at_ns);
                return attached(Supervised::ended(task, &exit), exit.generation, since);
            }
            Ok(OnDisk::Vanished(start)) => {
                orphan::end_remains(&start);
                let handle = Supervised::vanished(task, start.generation);
                return attached(handle, start.generation, start.started_at_ns);
            }
            Ok(OnDisk::Rebooted) => return Recovered::Rebooted,
            Ok(OnDisk::Nothing) => return Recovered::NotStarted,
            Err(error) => {
                tracing::warn!(task = task.label, %error, "cannot read what the supervisor left");
                return Recovered::NotStarted;
            }
        }
    }
    Recovered::NotStarted
}
