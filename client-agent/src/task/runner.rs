//! Does what `lifecycle.rs` says comes next for one task: prepares, starts, waits, kills, restarts.
//!
//! Decides nothing. Every step that matters is in the store, flushed, before it is carried out or told.

/// Logs a line that names the task's job, allocation and name. Log lines do not show the fields of spans.
macro_rules! log {
    ($level:ident, $runner:ident, $($rest:tt)+) => {{
        let alloc = $runner.alloc.borrow().clone();
        tracing::$level!(job = alloc.job_id, alloc = %alloc.id, task = $runner.place.name, $($rest)+)
    }};
}

mod change;
mod delay;
mod start;

use std::sync::Arc;
use std::time::Duration;

use model::injected_faults::{self, Bug};
use model::{Allocation, Task, TaskEvent, TaskState};
use nix::sys::signal::Signal;
use tokio::sync::{mpsc, watch};
use tokio_util::task::AbortOnDropHandle;

use super::config::{TaskSite, cores, own_cores, task_config, task_of};
use super::lifecycle::{KillReason, Phase, Policy, TaskRow};
use super::means::TaskMeans;
use super::{event, follow, identities, restart};
use crate::alloc::dir::TaskDirs;
use crate::alloc::order::TaskPlace;
use crate::clock::now_ns;
use crate::cores::Hold;
use crate::driver::{Driver, ExitResult, Recovered, TaskConfig, TaskHandle};
use crate::network::AllocNetwork;
use crate::templates::{Templates, Written};

/// Given to a task between its kill signal and SIGKILL unless the job says otherwise.
const KILL_TIMEOUT_DEFAULT_NS: i64 = 5_000_000_000;
/// Pause before the store is tried again when it refuses a write.
const STORE_PAUSE: Duration = Duration::from_secs(1);

/// What the allocation tells one of its tasks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Control {
    /// Your time has come.
    Start,
    /// End.
    Kill(KillReason),
    /// Take this signal.
    Signal(Signal),
    /// Start anew.
    Restart {
        /// Who asked.
        why: String,
        /// It counts as a failure.
        failure: bool,
        /// Wait for one's turn among the group's tasks, as at the first start; also when one has ended.
        anew: bool,
    },
    /// Write down what the allocation has found out about the task.
    Note(TaskEvent),
}

/// What a task tells its allocation.
#[derive(Debug, Clone)]
pub(crate) struct Report {
    pub(crate) task: String,
    pub(crate) state: TaskState,
}

/// One task on its way through life. Dropped without harm: a process that it started goes on.
pub(crate) struct TaskRunner {
    pub(crate) means: Arc<TaskMeans>,
    /// The allocation as the servers last sent it.
    pub(crate) alloc: watch::Receiver<Arc<Allocation>>,
    /// The allocation's network.
    pub(crate) network: watch::Receiver<Option<AllocNetwork>>,
    pub(crate) place: TaskPlace,
    pub(crate) row: TaskRow,
    pub(crate) control: mpsc::Receiver<Control>,
    pub(crate) reports: mpsc::Sender<Report>,
    pub(crate) dirs: TaskDirs,
    pub(crate) handle: Option<Arc<dyn TaskHandle>>,
    /// The cores that it has to itself, from before its start to its end.
    pub(crate) hold: Option<Hold>,
    /// The cores that this agent has started it on.
    pub(crate) started_on: Option<Vec<u16>>,
    /// Answers at its socket for the agent's API.
    pub(crate) api: Option<AbortOnDropHandle<()>>,
    /// Its templates as its last start has rendered them.
    pub(crate) templates: Option<Templates>,
    /// What their files were when they were written.
    pub(crate) written: Written,
    /// W3C traceparent of the allocation's span.
    pub(crate) trace: String,
}

/// The allocation does not listen any more: the agent ends, the task does not.
struct Abandoned;

impl TaskRunner {
    /// Runs the task until it is dead or the agent ends.
    pub(crate) async fn run(mut self) {
        // Whoever abandons a task has nothing left to be told.
        let _: Result<(), Abandoned> = self.live().await;
    }

    async fn live(&mut self) -> Result<(), Abandoned> {
        // Templates, services and a new start of a task that is found again need to know where it lives.
        self.network.wait_for(Option::is_some).await.map_err(|_| Abandoned)?;
        self.restore().await?;
        loop {
            match self.row.phase {
                Phase::Dead => self.dead().await?,
                Phase::Pending => self.pending().await?,
                Phase::Intended => self.launch().await?,
                Phase::Running => self.running().await?,
                Phase::Waiting { until_ns } => self.waiting(until_ns).await?,
            }
        }
    }

    fn task(&self) -> Task {
        task_of(&self.alloc.borrow(), &self.place.name)
    }

    fn driver(&self) -> Option<Arc<dyn Driver>> {
        self.means.drivers.get(&self.task().driver)
    }

