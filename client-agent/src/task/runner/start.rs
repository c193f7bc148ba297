//! Starting a task: the preparation, the intent on disk, the driver's start.

use std::pin::pin;
use std::sync::Arc;

use tokio::sync::mpsc;
use tracing::{Instrument, info_span};

use super::{Abandoned, Control, TaskRunner};
use crate::clock::now_ns;
use crate::task::hook::{HookFailure, Preparation};
use crate::task::{api, event};

impl TaskRunner {
    /// Prepares a start, and intends it once all is there. Ends early when the task is told to end.
    pub(super) async fn set_up(&mut self) -> Result<(), Abandoned> {
        let (progress, mut steps) = mpsc::unbounded_channel();
        let preparation = Preparation {
            means: Arc::clone(&self.means),
            site: self.site(self.row.generation + 1),
            first: self.row.generation == 0 && self.row.state.restarts == 0,
            furnished: self.row.furnished,
            written: self.written.clone(),
            progress,
        };
        let mut preparing = pin!(preparation.carry_out());
        let prepared = loop {
            tokio::select! {
                biased;
                Some(event) = steps.recv() => {
                    let later = event.kind != event::TASK_SETUP;
                    self.row.state.push(event);
                    // The first step is quick: its event reaches the disk with the intent.
                    if later {
                        self.keep().await?;
                    }
                }
                control = self.control.recv() => match control.ok_or(Abandoned)? {
                    Control::Kill(reason) => return self.killed_early(&reason).await,
                    Control::Note(event) => self.note(event).await?,
                    Control::Start | Control::Signal(_) | Control::Restart { .. } => {}
                },
                prepared = &mut preparing => break prepared,
            }
        };
        while let Ok(event) = steps.try_recv() {
            self.row.state.push(event);
        }
        match prepared {
            Ok(templates) => {
                self.templates = templates;
                self.serve_api();
                self.row.furnished = true;
                self.intend().await
            }
            Err(failure) => self.not_started(failure).await,
        }
    }

    /// Gives the task its socket for the agent's API, unless it has one.
    pub(super) fn serve_api(&mut self) {
        if self.api.is_none() {
            match api::serve(&self.dirs.secrets, &self.means.http_address) {
                Ok(serving) => self.api = Some(serving),
                Err(error) => {
                    log!(warn, self, %error, "the task has no socket for the API")
                }
            }
        }
    }

    async fn intend(&mut self) -> Result<(), Abandoned> {
        self.row.intend();
        self.keep().await
    }

    /// Carries out the intended start. The intent is on disk.
    ///
    /// Also when the task has been told to end meanwhile: a supervisor that an earlier agent sent for may yet take the
    /// task, and only its holder can end it.
    pub(super) async fn launch(&mut self) -> Result<(), Abandoned> {
        let span = info_span!("client.task.start", task = self.place.name, generation = self.row.generation);
        let Some(driver) = self.driver() else {
            let gone = crate::driver::StartFailure::fatal("the task's driver is gone");
            return self.not_started(gone.into()).await;
        };
        runtime::trace::set_parent(&span, &self.trace);
        self.hold_cores();
        let driver_span = info_span!(parent: &span, "driver.start", driver = driver.name());
        let config = self.config(driver.as_ref());
        self.started_on = Some(config.cores.clone());
        let started = driver.start(config).instrument(driver_span).await;
        match started {
            Ok(handle) => {
                span.in_scope(|| log!(info, self, pid = handle.pid(), "task started"));
                self.means
                    .host
                    .tallies
                    .count(self.alloc.borrow().id, &self.place.name, |tally| tally.starts += 1);
                self.handle = Some(handle);
                self.row.started(now_ns());
                self.keep().instrument(span).await
            }
            Err(failure) => {
                span.in_scope(|| log!(warn, self, error = %failure, "task not started"));
                self.not_started(failure.into()).await
            }
        }
    }

    async fn not_started(&mut self, failure: HookFailure) -> Result<(), Abandoned> {
        self.hold = None;
        if failure.ends {
            self.row.fail(*failure.event, now_ns());
            return self.keep().await;
        }
        let task = self.task();
        let policy = self.policy(&task);
        self.row.not_started(*failure.event, failure.recoverable, &policy, now_ns());
        self.keep().await
    }
}
