//! Does what `server/app/src/leader` does: feeds the controllers, runs the scheduler and proposes their commands.

use controllers::blocked_evals::BlockedEvals;
use controllers::deployment::Deployments;
use controllers::drain::{Drainer, Drains};
use controllers::eval_broker::{Delivery, EvalBroker};
use controllers::heartbeat::{HeartbeatEffect, HeartbeatTimes, Heartbeats};
use controllers::periodic::PeriodicJobs;
use controllers::{evaluations, plan_check};
use model::NodeStatus;
use model::node::NodeEvent;
use state::{Command, Event, JobOperation, MoveSteps, Operation, State};

use crate::world::World;

const HEARTBEATS: HeartbeatTimes = HeartbeatTimes { ttl_ms: 1_000, grace_ms: 2_000, failover_ms: 4_000 };
/// More rounds than this within one second mean that evaluations beget each other.
const ROUNDS_MAX: usize = 200;

pub(crate) struct Leader {
    broker: EvalBroker,
    blocked: BlockedEvals,
    heartbeats: Heartbeats,
    deployments: Deployments,
    drainer: Drainer,
    periodic: PeriodicJobs,
}

/// A command on its way into the log.
pub(crate) struct Proposal {
    pub(crate) command: Command,
    /// For a plan: the evaluation, the worker's tenure, and the number of nodes that were trimmed.
    pub(crate) worker: Option<(Delivery, u64, usize)>,
}

impl Leader {
    pub(crate) fn new(state: &State, now_ns: i64) -> Self {
        let ids =
            |down: bool| state.nodes().filter(move |node| node.is_unreachable() == down).map(|node| node.id);
        let mut leader = Leader {
            broker: EvalBroker::default(),
            blocked: BlockedEvals::new(state.capacity_freed(), state.index()),
            heartbeats: Heartbeats::new(HEARTBEATS, ids(false), ids(true), ms(now_ns)),
            deployments: Deployments::default(),
            drainer: Drainer::new(state),
            periodic: PeriodicJobs::new(state, now_ns),
        };
        let evals = state.evals().cloned().map(Event::Eval);
        let events: Vec<_> = evals.chain(state.deployments().cloned().map(Event::Deployment)).collect();
        leader.follow(state, &events, now_ns);
        leader
    }

    pub(crate) fn follow(&mut self, state: &State, events: &[Event], now_ns: i64) {
        self.blocked.note_volumes(state.volumes_freed_index());
        for event in events {
            match event {
                Event::Eval(eval) => {
                    self.broker.note(eval, now_ns);
                    self.blocked.note(eval);
                }
                Event::Node(node) => {
                    self.heartbeats.note(node.id, node.is_unreachable(), ms(now_ns));
                    self.drainer.note(node);
                    if node.ready() {
                        self.blocked.freed(&node.computed_class, node.id, state.index());
                    }
                }
                Event::NodeRemoved(node) => {
                    self.blocked.node_removed(node.id);
                    self.drainer.forget(node.id);
                    self.heartbeats.forget(node.id);
                }
                Event::Alloc { alloc, freed: true, .. } => {
                    let class = state.node(alloc.node_id).map_or("", |node| &node.computed_class);
                    self.blocked.freed(class, alloc.node_id, state.index());
                }
                Event::Deployment(deployment) => self.deployments.note(deployment, now_ns, now_ns),
                Event::Job { key, .. } | Event::Launched(key) => self.periodic.note(state, key, now_ns),
                _ => {}
            }
        }
    }
}

impl World {
    /// Applies the late commands, then works until nothing is left to do at this moment.
    pub(crate) fn lead(&mut self) {
        for proposal in std::mem::take(&mut self.late) {
            self.commit(proposal);
        }
        self.timers();
        for _ in 0..ROUNDS_MAX {
            let (index, tenure, now_ms) = (self.state.index(), self.state.tenure(), ms(self.now_ns));
            while let Some(evals) =
                evaluations::settle(&mut self.leader.blocked, &mut self.leader.broker, now_ms)
            {
                self.apply(Command::UpdateEvals { tenure, evals });
            }
            for effect in self.leader.deployments.tick(&self.state, self.now_ns) {
                let command = effect.command(tenure, self.seed());
                self.propose(command);
            }
            self.lead_volumes();
            if let Some(delivery) = self.leader.broker.deliver(now_ms) {
                self.schedule(delivery);
            } else if index == self.state.index() {
                return;
            }
        }
        self.checker.broken("NoChurn", "evaluations without end", String::new());
    }

