//! The cluster of a story: a state, a leader, machines, a clock that moves in seconds, and the checker.

use std::collections::BTreeSet;

use controllers::leader::Leader;
use model::id::Seed;
use model::{FeatureLevel, SchedulerConfiguration};
use state::{Applied, Command, Envelope, Event, Operation, Outcome, State};
use uuid::Uuid;

use crate::SECOND_NS;
use crate::accident::Accidents;
use crate::check::Checker;
use crate::leader::{Proposal, at, new_leader};
use crate::machine::Machine;
use crate::pacing::Outside;
use crate::random::Random;
use crate::recording::Log;
use crate::storage::Storage;

const START_NS: i64 = 1_000_020 * SECOND_NS;

pub(crate) struct World {
    pub(crate) state: State,
    pub(crate) now_ns: i64,
    pub(crate) leader: Leader,
    pub(crate) machines: Vec<Machine>,
    pub(crate) checker: Checker,
    pub(crate) disks: crate::own_volumes::Disks,
    pub(crate) files: crate::files::Files,
    pub(crate) storage: Storage,
    pub(crate) outside: Outside,
    pub(crate) accidents: Accidents,
    pub(crate) backup: Option<State>,
    /// The leader's commands that are applied only after whatever happens next.
    pub(crate) late: Vec<Proposal>,
    /// Decides which commands and reports are late. Without it, none is.
    pub(crate) delays: Option<Random>,
    /// The flaky releases that have had their one crash.
    pub(crate) flaked: BTreeSet<String>,
    /// Empty unless the story is recorded. New servers begin a new log.
    pub(crate) logs: Vec<Log>,
    ids: Random,
    verbose: bool,
}

impl World {
    pub(crate) fn new(verbose: bool, level: FeatureLevel) -> Self {
        World::begin(verbose, level, Vec::new())
    }

    pub(crate) fn recorded(level: FeatureLevel) -> Self {
        World::begin(false, level, vec![Log::new()])
    }

    fn begin(verbose: bool, level: FeatureLevel, logs: Vec<Log>) -> Self {
        let state = State::new();
        let mut world = World {
            leader: new_leader(&state, Seed(Uuid::nil()), START_NS),
            state,
            now_ns: START_NS,
            machines: Vec::new(),
            checker: Checker::default(),
            disks: Default::default(),
            files: Default::default(),
            storage: Storage::default(),
            outside: Outside::default(),
            accidents: Accidents::default(),
            backup: None,
            late: Vec::new(),
            delays: None,
            flaked: BTreeSet::new(),
            logs,
            ids: Random::new(0),
            verbose,
        };
        world.elect();
        world.apply(Command::RaiseFeatureLevel { tenure: 1, level });
        let mut config = Box::new(SchedulerConfiguration::initial());
        config.preemption.service = true;
        world.apply(Command::Operate {
            operation: Operation::SetSchedulerConfiguration { config, cas: None },
        });
        world
    }

    /// A new leader knows only the state. The late commands of the one before may still arrive.
    pub(crate) fn elect(&mut self) {
        self.apply(Command::BeginTenure { tenure: self.state.tenure() + 1 });
        let seed = self.seed();
        self.leader = new_leader(&self.state, seed, self.now_ns);
        self.storage.volumes = controllers::volumes::Volumes::new(&self.state);
    }

    pub(crate) fn seed(&mut self) -> Seed {
        Seed(Uuid::from_u64_pair(self.ids.next(), self.ids.next()))
    }

    pub(crate) fn is_late(&mut self) -> bool {
        self.delays.as_mut().is_some_and(|random| random.percent(15))
    }

    pub(crate) fn apply(&mut self, command: Command) -> Outcome {
        let mut envelope = Envelope { trace: String::new(), now_ns: self.now_ns, command };
        // Followers apply what the log holds, and the encoding leaves out default values.
        if matches!(envelope.command, Command::Operate { .. }) {
            envelope = Envelope::decode(&envelope.encode()).expect("a command can be read back");
        }
        let is_inventory =
            matches!(envelope.command, Command::Operate { operation: Operation::TakeInventory { .. } });
        let applied = self.store(envelope);
        let events = applied.events.iter().map(|event| (applied.index, event));
        self.leader.on_events(&self.state, events, at(self.now_ns));
        applied.events.iter().for_each(|event| self.storage.volumes.note(&self.state, event));
        if self.verbose {
            applied.events.iter().filter_map(describe).for_each(|line| self.say(&format!("    {line}")));
        }
        match is_inventory {
            true => self.checker.learn(&self.state),
            false => self.checker.after_command(&self.state, &applied.events, &self.machines, self.now_ns),
        }
        applied.outcome
    }

    /// Applies a command, and tells neither the leader nor the checker.
    pub(crate) fn store(&mut self, envelope: Envelope) -> Applied {
        if let Some(log) = self.logs.last_mut() {
            log.push(envelope.encode().into());
        }
        self.state.apply(envelope)
    }

    pub(crate) fn lose_servers(&mut self) {
        self.state = State::new();
        if !self.logs.is_empty() {
            self.logs.push(Log::new());
        }
    }

    /// Lets one second pass.
    pub(crate) fn tick(&mut self) {
        self.lead();
        self.now_ns += SECOND_NS;
        for at in 0..self.machines.len() {
            self.run_machine(at);
        }
        self.check_writers();
        self.checker.nothing_fails_in_silence(&self.state, &self.machines, &self.accidents, self.now_ns);
        self.checker.after_second(&self.state, &self.machines, self.now_ns);
    }

    pub(crate) fn say(&self, line: &str) {
        if self.verbose {
            println!("{:4} {line}", (self.now_ns - START_NS) / SECOND_NS);
        }
    }
}

fn describe(event: &Event) -> Option<String> {
    Some(match event {
        Event::Alloc { alloc, .. } => {
            let health = alloc.deployment_status.unwrap_or_default();
            let canary = if health.canary { " canary" } else { "" };
            let verdict =
                health.healthy.map_or("", |healthy| if healthy { " healthy" } else { " unhealthy" });
            let marked = if alloc.desired_transition.should_migrate() { " marked" } else { "" };
            let paced = alloc.pacing.as_ref().map(|pacing| format!(" {pacing:?}")).unwrap_or_default();
            let files = alloc.files.as_ref().map(|files| format!(" {files:?}")).unwrap_or_default();
            let status = format!("{}/{}", alloc.desired_status.as_str(), alloc.client_status.as_str());
            let (name, node, version) = (&alloc.name, &alloc.node_name, alloc.job_version);
            format!(
                "{} {name}@{node} v{version} {status}{canary}{verdict}{marked}{files}{paced}",
                alloc.id.short()
            )
        }
        Event::Deployment(deployment) => {
            let counts = deployment.task_groups.values();
            let counts: Vec<_> =
                counts.map(|group| format!("{}/{}", group.healthy_allocs, group.desired_total)).collect();
            let (job, version) = (&deployment.job_id, deployment.job_version);
            format!("deployment {job} v{version} {}: {}", counts.join(" "), deployment.status_description)
        }
        Event::Condition { subject, condition, deleted } => {
            format!("{subject:?} cleared={deleted} {condition:?}")
        }
        Event::VolumeUse { volume, node } => format!("volume {} changes on {}", volume.id, node.short()),
        Event::Node(node) => {
            format!("{} is {}, draining: {}", node.name, node.status.as_str(), node.drain.is_some())
        }
        Event::Eval(eval) if !eval.terminal() => {
            format!("evaluation {} {}: {}", eval.job_id, eval.status.as_str(), eval.triggered_by.as_str())
        }
        _ => return None,
    })
}
