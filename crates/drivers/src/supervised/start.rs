//! Starts a supervised task at most once, and recovers it after an agent restart.

use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use supervisor::files::{self, ExitRecord, StartRecord};
use supervisor::wire::Spec;
use tokio::io::AsyncReadExt;
use tokio::process::Command;
use tokio::sync::oneshot;

use super::handle::{self, SupervisedTask};
use super::orphan;
use crate::{Recovered, StartFailure, TaskConfig, TaskHandle};

/// How long a supervisor may take to report that it has started its task.
const START_TIMEOUT: Duration = Duration::from_secs(20);
/// The file in the task directory for the supervisor's own errors.
const DIAGNOSTICS: &str = "executor.out";
/// Attempts to spawn a supervisor before the start fails.
const SPAWNS_MAX: u32 = 5;

/// The state of a generation according to the task's control directory.
enum OnDisk {
    /// A supervisor holds the lock.
    Held,
    Ended(ExitRecord, Option<StartRecord>),
    /// The supervisor died without an exit record.
    Vanished(StartRecord),
    /// The task was running when the host or the agent's container went down.
    Rebooted(StartRecord),
    /// Nothing was started.
    Nothing,
}

fn read_on_disk(dir: &Path, generation: u64) -> std::io::Result<OnDisk> {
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
        (Some(start), _) => OnDisk::Rebooted(start),
        (None, _) => OnDisk::Nothing,
    })
}

/// True if the supervisor of this generation is gone from the control directory `dir` and has recorded no exit.
pub fn is_lost(dir: &Path, generation: u64) -> bool {
    matches!(read_on_disk(dir, generation), Ok(OnDisk::Vanished(_) | OnDisk::Rebooted(_)))
}

/// True if this generation was started before the machine last was.
pub fn has_rebooted(dir: &Path, generation: u64) -> bool {
    matches!(read_on_disk(dir, generation), Ok(OnDisk::Rebooted(_)))
}

/// Starts a task, or attaches to it if an earlier attempt has started it.
pub(super) async fn start(
    exe: &Path,
    task: &TaskConfig,
    spec: &Spec,
) -> Result<Arc<SupervisedTask>, StartFailure> {
    let io = |error: std::io::Error| StartFailure::recoverable(format!("cannot prepare the task: {error}"));
    let mut why = String::new();
    for _ in 0..SPAWNS_MAX {
        match read_on_disk(&task.dirs.control, task.generation).map_err(io)? {
            OnDisk::Nothing | OnDisk::Rebooted(_) => {}
            OnDisk::Held => match handle::settle(&task.dirs.control, task.generation).await {
                Some(start) => return started(task, start).await,
                None => continue,
            },
            OnDisk::Ended(exit, _) => return ended(task, &exit),
            OnDisk::Vanished(start) => {
                orphan::end_remains(&start);
                return Ok(SupervisedTask::vanished(task, start.generation));
            }
        }
        let name = format!("supervisor.{}.json", task.generation);
        files::write(&task.dirs.control, &name, spec, false).map_err(io)?;
        log_task!(trace, task, "spawning supervisor");
        why = spawn(exe, task, &task.dirs.control.join(name)).await?;
    }
    Err(StartFailure::recoverable(format!("no supervisor could take the task{why}")))
}

/// Spawns a supervisor and waits until it is ready or exits. The returned text describes an exit.
async fn spawn(exe: &Path, task: &TaskConfig, spec: &Path) -> Result<String, StartFailure> {
    let mut command = Command::new(exe);
    command.arg("supervisor").arg(spec).env_clear();
    // The allocator is to map only what it uses. Otherwise a kernel that always takes huge pages gives each supervisor one,
    // which has 32 MiB where pages have 16 KiB.
    command.env("MIMALLOC_ARENA_EAGER_COMMIT", "0");
    command.stdin(Stdio::null()).stdout(Stdio::piped());
    // Supervisor errors go to the same file that Nomad's executor uses.
    let diagnostics = task.dirs.open_own().and_then(|dir| dir.append(DIAGNOSTICS));
    command.stderr(diagnostics.map_or_else(|_| Stdio::null(), Stdio::from));
    let failed = |error| StartFailure::recoverable(format!("cannot run a supervisor: {error}"));
    let mut child = command.spawn().map_err(failed)?;
    log_task!(trace, task, "supervisor spawned");
    let announced = child.stdout.take();
    let (report, status) = oneshot::channel();
    // The supervisor is a child of this process and must be reaped.
    runtime::task::spawn(async move {
        // After a successful start the exit status is not needed.
        let _ = report.send(child.wait().await);
    });
    let mut byte = [0; 1];
    let Some(mut announced) = announced else {
        return Ok(String::new());
    };
    match tokio::time::timeout(START_TIMEOUT, announced.read(&mut byte)).await {
        Ok(Ok(0)) => Ok(match status.await {
            Ok(Ok(status)) => format!(": it ended with {status}"),
            _ => String::new(),
        }),
        _ => Ok(String::new()),
    }
}

async fn started(task: &TaskConfig, start: StartRecord) -> Result<Arc<SupervisedTask>, StartFailure> {
    log_task!(trace, task, "supervisor holds the task");
    let handle = SupervisedTask::attach(task, start);
    // The supervisor reports a failed start at once.
    match handle.start_error().await {
        Some(error) => Err(StartFailure::recoverable(error)),
        None => Ok(handle),
    }
}

fn ended(task: &TaskConfig, exit: &ExitRecord) -> Result<Arc<SupervisedTask>, StartFailure> {
    match &exit.start_error {
        Some(error) => Err(StartFailure::recoverable(error.clone())),
        None => Ok(SupervisedTask::ended(task, exit)),
    }
}

/// Finds a task after an agent restart.
pub(super) async fn recover(task: &TaskConfig) -> Recovered {
    let attached = |handle: Arc<SupervisedTask>, generation, started_at_ns, has_ended| Recovered::Attached {
        has_ended,
        handle: handle as Arc<dyn TaskHandle>,
        generation,
        started_at_ns,
    };
    for _ in 0..SPAWNS_MAX {
        match read_on_disk(&task.dirs.control, task.generation) {
            Ok(OnDisk::Held) => {
                if let Some(start) = handle::settle(&task.dirs.control, task.generation).await {
                    let (generation, since) = (start.generation, start.started_at_ns);
                    return attached(SupervisedTask::attach(task, start), generation, since, false);
                }
            }
            Ok(OnDisk::Ended(exit, start)) => {
                let since = start.map_or(exit.finished_at_ns, |start| start.started_at_ns);
                return attached(SupervisedTask::ended(task, &exit), exit.generation, since, true);
            }
            Ok(OnDisk::Vanished(start)) => {
                orphan::end_remains(&start);
                let handle = SupervisedTask::vanished(task, start.generation);
                return attached(handle, start.generation, start.started_at_ns, true);
            }
            Ok(OnDisk::Rebooted(start)) => return Recovered::Rebooted { generation: start.generation },
            Ok(OnDisk::Nothing) => return Recovered::NotStarted,
            Err(error) => {
                log_task!(warn, task, %error, "cannot read the supervisor's records");
                return Recovered::NotStarted;
            }
        }
    }
    Recovered::NotStarted
}
