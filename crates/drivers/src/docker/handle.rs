//! The task handle of a started container.

use std::sync::Arc;
use std::time::Duration;

use bollard::query_parameters::{InspectImageOptions, KillContainerOptions};
use futures::FutureExt;
use futures::future::BoxFuture;
use nix::sys::signal::Signal;
use supervisor::ExitResult;
use supervisor::cgroups::Cgroups;
use supervisor::wire::LogSpec;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;
use workdir::TaskDirs;

use super::engine::{End, Engine, explain, pid_of, runs, status, with_retry};
use super::image_volumes::{hidden, unkept};
use super::log_copy::{self, Output};
use super::log_driver::LineEnds;
use super::stop_note;
use crate::{HandleError, Owner, TaskAddress, TaskConfig, TaskHandle};

/// Pause before a failed signal is retried.
const KILL_PAUSE: Duration = Duration::from_secs(1);

pub(super) struct Container {
    labels: LogLabels,
    engine: Engine,
    id: String,
    pid: Option<i32>,
    address: Option<TaskAddress>,
    /// The job has chosen the cores, with `cpuset_cpus`.
    pinned: bool,
    /// The task's `cpu`, MHz.
    pub(super) cpu_shares: u64,
    /// It has no limit of memory, or asks Podman for swap.
    pub(super) may_swap: bool,
    dirs: TaskDirs,
    /// Do not remove the container after its exit is stored.
    keep: bool,
    exit: watch::Receiver<Option<ExitResult>>,
    _attendant: AbortOnDropHandle<()>,
}

/// Identifies the container's task in log lines.
#[derive(Clone)]
struct LogLabels {
    owner: Owner,
    task: String,
}

/// Whether output is collected and whether the container stays after its end.
#[derive(Debug, Clone, Copy)]
pub(super) struct ContainerPolicy {
    pub(super) collect_logs: bool,
    pub(super) keep: bool,
    pub(super) is_podman: bool,
    pub(super) line_ends: LineEnds,
}

/// Files that a task's output goes to; `None` when the job wants none.
pub(super) fn log_spec(task: &TaskConfig) -> Option<LogSpec> {
    LogSpec::of_task(&task.log_config, &task.dirs.logs)
}

impl Container {
    /// Watches a container and copies its output until it exits.
    pub(super) fn attach(
        engine: &Engine,
        task: &TaskConfig,
        id: &str,
        pid: Option<i32>,
        address: Option<TaskAddress>,
        policy: ContainerPolicy,
    ) -> Arc<Self> {
        let (sender, exit) = watch::channel(None);
        let (end, ended) = watch::channel(false);
        let output = log_spec(task).filter(|_| policy.collect_logs).map(|logs| Output {
            engine: engine.clone(),
            container: id.to_owned(),
            owner: task.owner.clone(),
            task: task.task.clone(),
            logs,
            line_ends: policy.line_ends,
            polls: policy.is_podman,
            open_logs: parking_lot::Mutex::default(),
            dirs: task.dirs.clone(),
            ended,
        });
        let (waiting, container) = (engine.clone(), id.to_owned());
        let (copied, is_whole) = watch::channel(output.is_none());
        let copying = output.map(|output| {
            runtime::task::spawn_owned("container-output", async move {
                copied.send_replace(output.copy().await);
            })
        });
        let labels = LogLabels { owner: task.owner.clone(), task: task.task.clone() };
        let own_labels = labels.clone();
        let attendant = runtime::task::spawn(runtime::task::vital("container-exit", async move {
            let (found, was_restarted) = process_ended(&own_labels, &waiting, &container, pid).await;
            end.send_replace(true);
            if let Some(copying) = copying {
                // A copy that was aborted is over too.
                let _ = copying.await;
            }
            if let Some(ended) = &found.container {
                hidden::hold(&waiting, &own_labels.owner, &own_labels.task, ended).await;
            }
            let image = found.container.as_ref().and_then(|found| found.image.clone());
            let mut exit = ExitResult { output_lost: !*is_whole.borrow(), ..result(found) };
            if was_restarted {
                exit.message = "the container was restarted outside of Drover".to_owned();
            } else if exit.exit_code != 0
                && let Some(mismatch) = other_processor(&waiting, image).await
            {
                exit.message = format!("{}. Its image {mismatch}", exit.message);
            }
            if policy.is_podman {
                exit.message = super::podman::reword(&exit.message);
                exit.message_if_survived = super::podman::reword(&exit.message_if_survived);
            }
            sender.send_replace(Some(exit));
        }));
        let is_set = |key: &str| task.config.get(key).is_some_and(|value| !value.is_null() && value != "");
        Arc::new(Container {
            labels,
            engine: engine.clone(),
            id: id.to_owned(),
            pid,
            address,
            pinned: is_set("cpuset_cpus"),
            cpu_shares: u64::try_from(task.resources.cpu_shares).unwrap_or(0),
            may_swap: task.resources.memory_mb <= 0 || is_set("memory_swap"),
            dirs: task.dirs.clone(),
            keep: policy.keep,
            exit,
            _attendant: AbortOnDropHandle::new(attendant),
        })
    }

