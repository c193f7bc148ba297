//! The leader's loop as one value: events, ticks and verdicts go in, and orders and assignments come out.
//!
//! The server, the simulation and the stories all drive it, and add only clocks and I/O. It lasts for one tenure.

mod assignment;
mod orders;
mod wait_for_nodes;
mod workers;

use std::collections::{BTreeSet, VecDeque};

use model::id::{NodeId, Seed};
use model::{Deployment, Evaluation};
use sorting::Inserted;
use state::{Event, State, Table};

pub use self::assignment::{Assignment, Draft, Verdict};
pub use self::orders::{Order, Topic};
use self::wait_for_nodes::WaitForNodes;
use self::workers::Workers;
use crate::attention::Attention;
use crate::blocked_evals::BlockedEvals;
use crate::deployment::Deployments;
use crate::drain::Drainer;
use crate::heartbeat::{HeartbeatTimes, Heartbeats};
use crate::periodic::PeriodicJobs;
use crate::waiting_updates::WaitingUpdates;

/// A mass silence marks all of its nodes down within this time.
const MASS_SILENCE_SECONDS: i64 = 20 * 60;

/// One instant on both clocks.
#[derive(Debug, Clone, Copy)]
pub struct Now {
    /// Monotonic, ns.
    pub ticks_ns: i64,
    /// Since 1970, ns.
    pub wall_ns: i64,
}

impl Now {
    /// Monotonic, ms.
    pub fn ms(self) -> u64 {
        (self.ticks_ns / 1_000_000).unsigned_abs()
    }
}

#[derive(Debug, Clone, Copy)]
pub struct Settings {
    pub heartbeats: HeartbeatTimes,
    /// How long the follow-up to an evaluation that reached its delivery limit waits, ns.
    pub follow_up_ns: i64,
    /// The source of the ids in orders. No other tenure may have had it.
    pub seed: Seed,
}

pub struct Leader {
    tenure: u64,
    seed: Seed,
    workers: Workers,
    blocked: BlockedEvals,
    /// The server also tells it when it could not have heard a node.
    pub heartbeats: Heartbeats,
    /// The server also tells it what is wrong with the other servers.
    pub attention: Attention,
    deployments: Deployments,
    drainer: Drainer,
    waiting_updates: WaitingUpdates,
    periodic: PeriodicJobs,
    wait_for_nodes: WaitForNodes,
    orders: Vec<Order>,
    /// The topics with an order whose result the state does not show yet.
    under_way: BTreeSet<Topic>,
    /// Those of them whose proposal is over, oldest first, each with the index from which the state shows its result.
    done: VecDeque<(Topic, u64)>,
}

impl Leader {
    /// Rebuilds all controllers from the state in which the tenure has begun.
    pub fn new(state: &State, settings: Settings, now: Now) -> Leader {
        let nodes = |down: bool| state.nodes().filter(move |node| node.is_unreachable() == down);
        let ids = |down| nodes(down).map(|node| node.id);
        let mut heartbeats = Heartbeats::new(settings.heartbeats, ids(false), ids(true), now.ms());
        let since = now.wall_ns / 1_000_000_000 - MASS_SILENCE_SECONDS;
        let lately = nodes(true).filter(|node| node.status_updated_at >= since);
        heartbeats.inherit(lately.map(|node| node.id).inserted(), now.ms());
        let mut leader = Leader {
            tenure: state.tenure(),
            seed: settings.seed,
            workers: Workers::new(state.tenure(), settings.follow_up_ns),
            // The state records when capacity was freed, so only evaluations that missed it are woken.
            blocked: BlockedEvals::new(state.capacity_freed(), state.index()),
            heartbeats,
            attention: Attention::default(),
            deployments: Deployments::default(),
            drainer: Drainer::new(state),
            waiting_updates: WaitingUpdates::default(),
            periodic: PeriodicJobs::new(state, now.wall_ns),
            wait_for_nodes: WaitForNodes::new(now.ticks_ns),
            orders: Vec::new(),
            under_way: BTreeSet::new(),
            done: VecDeque::new(),
        };
        leader.blocked.note_preemptors(state);
        state.evals().for_each(|eval| leader.note_eval(eval, now));
        state
            .deployments()
            .for_each(|deployment| leader.deployments.note(deployment, now.wall_ns, now.ticks_ns));
        leader
    }

