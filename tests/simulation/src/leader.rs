//! Replaces the I/O code of `server/leader`: runs each tenure and feeds events to the real controllers in order.
//!
//! As in the server, work in progress ends with its tenure. Commands already sent may still reach a later leader, which
//! must reject them by their tenure.

mod worker;

use std::sync::Arc;
use std::time::Duration;

use controllers::blocked_evals::BlockedEvals;
use controllers::eval_broker::{Delivery, EvalBroker};
use controllers::evaluations;
use controllers::heartbeat::{HeartbeatEffect, HeartbeatTimes, Heartbeats};
use model::node::NodeEvent;
use model::{FeatureLevel, NodeStatus};
use raft::{Batch, Raft};
use state::{Command, Event, Outcome, State};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use crate::server::{Committed, NoOutcome, propose};
use crate::world::World;
use worker::Verdict;

const TICK: Duration = Duration::from_millis(100);
const WORKERS: usize = 2;
/// Number of commands kept for late delivery.
const KEPT: usize = 8;

/// The simulation's counterpart of the server's `App`.
#[derive(Clone)]
struct LeaderContext {
    world: Arc<World>,
    number: usize,
    raft: Raft,
}

impl LeaderContext {
    async fn propose(&self, command: Command) -> Result<Committed, NoOutcome> {
        propose(&self.raft, self.world.envelope(self.number, command)).await
    }

    fn now_ns(&self) -> i64 {
        self.world.wall_ns(self.number)
    }

    fn keep_for_stragglers(&self, command: &Command) {
        let mut kept = self.world.stragglers.lock();
        if kept.len() == KEPT {
            kept.remove(0);
        }
        kept.push(command.clone());
    }
}

/// Follows a server's leadership changes until the server dies.
pub(crate) async fn watch(world: Arc<World>, number: usize, raft: Raft) {
    let leader_context = LeaderContext { world, number, raft };
    let mut leadership = leader_context.raft.leadership();
    loop {
        let (is_leader, term) = {
            let now = leadership.borrow_and_update();
            (now.is_leader, now.term)
        };
        if is_leader {
            leader_context.world.note(|| format!("s{number} leads in term {term}"));
            leader_context.world.fault(|faults| faults.leaders += 1);
            let lost = leadership.wait_for(|now| !now.is_leader || now.term != term);
            tokio::select! {
                biased;
                _ = lost => leader_context.world.note(|| format!("s{number} leads no more")),
                () = serve_term(&leader_context, term) => {}
            }
            continue;
        }
        if leadership.changed().await.is_err() {
            return;
        }
    }
}

async fn serve_term(leader_context: &LeaderContext, term: u64) {
    loop {
        let tenure = term.max(leader_context.raft.state().tenure() + 1);
        match leader_context.propose(Command::BeginTenure { tenure }).await {
            Ok((_, Outcome::Done)) => {
                raise_feature_level(leader_context, tenure).await;
                Tenure::run(leader_context, tenure).await;
            }
            _ => tokio::time::sleep(TICK).await,
        }
    }
}

/// Makes one attempt. If it fails, the tenure runs at the lower level, as it does in a cluster that is being upgraded.
async fn raise_feature_level(leader_context: &LeaderContext, tenure: u64) {
    let (raft, level) = (&leader_context.raft, FeatureLevel::KNOWN);
    if raft.state().has_level(level) || raft.agree_on_level(level).await.is_err() {
        return;
    }
    if let Ok((_, Outcome::Done)) = leader_context.propose(Command::RaiseFeatureLevel { tenure, level }).await
    {
        leader_context.world.note(|| format!("s{} raises the feature level", leader_context.number));
    }
}

struct Tenure<'a> {
    leader_context: &'a LeaderContext,
    tenure: u64,
    broker: EvalBroker,
    blocked: BlockedEvals,
    heartbeats: Heartbeats,
    busy: usize,
    done: mpsc::UnboundedSender<(Delivery, Verdict)>,
    work: JoinSet<()>,
}

impl<'a> Tenure<'a> {
    /// Runs until the controllers miss events from Raft.
    async fn run(leader_context: &'a LeaderContext, number: u64) {
        let mut batches = leader_context.raft.subscribe(16_384);
        if batches.start().tenure() != number {
            return;
        }
        let (done, mut verdicts) = mpsc::unbounded_channel();
        let start = Arc::clone(batches.start());
        let mut tenure = Tenure::rebuilt(leader_context, number, &start, done);
        let mut interval = tokio::time::interval(TICK);
        interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
        loop {
            tokio::select! {
                biased;
                batch = batches.next() => match batch {
                    Ok(batch) => tenure.on_batch(&batch),
                    Err(_) => return,
                },
                verdict = verdicts.recv() => if let Some((delivery, verdict)) = verdict {
                    tenure.on_verdict(&delivery, verdict);
                },
                _ = interval.tick() => tenure.on_tick(),
            }
            tenure.settle_evals();
            tenure.deliver();
            while tenure.work.try_join_next().is_some() {}
        }
    }

