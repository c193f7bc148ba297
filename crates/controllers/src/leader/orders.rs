//! Turns what the controllers decide into commands. A command can be lost, so they ask again until the state shows it.

use std::sync::Arc;

use model::id::{DeploymentId, JobKey, NodeId, Seed};
use model::node::{Eligibility, NodeEvent};
use model::{Node, NodeStatus};
use state::{Command, JobOperation, MoveSteps, Operation, State};

use super::{Leader, Now};
use crate::drain::Drains;
use crate::heartbeat::HeartbeatEffect;
use crate::{evaluations, waiting_updates};

/// The most allocations that one command migrates.
const MOVES_MAX: usize = 4_096;
/// The most periodic jobs that launch in one tick.
const LAUNCHES_MAX: usize = 256;

/// A command to propose.
#[derive(Debug)]
pub struct Order {
    pub command: Command,
    /// If set, [`Leader::on_done`] has to be called when the proposal is over, whatever became of it.
    pub topic: Option<Topic>,
}

impl Order {
    /// Whether a majority has to confirm this leader first. One that hears no other server hears no node either, and its
    /// command could still reach their logs and be committed by the next leader.
    pub fn needs_confirmation(&self) -> bool {
        matches!(self.command, Command::SetNodeStatus { .. })
    }
}

/// A subject that has at most one order under way, so that slow commits do not make more commands.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    Node(NodeId),
    Deployment(DeploymentId),
    Drains,
    Moves,
    Launch(JobKey),
    Resume(JobKey),
    Takeover,
    Conditions,
}

impl Leader {
    /// The orders that have become due. Call it after each of the other calls.
    pub fn take_orders(&mut self, state: &State, now: Now) -> Vec<Order> {
        let tenure = self.tenure;
        while let Some(evals) = evaluations::settle(&mut self.blocked, &mut self.workers.broker, now.ms()) {
            self.orders.push(Order { command: Command::UpdateEvals { tenure, evals }, topic: None });
        }
        self.end_topics_shown_in(state);
        let is_under_way = |id| self.under_way.contains(&Topic::Deployment(id));
        for effect in self.deployments.tick(state, now.ticks_ns, is_under_way) {
            let (topic, seed) = (Topic::Deployment(effect.deployment()), self.next_seed());
            self.order(topic, effect.command(tenure, seed));
        }
        std::mem::take(&mut self.orders)
    }

    /// The proposal of an order is over. `index` is that of a state which shows its result, if it has one.
    pub fn on_done(&mut self, topic: Topic, index: u64) {
        self.done.push_back((topic, index));
    }

    fn end_topics_shown_in(&mut self, state: &State) {
        while let Some((topic, _)) = self.done.pop_front_if(|(_, shown_from)| *shown_from <= state.index()) {
            self.under_way.remove(&topic);
        }
    }

    pub(super) fn order_what_time_brings(&mut self, state: &State, now: Now) {
        self.end_topics_shown_in(state);
        let tenure = self.tenure;
        for effect in self.heartbeats.tick(now.ms(), |node| is_given_up(state, node)) {
            self.order_status(effect);
        }
        if !self.under_way.contains(&Topic::Conditions) {
            let changes = self.attention.tick(state, now);
            if !changes.is_empty() {
                self.order(
                    Topic::Conditions,
                    Command::Operate { operation: Operation::SetConditions { tenure, changes } },
                );
            }
        }
        if state.awaits_nodes() {
            if self.wait_for_nodes.is_over(state, now.ticks_ns) {
                self.order(
                    Topic::Takeover,
                    Command::Operate { operation: Operation::EndWaitForNodes { tenure } },
                );
            }
            return;
        }
        if state.awaits_unknown_nodes() && !state.asks_strangers(now.wall_ns) {
            self.order(Topic::Takeover, Command::Operate { operation: Operation::EndDoubt { job: None } });
        }
        self.drainer.note_time(state, now);
        // A decision counts the allocations that are moving, so it has to see the last one.
        if [Topic::Drains, Topic::Moves].iter().all(|topic| !self.under_way.contains(topic)) {
            let Drains { allocs, nodes, moves } = self.drainer.decide(state, now.wall_ns, MOVES_MAX);
            let seen_index = Some(state.index());
            if !allocs.is_empty() || !nodes.is_empty() {
                let operation =
                    Operation::AdvanceDrains { tenure, allocs, nodes, seed: self.next_seed(), seen_index };
                self.order(Topic::Drains, Command::Operate { operation });
            }
            if moves != MoveSteps::default() {
                self.order(
                    Topic::Moves,
                    Command::Operate {
                        operation: Operation::AdvanceMoves { tenure, steps: moves, seen_index },
                    },
                );
            }
        }
        for job in self.waiting_updates.tick(state, now) {
            let topic = Topic::Resume(job.key());
            if !self.under_way.contains(&topic) {
                let evals = vec![waiting_updates::evaluation(state, job, self.next_seed())];
                self.order(topic, Command::UpdateEvals { tenure, evals });
            }
        }
        for launch in self.periodic.tick(now.wall_ns, LAUNCHES_MAX) {
            let (job, launch_ns, eval_id) =
                (launch.job.clone(), launch.launch_ns, self.next_seed().eval_id(0));
            let operation = JobOperation::LaunchPeriodic { tenure: Some(tenure), job, launch_ns, eval_id };
            self.order(Topic::Launch(launch.job), Command::OperateJob { operation });
        }
    }

    pub(super) fn order_status(&mut self, effect: HeartbeatEffect) {
        let (node_id, status, message) = match effect {
            HeartbeatEffect::Down(node) => (node, NodeStatus::Down, "Node heartbeat missed"),
            HeartbeatEffect::Back(node) => (node, NodeStatus::Ready, "Node reregistered by heartbeat"),
        };
        let event = NodeEvent {
            message: message.to_owned(),
            subsystem: "Cluster".to_owned(),
            ..NodeEvent::default()
        };
        let (tenure, seed) = (self.tenure, self.next_seed());
        self.order(Topic::Node(node_id), Command::SetNodeStatus { tenure, node_id, status, event, seed });
    }

    fn order(&mut self, topic: Topic, command: Command) {
        if self.under_way.insert(topic.clone()) {
            self.orders.push(Order { command, topic: Some(topic) });
        }
    }

    /// Commands number their ids from zero, so the next seed comes from the other end.
    fn next_seed(&mut self) -> Seed {
        self.seed = Seed(self.seed.uuid(u64::MAX));
        self.seed
    }
}

/// True if an operator has taken the node out of service, and an allocation that has to leave it has not ended. Its
/// replacement waits until the node is down.
fn is_given_up(state: &State, node: NodeId) -> bool {
    let out_of_service = |node: &Arc<Node>| node.eligibility == Eligibility::Ineligible;
    state.node(node).is_some_and(out_of_service)
        && state.allocs_of_node(node).any(|alloc| alloc.is_stopping())
}
