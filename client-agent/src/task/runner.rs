//! Carries out the transitions of `lifecycle.rs` for one task: prepare, start, wait, kill, restart.
//!
//! Every significant step is flushed to the store before it is performed or reported. If the disk refuses that, only a
//! start waits for it.

/// Logs a line with the job, allocation and task of a runner.
macro_rules! log {
    ($level:ident, $runner:ident, $($rest:tt)+) => {
        log_alloc!($level, $runner.alloc.borrow().clone(), task = $runner.role.name, $($rest)+)
    };
}

mod conditions;
mod csi_plugin;
mod handover;
mod host_volumes;
mod leave;
mod recover;
mod restart_and_signal;
mod running;
mod start;

use std::sync::Arc;
use std::time::Duration;

use drivers::network::AllocNetwork;
use drivers::{Driver, TaskConfig, TaskHandle};
use model::{Allocation, Task, TaskEvent, TaskState};
use nix::sys::signal::Signal;
use supervisor::ExitResult;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;
use tokio_util::task::task_tracker::TaskTrackerToken;
use workdir::TaskDirs;

use super::config::{TaskSite, cores, own_cores, task_config, task_of};
use super::context::TaskContext;
use super::halt::Halt;
use super::lifecycle::{Departure, KillReason, Policy, Rolling, Standing};
use super::oom;
use super::redaction::Redaction;
use super::{event, kept, restart};
use crate::clock::now_ns;
use crate::node::cores::CoreReservation;
use crate::node::store::task_row::{Phase, TaskRow};
use crate::node::task_addresses::HostTask;
use crate::task::role::TaskRole;
use crate::task::templates::Templates;
use crate::task::vault_token::Token;

/// The default time between the kill signal and SIGKILL.
const KILL_TIMEOUT_DEFAULT_NS: i64 = 5_000_000_000;

/// A message from the allocation runner to a task runner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Control {
    /// Start the task.
    Start,
    Kill(KillReason),
    /// The delays have passed, so the process of this generation gets its kill signal.
    EndProcess {
        generation: u64,
    },
    Signal(Signal),
    Restart {
        /// The reason shown in the task event.
        why: String,
        /// The restart counts as a task failure.
        failure: bool,
        /// Wait for the lifecycle order as on the first start. This also restarts a finished task.
        in_order: bool,
        /// The allocation's runner has seen the task dead. One that dies while this order is on its way stays dead,
        /// because its end may stop the other tasks.
        revives: bool,
    },
    /// Restart for a rolling template, if the process of this generation still runs.
    RestartInTurn {
        generation: u64,
    },
    /// Add this event to the task's state.
    Note(TaskEvent),
}

/// A task's new state, sent to the allocation runner.
#[derive(Debug, Clone)]
pub(crate) struct Report {
    pub(crate) task: String,
    pub(crate) state: TaskState,
    pub(crate) address: Option<drivers::TaskAddress>,
    pub(crate) standing: Standing,
    pub(crate) departure: Option<Departure>,
    pub(crate) rolling: Rolling,
}

impl Report {
    pub(crate) fn of(task: &str, row: &TaskRow) -> Self {
        Report {
            task: task.to_owned(),
            state: row.state.clone(),
            address: row.address.clone(),
            standing: row.standing(),
            departure: row.departure(),
            rolling: row.rolling(),
        }
    }
}

