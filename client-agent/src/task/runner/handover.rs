//! Runs a task's `pre_stop` command, between its delays and its kill signal.

use std::mem::ManuallyDrop;
use std::time::Duration;

use drivers::{ExecCommand, Streams, TaskHandle};
use model::{EventKind, go_duration};
use tokio::time::{Instant, sleep_until, timeout_at};

use super::{RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::task::event;
use crate::task::interpolate::Budget;
use crate::task::scope::Scope;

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
                    let start = async {
                        driver
                            .exec(task, ExecCommand { command: command?, streams: Streams::None })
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
                    ended.map_or(late, |code| format!("has ended with exit code {code}"))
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
