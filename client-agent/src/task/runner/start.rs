//! Starts a task: runs the hooks, stores the intent, then calls the driver.

use std::pin::pin;
use std::sync::Arc;

use model::EventKind;
use tokio::sync::mpsc;
use tokio_util::either::Either;
use tracing::{Instrument, info_span};

use super::{RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::node::disk_watch;
use crate::node::store::task_row::{Phase, TaskRow};
use crate::task::api::port::PortError;
use crate::task::hook::{HookFailure, Preparation};
use crate::task::templates::Templates;
use crate::task::vault_token::Token;
use crate::task::{api, schedule, short_names};

impl TaskRunner {
    /// Runs the hooks and records the intent to start. Returns early if the task is killed.
    pub(super) async fn set_up(&mut self) -> Result<(), RunnerCancelled> {
        if !self.await_conditions().await? {
            return Ok(());
        }
        let (progress, mut steps) = mpsc::unbounded_channel();
        let preparation = Preparation {
            context: Arc::clone(&self.context),
            site: self.site(self.row.generation + 1),
            first: self.row.generation == 0 && self.row.state.restarts == 0,
            again: self.row.generation > 0,
            furnished: self.row.furnished,
            secrets_lost: self.row.secrets_lost,
            vault: self.vault_token(),
            progress,
        };
        let mut preparing = pin!(preparation.carry_out());
        let prepared = loop {
            tokio::select! {
                biased;
                Some(event) = steps.recv() => {
                    let later = event.kind != EventKind::TaskSetup;
                    self.row.state.push(self.redaction().event(event));
                    // The first step is quick: its event reaches the disk with the intent.
                    if later {
                        self.save().await?;
                    }
                }
                control = self.control.recv() => if !self.obey_without_process(control).await? {
                    return Ok(());
                },
                prepared = &mut preparing => break prepared,
            }
        };
        while let Ok(event) = steps.try_recv() {
            self.row.state.push(self.redaction().event(event));
        }
        let prepared = match prepared {
            Ok(templates) => self.reopen_api_port().await.map(|()| templates),
            failed => failed,
        };
        match prepared {
            Ok(templates) => {
                let changed = templates.as_ref().is_some_and(Templates::starts_with_rolling_change);
                self.row.rolling.changed_starts += u64::from(changed);
                self.templates = templates;
                self.serve_api();
                (self.row.furnished, self.row.secrets_lost) = (true, false);
                self.intend().await
            }
            Err(mut failure) => {
                *failure.event = self.redaction().event(*failure.event);
                let (event, error) = (failure.event.kind.as_str(), &failure.event.display_message);
                log!(warn, self, event, error, "task not started");
                self.not_started(&self.start_span(), failure).await
            }
        }
    }

    /// Starts keeping the task's Vault token, unless that is under way or it needs none.
    pub(super) fn vault_token(&mut self) -> Option<Arc<Token>> {
        if self.vault.is_none() && self.context.inputs.vault.is_some() {
            self.vault = Token::new(&self.context, self.site(0)).map(Arc::new);
        }
        self.vault.clone()
    }

    /// The allocation's network may have been made again since the last start.
    async fn reopen_api_port(&mut self) -> Result<(), HookFailure> {
        if let Some(serving) = self.api_port.take() {
            serving.abort();
            let _cancelled = serving.await;
        }
        self.serve_api_port().map_err(|error| HookFailure::of_step(proto::API_PORT_KEY, &error.to_string()))
    }

    /// Gives the task the TCP port that it asks for, unless it has it.
    pub(super) fn serve_api_port(&mut self) -> Result<(), PortError> {
        let alloc = self.alloc.borrow();
        let task =
            alloc.group().and_then(|group| group.tasks.iter().find(|task| task.name == self.role.name));
        if let (Some(port), None) = (task.and_then(|task| task.meta.get(proto::API_PORT_KEY)), &self.api_port)
        {
            let network = self.network.borrow().clone().unwrap_or_default();
            let listener = Either::Right(api::port::open(port, &network.task)?);
            self.api_port =
                Some(api::serve_on(listener, alloc.id, &self.context.http_address, self.acls_enabled()));
        }
        Ok(())
    }

    fn acls_enabled(&self) -> impl Fn() -> bool + Clone + Send + use<> {
        let access = Arc::clone(&self.context.access);
        move || access.acls_enabled()
    }

    /// Gives the task its socket for the agent's API, unless it has one.
    pub(super) fn serve_api(&mut self) {
        if self.api.is_none() {
            let alloc = self.alloc.borrow().id;
            match api::serve(alloc, &self.dirs, &self.context.http_address, self.acls_enabled()) {
                Ok(serving) => self.api = Some(serving),
                Err(error) => {
                    log!(warn, self, %error, "cannot create the task's API socket")
                }
            }
        }
    }

    async fn intend(&mut self) -> Result<(), RunnerCancelled> {
        let waiting = TaskRow { phase: Phase::Waiting { until_ns: now_ns() }, ..self.row.clone() };
        self.row.intend();
        self.context.store.put_task(self.alloc.borrow().id, &self.role.name, &self.row);
        // A failure shows as the disk's trouble.
        let _ = self.context.store.flush().await;
        if self.disk_trouble().is_some() || !schedule::allows(&self.task()) {
            // That has happened during the preparation.
            self.row = waiting;
        }
        self.save().await
    }

    /// Starts the task whose intent is stored.
    ///
    /// This runs even if the task has been killed meanwhile: a supervisor spawned before an agent restart may still
    /// start it, and stopping it requires a handle.
    pub(super) async fn launch(&mut self) -> Result<(), RunnerCancelled> {
        if !self.row.killing && self.halt.has_begun() {
            self.row.start_anew(now_ns());
            return self.save().await;
        }
        if !self.row.killing && !self.await_means().await? {
            return Ok(());
        }
        let span = self.start_span();
        if !self.has_volumes() {
            return self
                .not_started(&span, drivers::StartFailure::recoverable("a volume is not mounted").into())
                .await;
        }
        let Some(driver) = self.driver() else {
            let gone = drivers::StartFailure::fatal("the task's driver is gone");
            return self.not_started(&span, gone.into()).await;
        };
        self.hold_cores();
        let driver_span = info_span!(parent: &span, "driver.start", driver = driver.name());
        let mut config = self.config(driver.as_ref());
        config.short_names = short_names::last(&self.dirs);
        if let Some(device) = &config.devices.absent {
            let why = format!("the node no longer has the task's device {device}");
            log!(warn, self, error = why, "task not started");
            return self.not_started(&span, drivers::StartFailure::recoverable(why).into()).await;
        }
        if config.mounts.len() < self.task().volume_mounts.len() {
            let withdrawn = drivers::StartFailure::recoverable("a volume has become unavailable");
            return self.not_started(&span, withdrawn.into()).await;
        }
        self.started_on = Some(config.cores.clone());
        self.host_task = self.claim_host_task(None);
        let started = driver.start(config).instrument(driver_span.clone()).await;
        if started.is_err() {
            runtime::trace::fail(&driver_span, &"the task was not started");
        }
        drop(driver_span);
        match started {
            Ok(handle) => {
                span.in_scope(|| log!(info, self, pid = handle.pid(), "task started"));
                self.context
                    .tallies
                    .count(self.alloc.borrow().id, &self.role.name, |tally| tally.starts += 1);
                self.row.address = handle.address();
                self.handle = Some(handle);
                self.row.started(now_ns());
                self.save().instrument(span).await
            }
            Err(mut failure) => {
                failure.message = self.redaction().text(&failure.message);
                span.in_scope(|| log!(warn, self, error = %failure, "task not started"));
                self.not_started(&span, failure.into()).await
            }
        }
    }

    fn start_span(&self) -> tracing::Span {
        let span = info_span!("client.task.start", task = self.role.name, generation = self.row.generation);
        runtime::trace::set_parent(&span, &self.trace);
        span
    }

    async fn not_started(
        &mut self,
        span: &tracing::Span,
        failure: HookFailure,
    ) -> Result<(), RunnerCancelled> {
        runtime::trace::fail(span, &failure.event.display_message);
        self.hold = None;
        disk_watch::suspect(&self.context.node, &self.context.disk);
        let lacks_disk = self.disk_trouble().is_some() || self.awaited_host_volume().is_some();
        if (lacks_disk || self.halt.has_begun()) && !self.row.killing {
            // A disk is full or away, or the machine shuts down, so this start does not count. The next one waits for the disk
            // or for the boot.
            self.row.phase = Phase::Waiting { until_ns: now_ns() };
            return self.save().await;
        }
        if failure.ends {
            self.row.fail(*failure.event, now_ns());
            return self.save().await;
        }
        let task = self.task();
        let policy = self.policy(&task);
        self.row.not_started(*failure.event, failure.recoverable, &policy, now_ns());
        self.save().await
    }
}