/// Runs one task. Dropping the runner leaves the task's process running.
pub(crate) struct TaskRunner {
    pub(crate) context: Arc<TaskContext>,
    /// The allocation as the servers last sent it.
    pub(crate) alloc: watch::Receiver<Arc<Allocation>>,
    /// The allocation's network.
    pub(crate) network: watch::Receiver<Option<AllocNetwork>>,
    pub(crate) role: TaskRole,
    pub(crate) row: TaskRow,
    /// The row is not of the store's present life, so the machine may have been down since.
    pub(crate) row_may_be_old: bool,
    /// A server has spoken about the allocation in the store's present life.
    pub(crate) confirmed: watch::Receiver<bool>,
    pub(crate) control: mpsc::Receiver<Control>,
    pub(crate) reports: mpsc::Sender<Report>,
    pub(crate) dirs: TaskDirs,
    pub(crate) handle: Option<Arc<dyn TaskHandle>>,
    pub(crate) halt: Halt,
    /// Has the halt wait while the task may have a process.
    pub(crate) counted: Option<TaskTrackerToken>,
    /// The task's reserved cores, held from before its start until its exit.
    pub(crate) hold: Option<CoreReservation>,
    /// The cores to which this agent last pinned the task.
    pub(crate) started_on: Option<Vec<u16>>,
    /// Serves the task's API socket.
    pub(crate) api: Option<AbortOnDropHandle<()>>,
    /// Serves the same on a TCP port, if the task asks for one.
    pub(crate) api_port: Option<AbortOnDropHandle<()>>,
    /// Held from before the start of a task in the machine's network until its exit, because it may ask DNS at once.
    pub(crate) host_task: Option<Arc<HostTask>>,
    /// The templates rendered for the last start.
    pub(crate) templates: Option<Templates>,
    /// Since when the kill signal of a CSI plugin waits for unmounts.
    pub(crate) unmounts_since: Option<Instant>,
    /// The `pre_stop` command for which the kill signal waits.
    pub(crate) handover: Option<handover::Handover>,
    /// Kept across restarts, until the task is dead.
    pub(crate) vault: Option<Arc<Token>>,
    /// For a CSI plugin; kept across restarts, until the task is dead.
    pub(crate) plugin: Option<csi_plugin::PluginTask>,
    /// W3C traceparent of the allocation's span.
    pub(crate) trace: String,
}

/// The allocation runner is gone or the agent is shutting down. The task keeps running.
struct RunnerCancelled;

impl TaskRunner {
    /// Runs the task until it is dead or the agent ends.
    pub(crate) async fn run(mut self) {
        // Cancellation needs no handling.
        let _: Result<(), RunnerCancelled> = self.live().await;
    }

    async fn live(&mut self) -> Result<(), RunnerCancelled> {
        // Wait for the network to be recovered: templates, services and restarts need it.
        self.network.wait_for(Option::is_some).await.map_err(|_| RunnerCancelled)?;
        self.host_task = self.row.may_have_process().then(|| self.claim_host_task(None)).flatten();
        self.recover().await?;
        loop {
            self.counted = self.row.may_have_process().then(|| self.halt.count_process());
            self.host_task.take_if(|_| self.row.phase != Phase::Running);
            match self.row.phase {
                Phase::Dead => self.dead().await?,
                Phase::Pending => self.pending().await?,
                Phase::Intended => self.launch().await?,
                Phase::Running => {
                    self.follow_oom_kills();
                    self.running().await?;
                }
                Phase::Waiting { until_ns } => self.waiting(until_ns).await?,
            }
        }
    }

    /// `alloc/oom_watch.rs` makes the events.
    fn follow_oom_kills(&self) {
        let (alloc, told) = (self.alloc.borrow().id, oom::told(&self.row.state));
        self.context.tallies.count(alloc, &self.role.name, |tally| tally.follow(self.handle.as_ref(), told));
    }

    fn task(&self) -> Task {
        task_of(&self.alloc.borrow(), &self.role.name)
    }

    fn driver(&self) -> Option<Arc<dyn Driver>> {
        self.context.drivers.get(&self.task().driver)
    }

    fn kill_timeout_ns(&self) -> i64 {
        let asked = self.task().kill_timeout_ns;
        let wanted = if asked > 0 { asked } else { KILL_TIMEOUT_DEFAULT_NS };
        wanted.min(self.context.max_kill_timeout_ns.max(0))
    }

    /// Writes and flushes the row, then reports the state to the allocation runner.
    async fn save(&self) -> Result<(), RunnerCancelled> {
        self.context.store.put_task(self.alloc.borrow().id, &self.role.name, &self.row);
        // The store keeps what it could not write, and the node reports the trouble.
        let _ = self.context.store.flush().await;
        self.report().await
    }