    fn rebuilt(
        leader_context: &'a LeaderContext,
        number: u64,
        state: &State,
        done: mpsc::UnboundedSender<(Delivery, Verdict)>,
    ) -> Self {
        leader_context.world.slots[leader_context.number].heard.lock().clear();
        let ids =
            |down: bool| state.nodes().filter(move |node| node.is_unreachable() == down).map(|node| node.id);
        let mut tenure = Tenure {
            leader_context,
            tenure: number,
            broker: EvalBroker::default(),
            blocked: BlockedEvals::new(state.capacity_freed(), state.index()),
            heartbeats: Heartbeats::new(
                // Short, so that nodes come and go many times in a run.
                HeartbeatTimes { ttl_ms: 1_000, grace_ms: 2_000, failover_ms: 5_000 },
                ids(false),
                ids(true),
                leader_context.world.now_ms(),
            ),
            busy: 0,
            done,
            work: JoinSet::new(),
        };
        for eval in state.evals() {
            tenure.broker.note(eval, leader_context.now_ns());
            tenure.blocked.note(eval);
        }
        tenure
    }

    fn now_ms(&self) -> u64 {
        self.leader_context.world.now_ms()
    }

    fn on_batch(&mut self, batch: &Batch) {
        for (index, event) in &batch.events {
            match event {
                Event::Eval(eval) => {
                    self.broker.note(eval, self.leader_context.now_ns());
                    self.blocked.note(eval);
                }
                Event::Node(node) => {
                    self.heartbeats.note(node.id, node.is_unreachable(), self.now_ms());
                    if node.ready() {
                        self.blocked.freed(&node.computed_class, node.id, *index);
                    }
                }
                Event::Alloc { alloc, freed: true, .. } => {
                    let class = batch.state.node(alloc.node_id).map(|node| node.computed_class.clone());
                    self.blocked.freed(&class.unwrap_or_default(), alloc.node_id, *index);
                }
                _ => {}
            }
        }
    }

    fn settle_evals(&mut self) {
        let now_ms = self.now_ms();
        while let Some(evals) = evaluations::settle(&mut self.blocked, &mut self.broker, now_ms) {
            self.spawn_command(Command::UpdateEvals { tenure: self.tenure, evals });
        }
    }

    fn on_verdict(&mut self, delivery: &Delivery, verdict: Verdict) {
        self.busy -= 1;
        match verdict {
            Verdict::Done => self.broker.ack(delivery),
            Verdict::Again => {
                self.leader_context.world.fault(|faults| faults.handed_back += 1);
                self.broker.nack(delivery, self.now_ms());
            }
        }
    }

    fn deliver(&mut self) {
        while self.busy < WORKERS {
            let Some(delivery) = self.broker.deliver(self.now_ms()) else { return };
            self.busy += 1;
            let (leader_context, tenure, done) =
                (self.leader_context.clone(), self.tenure, self.done.clone());
            self.spawn(async move {
                let eval = Arc::clone(&delivery.eval);
                let verdict = match delivery.exhausted {
                    true => worker::fail(&leader_context, tenure, &eval).await,
                    false => worker::process(&leader_context, tenure, &eval).await,
                };
                // The receiver is gone if the tenure has ended.
                let _ = done.send((delivery, verdict));
            });
        }
    }

    fn on_tick(&mut self) {
        let now_ms = self.now_ms();
        self.broker.tick(now_ms, self.leader_context.now_ns());
        self.blocked.tick(now_ms);
        let heard =
            std::mem::take(&mut *self.leader_context.world.slots[self.leader_context.number].heard.lock());
        let back: Vec<_> = heard.iter().filter_map(|node| self.heartbeats.alive(*node, now_ms)).collect();
        for effect in back.into_iter().chain(self.heartbeats.tick(now_ms, |_| false)) {
            let (node_id, status) = match effect {
                HeartbeatEffect::Down(node) => (node, NodeStatus::Down),
                HeartbeatEffect::Back(node) => (node, NodeStatus::Ready),
            };
            self.leader_context.world.note(|| format!("node {node_id} is {}", status.as_str()));
            let (tenure, seed) = (self.tenure, self.leader_context.world.seed());
            let event = NodeEvent::default();
            self.spawn_command(Command::SetNodeStatus { tenure, node_id, status, event, seed });
        }
    }

    fn spawn_command(&mut self, command: Command) {
        self.leader_context.keep_for_stragglers(&command);
        let leader_context = self.leader_context.clone();
        self.spawn(async move {
            // On failure, the controller asks again or a new tenure rebuilds its state.
            let _ = leader_context.propose(command).await;
        });
    }

    fn spawn(&mut self, work: impl Future<Output = ()> + Send + 'static) {
        if let Some(up) = self.leader_context.world.up(self.leader_context.number) {
            self.work.spawn(up.process.live(work));
        }
    }
}