    /// Empty if the container has ended, or the agent does not see the machine's processes.
    pub(super) fn cgroups(&self) -> Cgroups {
        self.pid.map(|pid| super::cgroups::of(&self.id, pid)).unwrap_or_default()
    }
}

/// Waits until the container's process with this id has ended. The flag is true if the engine had started another.
///
/// After `docker restart` the container may run again before it is seen to have stopped. The agent's knowledge of its
/// process and its address would then be wrong, so the new process is killed, and the restart policy decides.
async fn process_ended(labels: &LogLabels, engine: &Engine, id: &str, pid: Option<i32>) -> (End, bool) {
    let is_another = |found: &_| pid.zip(pid_of(found)).is_some_and(|(known, now)| known != now);
    let end = engine.wait_while(id, |found| runs(found) && !is_another(found)).await;
    if !end.container.as_ref().is_some_and(runs) {
        return (end, false);
    }
    signal_with_retry(labels, engine, id, Signal::SIGKILL.as_str()).await;
    (engine.ended(id).await, true)
}

/// `signal` is a name or a number.
async fn kill(engine: &Engine, id: &str, signal: &str) -> Result<(), HandleError> {
    let client = engine.client().map_err(|error| HandleError(explain(&error)))?;
    let options = KillContainerOptions { signal: signal.to_owned() };
    match client.kill_container(id, Some(options)).await {
        // The container has exited or was removed.
        Err(error) if matches!(status(&error), Some(404 | 409)) => Ok(()),
        other => other.map_err(|error| HandleError(explain(&error))),
    }
}

/// Retries until the engine accepts the signal.
async fn signal_with_retry(labels: &LogLabels, engine: &Engine, id: &str, signal: &str) {
    while let Err(error) = kill(engine, id, signal).await {
        log_task!(warn, labels, container = id, %signal, %error, "cannot signal the container; retrying");
        tokio::time::sleep(KILL_PAUSE).await;
    }
}

/// A missing container was removed outside of Drover.
fn result(end: End) -> ExitResult {
    let Some(state) = end.container.and_then(|found| found.state) else {
        let message = "the container was removed from the Docker engine while it ran".to_owned();
        return ExitResult { exit_code: 137, message, ..ExitResult::default() };
    };
    let exit_code = state.exit_code.unwrap_or(0);
    // The engine's flag stays set from any earlier kill, also if the engine's own restart ends the container.
    let oom_killed = state.oom_killed.unwrap_or(false) && (!end.unseen || exit_code == 137);
    let message = match exit_code {
        0 => String::new(),
        code if end.unseen => format!(
            "the container ended with exit code {code} while the Docker engine was away; an engine that is restarted \
             keeps its containers only with \"live-restore\" in its daemon.json"
        ),
        code => format!("Docker container exited with non-zero exit code: {code}"),
    };
    let (message, message_if_survived) =
        if oom_killed { ("OOM Killed".to_owned(), message) } else { (message, String::new()) };
    ExitResult { exit_code, oom_killed, message, message_if_survived, ..ExitResult::default() }
}

/// Says so if the image is for another processor. The engine starts such a container, and its program fails at once.
async fn other_processor(engine: &Engine, image: Option<String>) -> Option<String> {
    let found = engine.client().ok()?.inspect_image(&image?, None::<InspectImageOptions>).await.ok()?;
    supervisor::processor::mismatch(&found.architecture.filter(|named| !named.is_empty())?)
}

/// The image's stop signal, or SIGTERM. Only the engine reads it, as it may be a number or a name such as `SIGRTMIN+3`.
async fn stop_signal(engine: &Engine, id: &str) -> String {
    let found = with_retry(|| engine.inspect(id)).await.ok();
    let asked = found.and_then(|found| found.config?.stop_signal).filter(|signal| !signal.is_empty());
    asked.unwrap_or_else(|| Signal::SIGTERM.to_string())
}