    async fn report(&self) -> Result<(), RunnerCancelled> {
        self.reports.send(Report::of(&self.role.name, &self.row)).await.map_err(|_| RunnerCancelled)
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
        task_config(&self.context.inputs, &self.site(self.row.generation), driver.abilities())
    }

    fn redaction(&self) -> Redaction {
        Redaction::of(&self.context.inputs, &self.site(0))
    }

    async fn pending(&mut self) -> Result<(), RunnerCancelled> {
        match self.control.recv().await {
            Some(Control::Start) => self.set_up().await,
            control => self.obey_without_process(control).await.map(drop),
        }
    }

    /// Handles control messages for a dead task.
    async fn dead(&mut self) -> Result<(), RunnerCancelled> {
        (self.api, self.api_port, self.vault, self.templates, self.plugin) = (None, None, None, None, None);
        kept::forget_start(&self.dirs);
        match self.control.recv().await.ok_or(RunnerCancelled)? {
            Control::Note(event) => self.note(event).await,
            Control::Restart { why, revives: true, .. } => {
                self.row.revive(event::restart_signaled(now_ns(), &why), now_ns());
                self.save().await
            }
            _ => Ok(()),
        }
    }

    async fn note(&mut self, event: TaskEvent) -> Result<(), RunnerCancelled> {
        self.row.state.push(event);
        self.save().await
    }

    fn cores(&self) -> Vec<u16> {
        cores(&self.context.inputs, &self.alloc.borrow(), &self.role.name)
    }

    fn hold_cores(&mut self) {
        let own = own_cores(&self.alloc.borrow(), &self.role.name);
        if self.hold.is_none() && !own.is_empty() {
            self.hold = Some(self.context.inputs.cores.hold(self.alloc.borrow().id, &self.role.name, &own));
        }
    }

    fn policy<'a>(&self, task: &'a Task) -> Policy<'a> {
        let on_success = restart::restarts_on_success(&self.alloc.borrow().job.kind, &self.role);
        Policy {
            restart: &task.restart_policy,
            on_success,
            is_proxy: self.role.proxy,
            jitter: self.context.jitter(),
        }
    }

    fn note_exit(&mut self, exit: &ExitResult) {
        let task = self.task();
        let policy = self.policy(&task);
        let mut exit = if self.has_outlived_oom_kill(exit) { exit.after_surviving() } else { exit.clone() };
        if exit.oom_killed {
            self.context.tallies.count(self.alloc.borrow().id, &self.role.name, |tally| tally.oom_kills += 1);
            // A task that has succeeded all the same has no message that says it.
            if exit.message.is_empty() && oom::told(&self.row.state) == 0 {
                self.row.state.push(oom::killed(now_ns(), 1));
            }
        }
        if !exit.message.is_empty() {
            exit.message = self.redaction().text(&exit.message);
        }
        self.row.exited(&exit, &policy, now_ns());
        log!(info, self, exit_code = exit.exit_code, signal = exit.signal, "task ended");
    }

    fn has_outlived_oom_kill(&self, exit: &ExitResult) -> bool {
        if !exit.oom_killed {
            return false;
        }
        let survival = self.context.tallies.of(self.alloc.borrow().id, &self.role.name).survival;
        (survival.is_some() || oom::told(&self.row.state) > 0)
            && !oom::may_have_struck_again(exit.exit_code, survival, oom::kills_of_machine())
    }

    async fn waiting(&mut self, until_ns: i64) -> Result<(), RunnerCancelled> {
        let pause = Duration::from_nanos(until_ns.saturating_sub(now_ns()).max(0).unsigned_abs());
        tokio::select! {
            () = tokio::time::sleep(pause) => {
                if !self.row.restart_anew {
                    return self.set_up().await;
                }
                self.row.start_anew(now_ns());
                self.save().await
            }
            control = self.control.recv() => match control {
                // Its place in the order has come before the end of the delay.
                Some(Control::Start) => {
                    self.row.restart_anew = false;
                    Ok(())
                }
                Some(Control::Restart { in_order: false, .. }) => self.set_up().await,
                control => self.obey_without_process(control).await.map(drop),
            },
        }
    }
}
