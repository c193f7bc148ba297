//! Drives the leader on a simulated server, as `server/app/src/leader` does on a real one.
//!
//! As in the server, work in progress ends with its tenure. Commands already sent may still reach a later leader, which
//! must reject them by their tenure.

mod worker;

use std::sync::Arc;
use std::time::Duration;

use controllers::leader::{Assignment, Leader, Now, Order, Settings, Topic, Verdict};
use model::{FeatureLevel, NodeStatus};
use raft::Raft;
use state::{Command, Outcome};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use crate::server::{Committed, NoOutcome, propose};
use crate::world::World;

const TICK: Duration = Duration::from_millis(100);
const WORKERS: usize = 2;
const FOLLOW_UP_NS: i64 = 5_000_000_000;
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

    fn now(&self) -> Now {
        Now { ticks_ns: self.world.now_ms() as i64 * 1_000_000, wall_ns: self.world.wall_ns(self.number) }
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
                run_tenure(leader_context, tenure).await;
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

enum Finished {
    Order(Option<Topic>),
    Assignment(Assignment, Verdict),
}

/// Runs until it has missed events from Raft.
async fn run_tenure(context: &LeaderContext, tenure: u64) {
    let (world, mut batches) = (&context.world, context.raft.subscribe(16_384));
    if batches.start().tenure() != tenure {
        return;
    }
    let heard = &world.slots[context.number].heard;
    heard.lock().clear();
    let settings = Settings {
        heartbeats: world.story.heartbeat_times(),
        follow_up_ns: FOLLOW_UP_NS,
        seed: world.seed(),
    };
    let mut leader = Leader::new(batches.start(), settings, context.now());
    // The order of a channel follows from the seed, and that of a `JoinSet` may not.
    let ((done, mut finished), mut work) = (mpsc::unbounded_channel(), JoinSet::new());
    let mut interval = tokio::time::interval(TICK);
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    loop {
        tokio::select! {
            biased;
            batch = batches.next() => {
                let Ok(batch) = batch else { return };
                leader.on_events(&batch.state, batch.events.iter().map(|(index, event)| (*index, event)), context.now());
            }
            Some(finished) = finished.recv() => match finished {
                Finished::Order(None) => {}
                Finished::Order(Some(topic)) => leader.on_done(topic, context.raft.state().index()),
                Finished::Assignment(assignment, verdict) => {
                    world.fault(|faults| faults.handed_back += u64::from(verdict == Verdict::Lost));
                    leader.on_verdict(assignment, verdict, context.now());
                }
            },
            _ = interval.tick() => {
                std::mem::take(&mut *heard.lock()).into_iter().for_each(|node| leader.on_heard(node, context.now()));
                leader.on_tick(batches.start(), context.now());
            }
        }
        let Some(up) = world.up(context.number) else { return std::future::pending().await };
        for order in leader.take_orders(batches.start(), context.now()) {
            let (context, done) = (context.clone(), done.clone());
            work.spawn(up.process.live(async move { drop(done.send(carry_out(&context, order).await)) }));
        }
        while let Some(assignment) = leader.assign(batches.start(), WORKERS, |_| true, context.now()) {
            let (context, done) = (context.clone(), done.clone());
            work.spawn(up.process.live(async move {
                let verdict = worker::attempt(&context, &assignment).await.unwrap_or_else(|verdict| verdict);
                drop(done.send(Finished::Assignment(assignment, verdict)));
            }));
        }
        while work.try_join_next().is_some() {}
    }
}

async fn carry_out(context: &LeaderContext, order: Order) -> Finished {
    if order.needs_confirmation() {
        // Several waiters at one barrier would wake in an order that the seed does not decide.
        let _alone = context.world.slots[context.number].reading.lock().await;
        if context.raft.read_barrier().await.is_err() {
            return Finished::Order(order.topic);
        }
    }
    let Order { command, topic } = order;
    if let Command::SetNodeStatus { node_id, status, .. } = &command {
        context.world.note(|| format!("node {node_id} is {}", status.as_str()));
        context.world.fault(|faults| faults.nodes_down += u64::from(*status == NodeStatus::Down));
    }
    context.keep_for_stragglers(&command);
    // On failure, the controller asks again or a new tenure rebuilds its state.
    let _ = context.propose(command).await;
    Finished::Order(topic)
}
