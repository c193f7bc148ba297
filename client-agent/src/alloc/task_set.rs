//! The tasks of one allocation: their last reported states and the channels that control their runners.

use std::collections::{BTreeMap, BTreeSet};

use drivers::TaskAddress;
use model::{TaskEvent, TaskRunState, TaskState};
use nix::sys::signal::Signal;
use tokio::sync::mpsc;

use super::task_order::Order;
use crate::task::lifecycle::{Departure, Rolling, Standing};
use crate::task::role::{Hook, TaskRole};
use crate::task::runner::{Control, Report};

const NOT_RUNNING: &str = "Task not running";

pub(super) struct TaskSet {
    roles: Vec<TaskRole>,
    states: BTreeMap<String, TaskState>,
    addresses: BTreeMap<String, TaskAddress>,
    standings: BTreeMap<String, Standing>,
    departures: BTreeMap<String, Departure>,
    /// The tasks whose state is still the stored one, which their drivers have not confirmed.
    unrecovered: BTreeSet<String>,
    rolling: BTreeMap<String, Rolling>,
    /// The processes that a restart or a halt of the whole group has yet to end, by task and generation.
    old_processes: BTreeMap<String, u64>,
    controls: BTreeMap<String, mpsc::Sender<Control>>,
    /// The last start or kill order delivered to each task.
    orders: BTreeMap<String, Order>,
    reports: mpsc::Receiver<Report>,
}

impl TaskSet {
    pub(super) fn new(reports: mpsc::Receiver<Report>) -> Self {
        TaskSet {
            roles: Vec::new(),
            states: BTreeMap::new(),
            addresses: BTreeMap::new(),
            standings: BTreeMap::new(),
            departures: BTreeMap::new(),
            unrecovered: BTreeSet::new(),
            rolling: BTreeMap::new(),
            old_processes: BTreeMap::new(),
            controls: BTreeMap::new(),
            orders: BTreeMap::new(),
            reports,
        }
    }

    pub(super) fn add(&mut self, role: TaskRole, first: Report, control: mpsc::Sender<Control>) {
        self.take(first);
        self.unrecovered.insert(role.name.clone());
        self.controls.insert(role.name.clone(), control);
        self.roles.push(role);
    }

    pub(super) fn roles(&self) -> &[TaskRole] {
        &self.roles
    }

    pub(super) fn states(&self) -> &BTreeMap<String, TaskState> {
        &self.states
    }

    /// The addresses that drivers have given to tasks.
    pub(super) fn addresses(&self) -> &BTreeMap<String, TaskAddress> {
        &self.addresses
    }

    pub(super) fn rolling(&self) -> &BTreeMap<String, Rolling> {
        &self.rolling
    }

    pub(super) fn departures(&self) -> impl Iterator<Item = (&String, &Departure)> {
        self.departures.iter()
    }

    pub(super) fn are_recovered(&self) -> bool {
        self.unrecovered.is_empty()
    }

    pub(super) fn all_dead(&self) -> bool {
        self.states.values().all(|state| state.state == TaskRunState::Dead)
    }

    pub(super) fn any_started(&self) -> bool {
        self.rolling.values().any(|task| task.generation > 0)
    }

    pub(super) fn standing(&self, task: &str) -> Standing {
        self.standings.get(task).copied().unwrap_or(Standing::Staying)
    }

    /// True for a running task that is not about to end.
    pub(super) fn is_up(&self, task: &str) -> bool {
        self.is_running(task) && self.is_up_or_starting(task) && self.standing(task) == Standing::Staying
    }

    /// Also true throughout a restart.
    pub(super) fn is_up_or_starting(&self, task: &str) -> bool {
        let dead = self.states.get(task).is_some_and(|state| state.state == TaskRunState::Dead);
        match self.orders.get(task) {
            _ if dead || self.standing(task) == Standing::Paused => false,
            Some(order) => *order == Order::Start,
            None => self.is_running(task),
        }
    }

    /// Waits for reports and applies all that are queued. Returns false if the task runners have exited because the
    /// agent is shutting down. Cancel-safe.
    pub(super) async fn receive_reports(&mut self) -> bool {
        if self.controls.is_empty() {
            return std::future::pending().await;
        }
        let Some(first) = self.reports.recv().await else { return false };
        self.take(first);
        while let Ok(report) = self.reports.try_recv() {
            self.take(report);
        }
        true
    }

    fn take(&mut self, report: Report) {
        self.unrecovered.remove(&report.task);
        let Rolling { generation, runs, .. } = report.rolling;
        if report.departure.is_some_and(|departure| departure.with_group) {
            self.old_processes.insert(report.task.clone(), generation);
        } else if !runs || self.old_processes.get(&report.task) != Some(&generation) {
            self.old_processes.remove(&report.task);
        }
        self.departures.remove(&report.task);
        self.departures.extend(report.departure.map(|departure| (report.task.clone(), departure)));
        self.addresses.remove(&report.task);
        self.addresses.extend(report.address.map(|address| (report.task.clone(), address)));
        self.standings.insert(report.task.clone(), report.standing);
        self.rolling.insert(report.task.clone(), report.rolling);
        self.states.insert(report.task, report.state);
    }

    /// Closes the control channels, which makes the task runners exit.
    pub(super) fn release_runners(&mut self) {
        self.controls.clear();
        // No report comes any more.
        self.unrecovered.clear();
    }

    /// Sends a start or kill order unless the task already has it. A kill is never followed by a start.
    pub(super) fn order(&mut self, task: &str, order: Order) {
        let control = match (&order, self.orders.get(task)) {
            (Order::Start, Some(_)) | (Order::Kill(_), Some(Order::Kill(_))) => return,
            (Order::Start, None) => Control::Start,
            (Order::Kill(reason), _) => Control::Kill(reason.clone()),
        };
        if self.controls.get(task).is_some_and(|sender| sender.try_send(control).is_ok()) {
            self.orders.insert(task.to_owned(), order);
        }
    }