    fn kill_timeout_ns(&self) -> i64 {
        let asked = self.task().kill_timeout_ns;
        let wanted = if asked > 0 { asked } else { KILL_TIMEOUT_DEFAULT_NS };
        wanted.min(self.means.max_kill_timeout_ns.max(0))
    }

    /// Writes the row down, flushes it and tells the allocation.
    async fn keep(&self) -> Result<(), Abandoned> {
        let id = self.alloc.borrow().id;
        loop {
            let kept = match self.means.store.put_task(id, &self.place.name, &self.row) {
                Ok(()) => self.means.store.flush().await,
                Err(error) => Err(error),
            };
            let Err(error) = kept else { break };
            log!(error, self, %error, "cannot keep the task's state");
            tokio::select! {
                () = tokio::time::sleep(STORE_PAUSE) => {}
                () = self.means.cancel.cancelled() => return Err(Abandoned),
            }
        }
        let report = Report { task: self.place.name.clone(), state: self.row.state.clone() };
        self.reports.send(report).await.map_err(|_| Abandoned)
    }

    fn site(&self, generation: u64) -> TaskSite {
        TaskSite {
            alloc: self.alloc.borrow().clone(),
            task: self.task(),
            dirs: self.dirs.clone(),
            network: self.network.borrow().clone().unwrap_or_default(),
            generation,
            started_at_ns: self.row.generation_started_ns,
        }
    }

    fn config(&self, driver: &dyn Driver) -> TaskConfig {
        task_config(&self.means.host, &self.site(self.row.generation), driver.abilities())
    }

    /// Finds out what became of the task while no agent ran.
    async fn restore(&mut self) -> Result<(), Abandoned> {
        let Some(driver) = self.driver() else {
            return Ok(());
        };
        if injected_faults::is_active(Bug::DoubleStart) && self.row.phase == Phase::Running {
            // What the last agent's supervisor has left is not looked at.
            let _ = std::fs::remove_dir_all(&self.dirs.control);
            let _ = std::fs::create_dir(&self.dirs.control);
            self.row.rebooted(now_ns());
            return self.keep().await;
        }
        match self.row.phase {
            // It has ended and the store knows how, but its supervisor may still wait for word of that.
            Phase::Dead | Phase::Waiting { .. } => {
                if let Recovered::Attached { handle, generation, .. } =
                    driver.recover(self.config(driver.as_ref())).await
                    && generation == self.row.generation
                {
                    handle.acknowledge().await;
                }
                return Ok(());
            }
            // Also for a task that the store has never seen started: the store may be younger than the task.
            Phase::Pending | Phase::Intended | Phase::Running => {}
        }
        match driver.recover(self.config(driver.as_ref())).await {
            Recovered::Attached { handle, generation, started_at_ns } => {
                log!(info, self, generation, pid = handle.pid(), "task found again");
                self.handle = Some(handle);
                self.row.generation = generation;
                if self.row.phase != Phase::Running {
                    self.row.started(started_at_ns);
                    self.keep().await?;
                }
            }
            Recovered::NotStarted if self.row.phase == Phase::Running => {
                // It was seen running and left nothing: its directory is gone or its driver forgets.
                let gone =
                    ExitResult { exit_code: 1, message: "the task was lost".into(), ..ExitResult::default() };
                self.ended(&gone).await?;
            }
            Recovered::NotStarted => {}
            Recovered::Rebooted => {
                self.row.rebooted(now_ns());
                self.keep().await?;
            }
        }
        Ok(())
    }

    async fn pending(&mut self) -> Result<(), Abandoned> {
        match self.control.recv().await.ok_or(Abandoned)? {
            Control::Start => self.set_up().await,
            Control::Kill(reason) => self.killed_early(&reason).await,
            Control::Note(event) => self.note(event).await,
            Control::Signal(_) | Control::Restart { .. } => Ok(()),
        }
    }

    /// Nothing more happens to it by itself.
    async fn dead(&mut self) -> Result<(), Abandoned> {
        self.api = None;
        match self.control.recv().await.ok_or(Abandoned)? {
            Control::Note(event) => self.note(event).await,
            Control::Restart { why, anew: true, .. } => {
                self.row.revive(event::restart_signaled(now_ns(), &why), now_ns());
                self.keep().await
            }
            Control::Start | Control::Kill(_) | Control::Signal(_) | Control::Restart { .. } => Ok(()),
        }
    }

    async fn note(&mut self, event: TaskEvent) -> Result<(), Abandoned> {
        self.row.state.push(event);
        self.keep().await
    }

    async fn killed_early(&mut self, reason: &KillReason) -> Result<(), Abandoned> {
        self.row.kill(reason, self.kill_timeout_ns(), now_ns());
        self.keep().await
    }

    fn cores(&self) -> Vec<u16> {
        cores(&self.means.host, &self.alloc.borrow(), &self.place.name)
    }

    fn hold_cores(&mut self) {
        let own = own_cores(&self.alloc.borrow(), &self.place.name);
        if self.hold.is_none() && !own.is_empty() {
            self.hold = Some(self.means.host.cores.hold(self.alloc.borrow().id, &self.place.name, &own));
        }
    }

