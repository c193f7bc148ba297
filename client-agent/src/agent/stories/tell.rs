//! Carries out the steps of a story. Each run of the agent has a runtime of its own, and ends when that is dropped.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use drivers::Drivers;
use model::{Job, Node};
use tokio::sync::{oneshot, watch};
use tokio_util::task::TaskTracker;

use super::history::{BEGIN_NS, Fact, History, MS};
use super::invent::{Step, Story};
use super::machine::Machine;
use super::servers::{self, Servers};
use crate::agent::start::alloc_context;
use crate::alloc::allocations;
use crate::alloc::command::AllocCommand;
use crate::alloc::context::AllocContext;
use crate::clock::{now_ns, simulated};
use crate::node::disk_watch::{self, Probe};
use crate::node::live::LiveNode;
use crate::options::Options;

/// Longer than the slowest group takes to stop and to start again.
const SETTLING_MS: i64 = 120_000;

enum Next {
    Step(Step),
    Pause { ms: i64 },
    PauseUntil(i64),
    Note(Fact),
}

struct Teller {
    job: Arc<Job>,
    options: Options,
    machine: Machine,
    servers: watch::Sender<Servers>,
    left: VecDeque<Next>,
}

pub(super) fn tell(story: &Story, seed: u64) -> History {
    let home = tempfile::tempdir_in("/dev/shm").unwrap();
    let options =
        Options { state_dir: home.path().into(), alloc_dir: home.path().into(), ..Options::default() };
    let steps = story.steps.iter().flat_map(|(step, ms)| [Next::Step(*step), Next::Pause { ms: *ms }]);
    let settle = || Next::Pause { ms: SETTLING_MS };
    let ending =
        [settle(), Next::Note(Fact::Settled), Next::Step(Step::Stop), settle(), Next::Note(Fact::Over)];
    let mut teller = Teller {
        job: super::job::of(&story.group),
        options,
        machine: Machine::new(story.group.tasks.clone()),
        servers: watch::Sender::default(),
        left: [Next::Step(Step::StartAgent)].into_iter().chain(steps).chain(ending).collect(),
    };
    let mut time_ns = BEGIN_NS;
    while !teller.left.is_empty() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build();
        time_ns = runtime.unwrap().block_on(async {
            simulated::set(time_ns);
            teller.run(seed).await;
            now_ns()
        });
    }
    std::mem::take(&mut teller.machine.read().history)
}

impl Teller {
    /// Goes on until the story is over, or an agent has run and ended.
    async fn run(&mut self, seed: u64) {
        let mut agent: Option<Arc<AllocContext>> = None;
        while agent.is_none() || self.machine.read().agent_runs {
            match self.left.pop_front() {
                None => return,
                Some(Next::Note(fact)) => self.machine.read().note(fact),
                Some(Next::Pause { ms: 0 }) => {}
                Some(Next::Pause { ms }) => self.left.push_front(Next::PauseUntil(now_ns() + ms * MS)),
                Some(Next::PauseUntil(until_ns)) => tokio::select! {
                    () = tokio::time::sleep(Duration::from_nanos((until_ns - now_ns()).max(0) as u64)) => {
                        let trouble = agent.as_ref().map(|agent| agent.tasks.node.now().faults.cannot_write().unwrap_or_default().to_owned());
                        trouble.into_iter().for_each(|why| self.machine.read().note(Fact::Trouble(why)));
                    }
                    () = self.machine.until(|state| !state.agent_runs), if agent.is_some() => {
                        self.left.push_front(Next::PauseUntil(until_ns));
                    }
                },
                Some(Next::Step(Step::StartAgent)) if agent.is_some() => {
                    self.machine.change(super::machine::State::kill_agent);
                    self.left.push_front(Next::Step(Step::StartAgent));
                }
                Some(Next::Step(Step::StartAgent)) => agent = Some(self.start_agent(seed).await),
                Some(Next::Step(step)) => self.take(step, agent.as_deref()),
            }
        }
    }

    async fn start_agent(&self, seed: u64) -> Arc<AllocContext> {
        self.machine.change(|state| (state.agent_runs, state.steps_left) = (true, None));
        self.machine.read().note(Fact::AgentStarted);
        let (store, restored) = self.machine.open_store();
        let node = Arc::new(LiveNode::new(Node::default(), "global".into(), Default::default()));
        let machine = self.machine.clone();
        let disk: Probe = Arc::new(move || machine.read().is_full.then(|| "The disk is full".to_owned()));
        disk_watch::look(&node, &store, &disk).await;
        tokio::spawn(disk_watch::watch(Arc::clone(&node), store.clone(), Arc::clone(&disk)));
        let (drivers, contact) = (Drivers::only(Arc::new(self.machine.clone())), watch::channel(None).1);
        let mut context = alloc_context(&self.options, node, drivers, store, contact).await.unwrap();
        let tasks = Arc::get_mut(&mut context.tasks).unwrap();
        (tasks.mint, tasks.disk) = (runtime::Mint::seeded(seed), disk);
        let context = Arc::new(context);
        let agent = allocations::begin(&context, &TaskTracker::new(), restored);
        tokio::spawn(servers::serve(self.servers.clone(), self.machine.clone(), Arc::clone(&context), agent));
        context
    }

    fn take(&self, step: Step, agent: Option<&AllocContext>) {
        let (newest, (reply, _)) = (self.servers.borrow().placed, oneshot::channel());
        self.machine.read().note(Fact::Step(step, newest));
        let (why, listing) = (String::new(), agent.and_then(|agent| agent.registry.get(servers::id(newest))));
        let ask = |command| drop(listing.map(|listing| listing.commands.try_send(command)));
        match step {
            Step::Update => self.servers.send_modify(|servers| servers.update(&self.job)),
            Step::Stop => self.servers.send_modify(Servers::stop),
            Step::Purge => self.servers.send_modify(Servers::purge),
            Step::ChangeVariable => self.servers.send_modify(|servers| servers.variable += 1),
            Step::VariableGone(gone) => self.servers.send_modify(|servers| servers.variable_is_gone = gone),
            Step::ServersAway(away) => self.servers.send_modify(|servers| servers.are_away = away),
            Step::Restart(task) => {
                ask(AllocCommand::Restart { task: task.map(str::to_owned), why, failure: false, reply });
            }
            Step::RestartAll => ask(AllocCommand::RestartAll { why, reply }),
            Step::Crash(task) => {
                self.machine.change(|state| state.end_processes(|name| name == task, Some(1)))
            }
            Step::CheckFails(fails) => self.machine.read().check_fails = fails,
            Step::DiskFull(full) => self.machine.read().is_full = full,
            Step::KillAgent(0) => self.machine.change(super::machine::State::kill_agent),
            Step::KillAgent(steps) => self.machine.read().steps_left = Some(steps),
            Step::CutPower(lost_writes) => self.machine.change(|state| state.cut_power(lost_writes)),
            Step::StartAgent => unreachable!("`run` starts the agent"),
        }
    }
}