    fn timers(&mut self) {
        let (tenure, now_ms) = (self.state.tenure(), ms(self.now_ns));
        self.leader.broker.tick(now_ms, self.now_ns);
        self.leader.blocked.tick(now_ms);
        let heard = self.machines.iter().filter(|machine| machine.connected());
        let mut effects: Vec<_> =
            heard.filter_map(|machine| self.leader.heartbeats.alive(machine.id, now_ms)).collect();
        effects.extend(self.leader.heartbeats.tick(now_ms, |_| false));
        for effect in effects {
            let (node_id, status) = match effect {
                HeartbeatEffect::Down(node) => (node, NodeStatus::Down),
                HeartbeatEffect::Back(node) => (node, NodeStatus::Ready),
            };
            let seed = self.seed();
            self.apply(Command::SetNodeStatus { tenure, node_id, status, event: NodeEvent::default(), seed });
        }
        let Drains { allocs, nodes, moves } = self.leader.drainer.decide(&self.state, self.now_ns, 1_024);
        self.checker.before_moves(&self.state, &moves, &self.machines);
        if !allocs.is_empty() || !nodes.is_empty() {
            self.checker.before_drain(&self.state, &allocs, &self.machines, self.now_ns);
            let operation = Operation::AdvanceDrains { tenure, allocs, nodes, seed: self.seed() };
            self.propose(Command::Operate { operation });
        }
        if moves != MoveSteps::default() {
            self.propose(Command::Operate { operation: Operation::AdvanceMoves { tenure, steps: moves } });
        }
        self.autoscale();
        for launch in self.leader.periodic.tick(self.now_ns, 16) {
            let (job, launch_ns, eval_id) = (launch.job, launch.launch_ns, self.seed().eval_id(0));
            let operation = JobOperation::LaunchPeriodic { tenure: Some(tenure), job, launch_ns, eval_id };
            self.propose(Command::OperateJob { operation });
        }
    }

    fn schedule(&mut self, delivery: Delivery) {
        let Some(eval) = self.state.eval(delivery.eval.id).filter(|eval| !eval.terminal()).cloned() else {
            return self.leader.broker.ack(&delivery);
        };
        let context = scheduler::Context { now_ns: self.now_ns, seed: self.seed() };
        let (plan, evals) = scheduler::process(&self.state, &eval, &context).into_parts();
        self.checker.before_plan(&self.state, &plan);
        let tenure = self.state.tenure();
        match plan_check::step(&self.state, tenure, plan, evals) {
            Some(step) if step.trimmed == 0 => {
                self.send(Proposal { command: step.command, worker: Some((delivery, tenure, step.trimmed)) });
            }
            _ => self.checker.broken("Capacity", "a plan does not fit its own snapshot", eval.job_id.clone()),
        }
    }

    pub(crate) fn propose(&mut self, command: Command) {
        self.send(Proposal { command, worker: None });
    }

    fn send(&mut self, proposal: Proposal) {
        if self.is_late() { self.late.push(proposal) } else { self.commit(proposal) }
    }

    fn commit(&mut self, proposal: Proposal) {
        let outcome = self.apply(proposal.command);
        match proposal.worker.filter(|(_, tenure, _)| *tenure == self.state.tenure()) {
            Some((delivery, _, trimmed)) if plan_check::done(outcome, trimmed) == Ok(true) => {
                self.leader.broker.ack(&delivery);
            }
            Some((delivery, ..)) => self.schedule(delivery),
            None => {}
        }
    }
}

pub(crate) fn ms(time_ns: i64) -> u64 {
    (time_ns / 1_000_000).unsigned_abs()
}