    /// Sends a message to every task, skipping those whose queue is full or closed.
    pub(super) fn broadcast(&self, control: &Control) {
        for sender in self.controls.values() {
            let _ = sender.try_send(control.clone());
        }
    }

    /// Adds an event to a task. If the task's queue is full, it drops the event and returns false.
    pub(super) fn add_event(&self, task: &str, event: TaskEvent) -> bool {
        self.controls.get(task).is_some_and(|sender| sender.try_send(Control::Note(event)).is_ok())
    }

    /// Has a departing process get its kill signal. Returns false if the task's queue is full.
    pub(super) fn end_process(&self, task: &str, generation: u64) -> bool {
        self.controls
            .get(task)
            .is_some_and(|sender| sender.try_send(Control::EndProcess { generation }).is_ok())
    }

    /// Sends a signal to one task, or to all of them.
    pub(super) fn signal(&self, task: Option<&str>, signal: Signal) -> Result<(), String> {
        let control = Control::Signal(signal);
        if let Some(task) = task {
            let known = self.states.contains_key(task);
            return if known {
                self.send_to_running(task, &control)
            } else {
                Err("Task not found".to_owned())
            };
        }
        let send = |task: &String| {
            let sent = self.send_to_running(task, &control);
            sent.err().map(|error| format!("Failed to signal task: {task}, err: {error}"))
        };
        let errors: Vec<String> = self.states.keys().filter_map(send).collect();
        match errors.len() {
            0 => Ok(()),
            1 => Err(format!("1 error occurred:\n\t* {}\n\n", errors.concat())),
            count => Err(format!("{count} errors occurred:\n\t* {}\n\n", errors.join("\n\t* "))),
        }
    }

    /// Restarts one running task, whatever the others do.
    pub(super) fn restart(&self, task: &str, why: String, failure: bool) -> Result<(), String> {
        if !self.states.contains_key(task) {
            return Err(format!("Could not find task runner for task: {task}"));
        }
        self.send_to_running(task, &Control::Restart { why, failure, in_order: false, revives: false })
    }

    /// Restarts a task for a rolling template, unless it is ending already. The caller repeats this until it has ended.
    pub(super) fn restart_in_turn(&self, task: &str, generation: u64) {
        if self.standing(task) == Standing::Staying {
            let _ = self.send_to_running(task, &Control::RestartInTurn { generation });
        }
    }

    /// Restarts the running tasks, and with `revives` all others too, except `poststop` ones. They end as in a stop,
    /// and then start in lifecycle order. Fails if the group `ends`.
    pub(super) fn restart_group(
        &mut self,
        why: &str,
        failure: bool,
        revives: bool,
        ends: bool,
    ) -> Result<(), String> {
        if self.all_dead() || ends {
            return Err(NOT_RUNNING.to_owned());
        }
        // A sidecar that waits for its next attempt has to start before the others too.
        let comes_first = |role: &TaskRole| {
            let waits = |state: &TaskState| state.state == TaskRunState::Pending && state.started_at_ns != 0;
            role.hook == Hook::Prestart && role.sidecar && self.states.get(&role.name).is_some_and(waits)
        };
        let chosen = |role: &&TaskRole| {
            role.hook != Hook::Poststop && (revives || self.is_running(&role.name) || comes_first(role))
        };
        let tasks: Vec<String> = self.roles.iter().filter(chosen).map(|role| role.name.clone()).collect();
        if let [only] = tasks.as_slice()
            && self.is_running(only)
        {
            return self.restart(only, why.to_owned(), failure);
        }
        for task in tasks {
            let revives = self.states.get(&task).is_some_and(|state| state.state == TaskRunState::Dead);
            let control = Control::Restart { why: why.to_owned(), failure, in_order: true, revives };
            let Some(sender) = self.controls.get(&task) else { continue };
            sender.try_send(control).map_err(|_| format!("task {task:?} is not responding"))?;
            self.orders.remove(&task);
            let runs = self.rolling.get(&task).filter(|rolling| rolling.runs);
            self.old_processes.extend(runs.map(|rolling| (task, rolling.generation)));
        }
        Ok(())
    }

    /// Has all running processes end in lifecycle order, also those whose runners have not reported a departure yet.
    pub(super) fn end_in_order(&mut self) {
        let running = self.rolling.iter().filter(|(_, rolling)| rolling.runs);
        self.old_processes.extend(running.map(|(task, rolling)| (task.clone(), rolling.generation)));
    }

    /// True while a restart of the whole group has processes left to end. Nothing starts meanwhile.
    pub(super) fn has_old_processes(&self) -> bool {
        !self.old_processes.is_empty()
    }

    /// True if the task's kill signal has to wait, because a restart of the whole group has yet to end a lower tier.
    pub(super) fn is_still_needed(&self, task: &str) -> bool {
        let old = self.roles.iter().filter(|role| self.old_processes.contains_key(&role.name));
        let own = old.clone().find(|role| role.name == task);
        own.is_some_and(|own| old.clone().any(|other| other.tier() < own.tier()))
    }

    fn is_running(&self, task: &str) -> bool {
        self.states.get(task).is_some_and(|state| state.state == TaskRunState::Running)
    }

    fn send_to_running(&self, task: &str, control: &Control) -> Result<(), String> {
        let sender = self.controls.get(task).filter(|_| self.is_running(task)).ok_or(NOT_RUNNING)?;
        sender.try_send(control.clone()).map_err(|_| format!("task {task:?} is not responding"))
    }
}
