//! Runs a task's `pre_stop` command, between its delays and its kill signal.

use std::fs::File;
use std::mem::ManuallyDrop;
use std::sync::Arc;
use std::time::Duration;

use drivers::{ExecCommand, Streams, TaskConfig, TaskHandle};
use model::{EventKind, go_duration};
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

use super::{RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::task::event;
use crate::task::interpolate::Budget;
use crate::task::scope::Scope;

/// How much of the output of one run stays.
const OUTPUT_BYTES_MAX: u64 = 1 << 20;
const DISK_PATIENCE: Duration = Duration::from_secs(1);

/// A command under way. It returns how it has ended, in words.
pub(crate) type Handover = tokio::task::JoinHandle<String>;

impl TaskRunner {
    /// Returns false if there is nothing to wait for before the signal.
    pub(super) async fn begin_handover(&mut self) -> Result<bool, RunnerCancelled> {
        let Some((block, driver)) = self.task().pre_stop.zip(self.driver()) else { return Ok(false) };
        let limit_ns = block.timeout_ns().min(self.context.max_kill_timeout_ns);
        let after =
            |ns: i64| Instant::now() + Duration::from_nanos(ns.clamp(0, limit_ns.max(0)).unsigned_abs());
        let work = match self.row.handover {
            Some((generation, 0)) if generation == self.row.generation => return Ok(false),
            // Only a parent learns of a command's end, so that of an earlier agent gets all of its time.
            Some((generation, until_ns)) if generation == self.row.generation => {
                let until = after(until_ns.saturating_sub(now_ns()));
                runtime::task::spawn(async move {
                    sleep_until(until).await;
                    "has had its time; the agent has restarted meanwhile".to_owned()
                })
            }
            _ => {
                self.row.handover = Some((self.row.generation, now_ns().saturating_add(limit_ns)));
                self.note(event::told(EventKind::PreStop, now_ns(), &format!("Running {}", block.command)))
                    .await?;
                let (task, until) = (self.config(driver.as_ref()), after(limit_ns));
                let (inputs, site) = (&self.context.inputs, self.site(self.row.generation));
                let command = Scope::whole(inputs, &site, driver.abilities().root, &Budget::default())
                    .command(&inputs.node, &block.command, &block.args);
                let late = format!("was killed after {}", go_duration::format(limit_ns));
                runtime::task::spawn(async move {
                    let name = format!("{}.pre_stop.log", task.task);
                    let output =
                        timeout(DISK_PATIENCE, open_output(&task, name.clone())).await.ok().flatten();
                    let streams = Streams::Detached(output.clone());
                    let start = async {
                        driver
                            .exec(task, ExecCommand { command: command?, streams })
                            .await
                            .map_err(|error| error.0)
                    };
                    // A process that is dropped is killed, and this one has to outlive an agent that ends.
                    let mut process = match timeout_at(until, start).await {
                        Ok(Ok(process)) => ManuallyDrop::new(process),
                        Ok(Err(error)) => return format!("could not run: {error}"),
                        Err(_) => return late,
                    };
                    let ended = timeout_at(until, process.child.wait()).await;
                    drop(ManuallyDrop::into_inner(process));
                    let how = ended.map_or(late, |code| format!("has ended with exit code {code}"));
                    if close_output(output).await {
                        format!("{how}; its output is in alloc/logs/{name}")
                    } else {
                        how
                    }
                })
            }
        };
        self.handover = Some(work);
        Ok(true)
    }

    /// The task gets its signal, however the command has ended.
    pub(super) async fn end_handover(
        &mut self,
        how: &str,
        handle: &dyn TaskHandle,
    ) -> Result<(), RunnerCancelled> {
        (self.handover, self.row.handover) = (None, Some((self.row.generation, 0)));
        let event = event::told(EventKind::PreStop, now_ns(), &format!("The command {how}"));
        self.note(self.redaction().event(event)).await?;
        self.end_process(handle).await;
        Ok(())
    }
}

/// Empties the file of the last run. The output is not in an event, because the servers would store it.
async fn open_output(task: &TaskConfig, name: String) -> Option<Arc<File>> {
    let alloc = (!task.log_config.disabled).then(|| task.dirs.alloc.clone())?;
    let open = move || {
        let file = alloc.open_fixed("alloc/logs")?.append(name)?;
        file.set_len(0).map(|()| Arc::new(file))
    };
    runtime::task::spawn_blocking(open).await.ok()?.ok()
}

/// Returns true if the command has written anything. A disk that hangs does not hold up the task's signal.
async fn close_output(output: Option<Arc<File>>) -> bool {
    let cut = runtime::task::spawn_blocking(move || {
        let (length, file) = (output.as_ref()?.metadata().ok()?.len(), output?);
        let _ = file.set_len(length.min(OUTPUT_BYTES_MAX));
        Some(length > 0)
    });
    matches!(timeout(DISK_PATIENCE, cut).await, Ok(Ok(Some(true))))
}
