//! The modelled machine, which outlasts its agents: processes, and the disk of the store.

mod disk;
mod driver;

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;

use super::history::{Fact, History};
use super::invent::Task;
use crate::clock::now_ns;
use crate::node::store::medium::Rows;

pub(super) use driver::DRIVER;

#[derive(Clone)]
pub(super) struct Machine(Arc<(Mutex<State>, watch::Sender<()>)>);

#[derive(Default)]
pub(super) struct State {
    pub(super) history: History,
    pub(super) is_full: bool,
    pub(super) check_fails: bool,
    pub(super) agent_runs: bool,
    /// The writes and calls of the driver that are left until the agent is killed.
    pub(super) steps_left: Option<u64>,
    tasks: Vec<Task>,
    boots: u64,
    /// The store's rows after each write since the last sync.
    written: Vec<Rows>,
    life: Option<String>,
}

impl Machine {
    pub(super) fn new(tasks: Vec<Task>) -> Self {
        let state = State { tasks, written: vec![Rows::new()], ..State::default() };
        Machine(Arc::new((Mutex::new(state), watch::Sender::new(()))))
    }

    pub(super) fn read(&self) -> MutexGuard<'_, State> {
        self.0.0.lock()
    }

    /// Changes the state, and wakes all that wait for it.
    pub(super) fn change<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let result = change(&mut self.read());
        self.0.1.send_replace(());
        result
    }

    pub(super) async fn until(&self, holds: impl Fn(&State) -> bool) {
        let mut changes = self.0.1.subscribe();
        while !holds(&self.read()) {
            changes.changed().await.unwrap();
        }
    }

    /// Does one step for the agent. A killed agent does none, and learns no result.
    async fn step<T>(&self, step: impl FnOnce(&mut State) -> T) -> T {
        tokio::task::yield_now().await;
        let done = self.change(|state| {
            let done = state.agent_runs.then(|| step(state));
            state.steps_left = state.steps_left.map(|left| left.saturating_sub(1));
            if state.steps_left == Some(0) {
                state.kill_agent();
            }
            done.filter(|_| state.agent_runs)
        });
        match done {
            Some(result) => result,
            None => std::future::pending().await,
        }
    }
}

impl State {
    pub(super) fn note(&mut self, fact: Fact) {
        self.history.facts.push((now_ns(), fact));
    }

    pub(super) fn kill_agent(&mut self) {
        self.steps_left = None;
        if std::mem::take(&mut self.agent_runs) {
            self.note(Fact::AgentEnded);
        }
    }

    pub(super) fn cut_power(&mut self, lost_writes: usize) {
        self.kill_agent();
        self.boots += 1;
        self.written.truncate(self.written.len().saturating_sub(lost_writes).max(1));
        self.written = self.written.split_off(self.written.len() - 1);
        self.end_processes(|_| true, None);
    }

    /// Ends the running processes of these tasks now.
    pub(super) fn end_processes(&mut self, chosen: impl Fn(&str) -> bool, exit_code: Option<i64>) {
        let now = now_ns();
        for own in
            self.history.processes.iter_mut().filter(|process| process.runs_at(now) && chosen(process.task))
        {
            (own.ends_ns, own.exit_code) = (now, exit_code);
        }
    }
}