impl TaskHandle for Container {
    fn wait(&self) -> BoxFuture<'_, ExitResult> {
        let mut exit = self.exit.clone();
        async move {
            let ended = exit.wait_for(Option::is_some).await.ok().and_then(|exit| exit.clone());
            ended.unwrap_or_default()
        }
        .boxed()
    }

    fn signal(&self, signal: i32) -> BoxFuture<'_, Result<(), HandleError>> {
        async move {
            let signal = Signal::try_from(signal).map_err(|error| HandleError(error.to_string()))?;
            kill(&self.engine, &self.id, signal.as_str()).await
        }
        .boxed()
    }

    fn stop(&self, signal: Option<i32>, timeout_ms: u64) -> BoxFuture<'_, Result<(), HandleError>> {
        async move {
            let (engine, id, exit) = (self.engine.clone(), self.id.clone(), self.exit.clone());
            let (labels, dirs) = (self.labels.clone(), self.dirs.clone());
            let asked = signal.and_then(|signal| Signal::try_from(signal).ok());
            runtime::task::spawn(async move {
                let signal = match asked {
                    Some(signal) => signal.to_string(),
                    None => stop_signal(&engine, &id).await,
                };
                let ended = || async { exit.clone().wait_for(Option::is_some).await.is_ok() };
                let since_signal = stop_note::since_signal(&dirs, &id).await;
                let asked = async {
                    if since_signal.is_none() {
                        signal_with_retry(&labels, &engine, &id, &signal).await;
                        stop_note::write(&dirs, &id).await;
                    }
                    std::future::pending().await
                };
                let timeout =
                    Duration::from_millis(timeout_ms).saturating_sub(since_signal.unwrap_or_default());
                tokio::select! {
                    _ = ended() => return,
                    () = asked => {}
                    () = tokio::time::sleep(timeout) => {}
                }
                tokio::select! {
                    _ = ended() => {}
                    () = signal_with_retry(&labels, &engine, &id, Signal::SIGKILL.as_str()) => {}
                }
            });
            Ok(())
        }
        .boxed()
    }

    fn bind(&self, cores: Vec<u16>) -> BoxFuture<'_, Result<(), HandleError>> {
        async move {
            if self.pinned {
                return Ok(());
            }
            let all = std::thread::available_parallelism().map_or(1, |count| count.get() as u16);
            let cores = if cores.is_empty() { (0..all).collect() } else { cores };
            let update = bollard::models::ContainerUpdateBody {
                cpuset_cpus: Some(supervisor::cores::list(&cores)),
                ..Default::default()
            };
            let client = self.engine.client().map_err(|error| HandleError(explain(&error)))?;
            match client.update_container(&self.id, update).await {
                Err(error) if matches!(status(&error), Some(404 | 409)) => Ok(()),
                other => other.map_err(|error| HandleError(explain(&error))),
            }
        }
        .boxed()
    }

    fn acknowledge(&self) -> BoxFuture<'_, ()> {
        async move {
            if self.keep {
                return;
            }
            if let Err(error) = self.engine.remove(&self.id).await {
                log_task!(
                    warn,
                    self.labels,
                    container = self.id,
                    error = explain(&error),
                    "cannot remove a container"
                );
            }
            log_copy::forget(&self.dirs);
            // If this fails, the removal of the allocation tries again.
            let _ = self.dirs.release_pins();
        }
        .boxed()
    }

    fn oom_kills(&self) -> u64 {
        self.cgroups().oom_kills()
    }

    fn unkept_paths(&self) -> BoxFuture<'_, Vec<String>> {
        unkept::paths(&self.engine, &self.id, self.labels.owner.alloc_id).boxed()
    }

    fn has_new_file<'a>(&'a self, path: &'a str, since_ns: i64) -> BoxFuture<'a, bool> {
        unkept::has_new_file(&self.engine, &self.id, path, since_ns).map(Result::unwrap_or_default).boxed()
    }

    fn pid(&self) -> Option<i32> {
        self.pid
    }

    fn address(&self) -> Option<TaskAddress> {
        self.address.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_earlier_oom_kill_is_not_blamed_for_a_restart_of_the_engine() {
        let found = serde_json::json!({"State": {"ExitCode": 255, "OOMKilled": true}});
        let exit = result(End { container: serde_json::from_value(found).unwrap(), unseen: true });
        assert!(!exit.oom_killed && exit.message.contains("live-restore"), "{exit:?}");
    }
}