    /// Takes the events that have led to `state`, each with its index. None may be left out. The other methods must be
    /// given the state that was last given here.
    pub fn on_events<'a>(&mut self, state: &State, events: impl Iterator<Item = (u64, &'a Event)>, now: Now) {
        self.blocked.note_quotas(state.table_index(Table::Namespaces));
        self.blocked.note_preemptors(state);
        self.blocked.note_volumes(state.volumes_freed_index());
        for (index, event) in events {
            match event {
                Event::Eval(eval) => self.note_eval(eval, now),
                Event::Node(node) => {
                    self.heartbeats.note(node.id, node.is_unreachable(), now.ms());
                    self.drainer.note(node);
                    if node.ready() {
                        self.blocked.freed(&node.computed_class, node.id, index);
                    }
                }
                Event::NodeRemoved(node) => {
                    self.blocked.node_removed(node.id);
                    self.heartbeats.forget(node.id);
                    self.drainer.forget(node.id);
                }
                Event::Alloc { alloc, freed: true, .. } => {
                    let class = state.node(alloc.node_id).map_or("", |node| &node.computed_class);
                    self.blocked.freed(class, alloc.node_id, index);
                }
                // Work that was given up as lost turns out to be done.
                Event::Alloc { alloc, .. }
                    if alloc.client_status == model::ClientStatus::Lost && alloc.is_last_attempt() =>
                {
                    self.blocked.needs_less(state, &alloc.job_key());
                }
                Event::Deployment(own) => self.deployments.note(own, written_ns(own), now.ticks_ns),
                Event::Job { key, .. } | Event::JobRemoved { key, .. } | Event::Launched(key) => {
                    self.periodic.note(state, key, now.wall_ns)
                }
                Event::Alloc { .. }
                | Event::AllocRemoved(_)
                | Event::DeploymentRemoved(_)
                | Event::Variable { .. }
                | Event::HostVolume { .. }
                | Event::Cause(_)
                | Event::Condition { .. }
                | Event::NodePool { .. }
                | Event::Acl { .. }
                | Event::Service { .. }
                | Event::Volume { .. }
                | Event::VolumeUse { .. }
                | Event::Plugin { .. }
                | Event::Tenure(_) => {}
            }
        }
    }

    fn note_eval(&mut self, eval: &std::sync::Arc<Evaluation>, now: Now) {
        self.workers.note(eval, now);
        self.blocked.note(eval);
    }

    /// A server has heard from a node.
    pub fn on_heard(&mut self, node: NodeId, now: Now) {
        if let Some(effect) = self.heartbeats.alive(node, now.ms()) {
            self.order_status(effect);
        }
    }

    /// Lets the timers run. Call it about ten times a second, unless the leader [is idle](Leader::is_idle).
    pub fn on_tick(&mut self, state: &State, now: Now) {
        self.workers.broker.tick(now.ms(), now.wall_ns);
        self.blocked.tick(now.ms());
        self.order_what_time_brings(state, now);
    }

    /// The next evaluation for a worker, if fewer than `workers` are busy and it is of a kind that they `take`.
    pub fn assign(
        &mut self,
        state: &State,
        workers: usize,
        take: impl Fn(&Evaluation) -> bool,
        now: Now,
    ) -> Option<Assignment> {
        let is_open = !state.scheduler_configuration().pause_eval_broker && self.workers.busy < workers;
        let take =
            |eval: &Evaluation| take(eval) && (!state.awaits_nodes() || state.may_schedule(&eval.job_key()));
        is_open.then(|| self.workers.assign(state, take, now)).flatten()
    }

    /// Takes an assignment back. Each has to come back once.
    pub fn on_verdict(&mut self, assignment: Assignment, verdict: Verdict, now: Now) {
        self.workers.on_verdict(assignment, verdict, now);
    }

    /// True if there is nothing that time alone could change.
    pub fn is_idle(&self, state: &State) -> bool {
        let counts = [self.workers.broker.known_count(), self.blocked.count(), self.deployments.count()];
        counts == [0; 3]
            && self.periodic.count() == 0
            && state.nodes().next().is_none()
            && !state.awaits_nodes()
            && self.attention.is_idle(state)
    }

    /// True while a node is being drained.
    pub fn is_draining(&self) -> bool {
        self.drainer.count() > 0
    }

    /// How many evaluations wait only for a worker.
    pub fn ready_count(&self) -> usize {
        self.workers.broker.ready_count()
    }

    /// The sizes of its queues, under the names of their metrics.
    pub fn gauges(&self) -> [(&'static str, usize); 9] {
        let broker = &self.workers.broker;
        [
            ("nomad.broker.total_ready", broker.ready_count()),
            ("nomad.broker.total_unacked", self.workers.busy),
            ("nomad.broker.total_pending", broker.behind_count()),
            ("nomad.broker.total_waiting", broker.later_count()),
            ("nomad.broker.total_cancelable", broker.overtaken_count()),
            ("nomad.blocked_evals.total_blocked", self.blocked.count()),
            ("nomad.heartbeat.mass_silence", self.heartbeats.doubts_itself().into()),
            ("nomad.deployments.active", self.deployments.count()),
            ("nomad.periodic.tracked", self.periodic.count()),
        ]
    }
}

fn written_ns(deployment: &Deployment) -> i64 {
    if deployment.modify_time_ns == 0 { deployment.create_time_ns } else { deployment.modify_time_ns }
}
