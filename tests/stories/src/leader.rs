//! Drives the leader, its workers and its autoscaler. Any of their commands may be late.

use controllers::heartbeat::HeartbeatTimes;
use controllers::leader::{Assignment, Leader, Now, Order, Settings, Topic, Verdict};
use model::EvalStatus;
use model::id::Seed;
use state::{Command, Operation, State};

use crate::SECOND_NS;
use crate::world::World;

const HEARTBEATS: HeartbeatTimes = HeartbeatTimes { ttl_ms: 1_000, grace_ms: 2_000, failover_ms: 4_000 };
const WORKERS: usize = 32;
/// More rounds than this within one second mean that evaluations beget each other.
const ROUNDS_MAX: usize = 200;

/// A command on its way into the log.
pub(crate) struct Proposal {
    command: Command,
    tenure: u64,
    sender: Sender,
}

enum Sender {
    Order(Option<Topic>),
    Worker(Assignment),
}

pub(crate) fn new_leader(state: &State, seed: Seed, now_ns: i64) -> Leader {
    Leader::new(state, Settings { heartbeats: HEARTBEATS, follow_up_ns: 60 * SECOND_NS, seed }, at(now_ns))
}

/// The stories have one clock.
pub(crate) fn at(time_ns: i64) -> Now {
    Now { ticks_ns: time_ns, wall_ns: time_ns }
}

impl World {
    /// Applies the late commands, then works until nothing is left to do at this moment.
    pub(crate) fn lead(&mut self) {
        for proposal in std::mem::take(&mut self.late) {
            self.commit(proposal);
        }
        let now = at(self.now_ns);
        for machine in self.machines.iter().filter(|machine| machine.connected()) {
            self.leader.on_heard(machine.id, now);
        }
        self.leader.on_tick(&self.state, now);
        self.carry_out_orders();
        self.autoscale();
        for _ in 0..ROUNDS_MAX {
            let index = self.state.index();
            self.carry_out_orders();
            self.lead_volumes();
            match self.leader.assign(&self.state, WORKERS, |_| true, now) {
                Some(assignment) => self.work(assignment),
                None if index == self.state.index() => return,
                None => {}
            }
        }
        self.checker.broken("NoChurn", "evaluations without end", String::new());
    }

    fn carry_out_orders(&mut self) {
        let orders = self.leader.take_orders(&self.state, at(self.now_ns));
        for order in &orders {
            match &order.command {
                Command::Operate { operation: Operation::AdvanceDrains { allocs, .. } } => {
                    self.checker.before_drain(&self.state, allocs, &self.machines, self.now_ns);
                    self.checker.moves_keep_the_budget(&self.state, allocs, self.now_ns);
                }
                Command::Operate { operation: Operation::AdvanceMoves { steps, .. } } => {
                    self.checker.before_moves(&self.state, steps, self.now_ns);
                }
                _ => {}
            }
        }
        orders.into_iter().for_each(|Order { command, topic }| self.send(command, Sender::Order(topic)));
    }

    fn work(&mut self, assignment: Assignment) {
        let context = scheduler::Context { now_ns: self.now_ns, seed: self.seed() };
        let draft = match assignment.draft(&self.state, &context) {
            Ok(draft) => draft,
            Err(verdict) => return self.leader.on_verdict(assignment, verdict, at(self.now_ns)),
        };
        let job = assignment.eval().job_id.clone();
        if draft.evals.iter().any(|eval| eval.status == EvalStatus::Failed && eval.blocked_eval.is_nil()) {
            self.checker.broken("Convergence", "an evaluation fails", job.clone());
        }
        self.checker.before_plan(&self.state, &draft.plan);
        match assignment.check(draft, &self.state) {
            Ok(step) if step.trimmed == 0 => self.send(step.command, Sender::Worker(assignment)),
            _ => self.checker.broken("Capacity", "a plan does not fit its own snapshot", job),
        }
    }

    pub(crate) fn propose(&mut self, command: Command) {
        self.send(command, Sender::Order(None));
    }

    fn send(&mut self, command: Command, sender: Sender) {
        if let Command::ApplyPlan { plan, .. } = &command {
            self.checker.protected_stays(&self.state, plan);
        }
        // The server has a majority confirm it just before it writes a node's status.
        // No decision reads a condition, and a draw for one would change the delays of the kept stories.
        let is_prompt = matches!(sender, Sender::Order(Some(Topic::Node(_) | Topic::Conditions)));
        let proposal = Proposal { command, tenure: self.state.tenure(), sender };
        if !is_prompt && self.is_late() { self.late.push(proposal) } else { self.commit(proposal) }
    }

    fn commit(&mut self, proposal: Proposal) {
        let outcome = self.apply(proposal.command);
        match proposal.sender {
            _ if proposal.tenure != self.state.tenure() => {}
            Sender::Worker(own) => self.leader.on_verdict(own, Verdict::of(outcome, 0), at(self.now_ns)),
            Sender::Order(topic) => {
                topic.into_iter().for_each(|topic| self.leader.on_done(topic, self.state.index()))
            }
        }
    }
}