    fn policy<'a>(&self, task: &'a Task) -> Policy<'a> {
        let on_success = restart::restarts_on_success(&self.alloc.borrow().job.kind, self.place.ephemeral());
        Policy { restart: &task.restart_policy, on_success, jitter: self.means.jitter() }
    }

    async fn running(&mut self) -> Result<(), Abandoned> {
        let Some(handle) = self.handle.clone() else {
            return self
                .ended(&ExitResult {
                    exit_code: 1,
                    message: "the task was lost".into(),
                    ..Default::default()
                })
                .await;
        };
        if self.row.killing {
            self.stop(handle.as_ref()).await;
        }
        self.hold_cores();
        let mut held = self.means.host.cores.changes();
        // Also after an agent's restart: nobody has kept it off other tasks' cores meanwhile.
        held.mark_changed();
        let mut kept_on = self.started_on.take();
        let site = self.site(self.row.generation);
        self.serve_api();
        let mut renewals = identities::follow(&self.means, &site);
        let rendered = self.templates.take();
        let mut following = self
            .driver()
            .and_then(|driver| follow::follow(&self.means, &site, driver, rendered, &self.written));
        loop {
            tokio::select! {
                exit = handle.wait() => {
                    self.hold = None;
                    self.ended(&exit).await?;
                    handle.acknowledge().await;
                    tracing::trace!(task = self.place.name, "its driver may forget it");
                    self.handle = None;
                    return Ok(());
                }
                Ok(()) = held.changed(), if self.hold.is_none() => {
                    let cores = self.cores();
                    if kept_on.as_ref() == Some(&cores) {
                        continue;
                    }
                    kept_on = Some(cores.clone());
                    if let Err(error) = handle.bind(cores).await {
                        log!(warn, self, %error, "cannot keep the task off other tasks' cores");
                    }
                }
                change = follow::next(&mut following), if !self.row.killing => {
                    self.change(change, handle.as_ref()).await?;
                }
                renewed = renewals.next(), if !self.row.killing => {
                    self.renewed(&renewed, handle.as_ref()).await?;
                }
                control = self.control.recv() => match control.ok_or(Abandoned)? {
                    Control::Start => {}
                    Control::Kill(_) if self.row.killing => {}
                    Control::Kill(reason) => {
                        self.row.kill(&reason, self.kill_timeout_ns(), now_ns());
                        self.shutdown_delay(&reason, handle.as_ref()).await?;
                        self.stop(handle.as_ref()).await;
                    }
                    Control::Signal(signal) => {
                        self.signal(event::signaling(now_ns()), Some(signal), handle.as_ref()).await?;
                    }
                    Control::Note(event) => self.note(event).await?,
                    Control::Restart { why, failure, anew } => {
                        self.row.restart_asked = !failure;
                        self.row.restart_anew = anew;
                        self.end_for_restart(&why, handle.as_ref()).await?;
                    }
                }
            }
        }
    }

    async fn stop(&self, handle: &dyn TaskHandle) {
        let signal = parse_signal(&self.task().kill_signal).map(|signal| signal as i32);
        let timeout_ms = u64::try_from(self.kill_timeout_ns() / 1_000_000).unwrap_or(0);
        if let Err(error) = handle.stop(signal, timeout_ms).await {
            log!(error, self, %error, "cannot stop the task");
        }
        tracing::trace!(task = self.place.name, "asked to end");
    }

    async fn ended(&mut self, exit: &ExitResult) -> Result<(), Abandoned> {
        let task = self.task();
        let policy = self.policy(&task);
        if exit.oom_killed {
            self.means
                .host
                .tallies
                .count(self.alloc.borrow().id, &self.place.name, |tally| tally.oom_kills += 1);
        }
        self.row.exited(exit, &policy, now_ns());
        log!(info, self, exit_code = exit.exit_code, signal = exit.signal, "task ended");
        self.keep().await
    }

    async fn waiting(&mut self, until_ns: i64) -> Result<(), Abandoned> {
        let pause = Duration::from_nanos(until_ns.saturating_sub(now_ns()).max(0).unsigned_abs());
        tokio::select! {
            () = tokio::time::sleep(pause) => self.set_up().await,
            control = self.control.recv() => match control.ok_or(Abandoned)? {
                Control::Kill(reason) => self.killed_early(&reason).await,
                Control::Note(event) => self.note(event).await,
                Control::Restart { .. } => self.set_up().await,
                Control::Start | Control::Signal(_) => Ok(()),
            },
        }
    }
}

/// Reads a signal's name, with or without `SIG`.
pub(crate) fn parse_signal(name: &str) -> Option<Signal> {
    let upper = name.trim().to_ascii_uppercase();
    let full = if upper.starts_with("SIG") { upper } else { format!("SIG{upper}") };
    full.parse().ok()
}
