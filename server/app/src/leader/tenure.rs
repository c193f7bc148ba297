//! A tenure is one run of the leader's controllers. It starts with `BeginTenure`, feeds them events in order, and drops
//! all their state when it ends.

use std::sync::Arc;
use std::time::Duration;

use controllers::blocked_evals::BlockedEvals;
use controllers::deployment::Deployments;
use controllers::eval_broker::{Delivery, EvalBroker};
use controllers::evaluations;
use futures::FutureExt;
use model::{Evaluation, Node};
use raft::Batch;
use runtime::Ticks;
use state::{Command, Event, Outcome, State};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::node_status::NodeStatuses;
use super::turns::Turns;
use super::worker::{self, Verdict};
use crate::metrics::timers;
use crate::{App, CommandError};

/// Batches buffered for the controllers. If they fall further behind, they are rebuilt from the current state.
const CAPACITY: usize = 16_384;
/// Interval at which timers are checked while there are any.
const TICK: Duration = Duration::from_millis(100);
/// Batching window for a burst of evaluations, because each wake-up takes CPU from the next request. One or two
/// isolated evaluations are handled at once.
const BATCH_WINDOW: Duration = Duration::from_millis(4);

/// Follows the leadership until the server stops; runs a tenure whenever this server leads.
pub(crate) async fn watch_leadership(app: Arc<App>, cancel: CancellationToken) {
    let mut leadership = app.leadership.clone();
    loop {
        let (is_leader, term) = {
            let now = leadership.borrow_and_update();
            (now.is_leader, now.term)
        };
        if is_leader {
            let lost = async {
                let mut leadership = leadership.clone();
                leadership.wait_for(|now| !now.is_leader || now.term != term).await.is_ok()
            };
            tokio::select! {
                () = cancel.cancelled() => return,
                still_there = lost => match still_there {
                    true => tracing::info!(term, "leadership lost"),
                    // The channel closed: raft has stopped, and the server is about to.
                    false => return,
                },
                () = serve_term(&app, term) => {}
            }
            timers::LEADERSHIP_LOST.add(1);
            continue;
        }
        tokio::select! {
            () = cancel.cancelled() => return,
            changed = leadership.changed() => if changed.is_err() { return },
        }
    }
}

/// Runs the tenures of one raft term, starting a new one whenever events were missed. Dropped when the term ends.
async fn serve_term(app: &Arc<App>, term: u64) {
    timers::LEADERSHIP_WON.add(1);
    tracing::info!(term, "leadership won");
    loop {
        match begin(app, term).await {
            Ok(tenure) => Tenure::run(app, tenure).await,
            Err(error) => {
                tracing::warn!(%error, "failed to start the leader's controllers; will retry");
                tokio::time::sleep(TICK).await;
                continue;
            }
        }
        tracing::warn!("controllers missed events; rebuilding them from the current state");
    }
}

/// Commits a new tenure number, which fences off pending commands of all earlier tenures, including this server's.
/// After a snapshot restore, the state may hold a number higher than the term.
async fn begin(app: &Arc<App>, term: u64) -> Result<u64, CommandError> {
    let _timing = timers::BEGIN_TENURE.start();
    let tenure = term.max(app.state().tenure() + 1);
    let committed = app.propose(Command::BeginTenure { tenure }).await?;
    match committed.outcome {
        Outcome::Refused(refusal) => Err(CommandError::Refused(refusal.to_string())),
        _ => {
            super::feature_level::begin(app, term, tenure).await?;
            super::settings::write(app).await.map(|()| tenure)
        }
    }
}

/// Commits a controller's command. Retries while the queue is full, because controllers report an unblocked evaluation
/// only once.
pub(super) async fn commit(app: Arc<App>, command: Command, what: &'static str) {
    loop {
        match app.propose(command.clone()).await {
            // The next leader re-examines the whole state.
            Ok(_) | Err(CommandError::NotLeader) => return,
            Err(CommandError::Busy) => tokio::time::sleep(TICK).await,
            Err(error) => {
                tracing::warn!(%error, what, "failed to commit controller command");
                return;
            }
        }
    }
}

struct Tenure<'a> {
    app: &'a Arc<App>,
    tenure: u64,
    broker: EvalBroker,
    blocked: BlockedEvals,
    nodes: NodeStatuses,
    deployments: Deployments,
    turns: Turns,
    /// The state after the last batch that the controllers were fed.
    seen: Arc<State>,
    /// Number of evaluations that workers are processing.
    busy: usize,
    /// When evaluations were last ready for delivery.
    last_ready: Ticks,
    done: mpsc::UnboundedSender<(Delivery, Verdict)>,
    /// Background tasks, aborted when the tenure ends.
    work: tokio::task::JoinSet<()>,
}

impl Drop for Tenure<'_> {
    fn drop(&mut self) {
        self.app.leader.backlog.forget();
    }
}

impl<'a> Tenure<'a> {
    /// Runs until the subscription has missed a batch.
    async fn run(app: &'a Arc<App>, number: u64) {
        let mut batches = app.raft.subscribe(CAPACITY);
        if batches.start().tenure() != number {
            // A snapshot was restored after the tenure began.
            return;
        }
        let (done, mut verdicts) = mpsc::unbounded_channel();
        let mut tenure = Tenure::rebuilt(app, number, batches.start(), done);
        tenure.work.spawn(super::gc::run(app.clone(), number).boxed());
        tenure.work.spawn(super::feature_level::run(app.clone(), number).boxed());
        tenure.work.spawn(super::keys::run(app.clone()).boxed());
        tenure.work.spawn(super::locks::run(app.clone(), number).boxed());
        tenure.work.spawn(super::periodic::run(app.clone(), number).boxed());
        tenure.work.spawn(super::drainer::run(app.clone(), number).boxed());
        tenure.work.spawn(super::volumes::run(app.clone(), number).boxed());
        tenure.work.spawn(super::autopilot::run(app.clone()).boxed());
        tenure.work.spawn(super::autoscaler::run(app.clone()).boxed());
        tenure.work.spawn(super::backups::run(app.clone()).boxed());
        tenure.work.spawn(super::replication::run(app.clone()).boxed());
        tenure.work.spawn(super::turns::run(app.clone(), number, tenure.turns.subscribe()).boxed());
        let mut interval = tokio::time::interval(TICK);
        interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
        let mut is_idle = false;
        loop {
            // Any other event may start a timer, so only a tick can find that there is none.
            let is_ticking = !std::mem::take(&mut is_idle);
            tokio::select! {
                batch = batches.next() => match batch {
                    Ok(batch) => {
                        tenure.on_batch(&batch);
                        if tenure.broker.ready_count() > 0 && tenure.in_burst() {
                            batches.pause(BATCH_WINDOW);
                        }
                    }
                    Err(_) => return,
                },
                verdict = verdicts.recv() => if let Some((delivery, verdict)) = verdict { tenure.on_verdict(&delivery, verdict) },
                _ = interval.tick(), if is_ticking => {
                    tenure.on_tick();
                    is_idle = tenure.is_idle();
                }
                () = app.leader.liveness.reported(), if !is_ticking => {}
            }
            tenure.settle_evals();
            tenure.deliver();
            app.leader.backlog.note(tenure.seen.index(), tenure.broker.ready_count());
            while tenure.work.try_join_next().is_some() {}
        }
    }

    fn rebuilt(
        app: &'a Arc<App>,
        number: u64,
        state: &Arc<State>,
        done: mpsc::UnboundedSender<(Delivery, Verdict)>,
    ) -> Self {
        let _timing = timers::REBUILD.start();
        let mut tenure = Tenure {
            app,
            tenure: number,
            broker: EvalBroker::default(),
            blocked: BlockedEvals::new(state.capacity_freed(), state.index()),
            nodes: NodeStatuses::new(app.clone(), number, state),
            deployments: Deployments::default(),
            turns: Turns::default(),
            seen: state.clone(),
            busy: 0,
            last_ready: app.clock.ticks(),
            done,
            work: tokio::task::JoinSet::new(),
        };
        let now_ns = app.clock.now_ns();
        for eval in state.evals() {
            tenure.broker.note(eval, now_ns);
            // The state records when capacity was freed, so only evaluations that missed it are unblocked.
            tenure.blocked.note(eval);
        }
        for deployment in state.deployments() {
            tenure.deployments.note(deployment, now_ns, app.clock.ticks().as_ns());
            tenure.turns.note(deployment);
        }
        tenure
    }

    fn now_ms(&self) -> u64 {
        self.app.now_ms()
    }

    fn on_batch(&mut self, batch: &Batch) {
        self.seen = batch.state.clone();
        self.blocked.note_quotas(batch.state.table_index(state::Table::Namespaces));
        self.blocked.note_volumes(batch.state.volumes_freed_index());
        for (index, event) in &batch.events {
            match event {
                Event::Eval(eval) => self.on_eval(eval),
                Event::Node(node) => self.on_node(node, *index),
                Event::Alloc { alloc, freed: true, .. } => {
                    let class = batch.state.node(alloc.node_id).map(|node| node.computed_class.clone());
                    self.blocked.freed(&class.unwrap_or_default(), alloc.node_id, *index);
                }
                Event::Deployment(deployment) => {
                    let written_ns = match deployment.modify_time_ns {
                        0 => deployment.create_time_ns,
                        modified => modified,
                    };
                    self.deployments.note(deployment, written_ns, self.app.clock.ticks().as_ns());
                    self.turns.note(deployment);
                }
                Event::NodeRemoved(node) => {
                    self.blocked.node_removed(node.id);
                    self.nodes.forget(node.id);
                }
                Event::Alloc { .. }
                | Event::AllocRemoved(_)
                | Event::Job { .. }
                | Event::Launched(_)
                | Event::NodePool { .. }
                | Event::Acl { .. }
                | Event::Service { .. }
                | Event::Volume { .. }
                | Event::VolumeUse { .. }
                | Event::Plugin { .. }
                | Event::Tenure(_) => {}
            }
        }
        self.end_deployments();
    }

    /// Records that evaluations are ready. Returns true if others were ready just before.
    fn in_burst(&mut self) -> bool {
        let before = std::mem::replace(&mut self.last_ready, self.app.clock.ticks());
        self.last_ready.since(before) < 2 * BATCH_WINDOW
    }

    fn on_eval(&mut self, eval: &Arc<Evaluation>) {
        self.broker.note(eval, self.app.clock.now_ns());
        self.blocked.note(eval);
    }

    fn on_node(&mut self, node: &Node, index: u64) {
        self.nodes.note(node);
        if node.ready() {
            self.blocked.freed(&node.computed_class, node.id, index);
        }
    }

    /// Makes unblocked evaluations pending and cancels superseded ones. The broker sees both once they are applied.
    fn settle_evals(&mut self) {
        let now_ms = self.now_ms();
        while let Some(evals) = evaluations::settle(&mut self.blocked, &mut self.broker, now_ms) {
            self.spawn_command(
                Command::UpdateEvals { tenure: self.tenure, evals },
                "unblock or cancel evaluations",
            );
        }
    }

    fn on_verdict(&mut self, delivery: &Delivery, verdict: Verdict) {
        self.busy -= 1;
        match verdict {
            Verdict::Done => self.broker.ack(delivery),
            Verdict::Again => self.broker.nack(delivery, self.now_ms()),
        }
    }

    /// Hands out evaluations as long as workers are free.
    fn deliver(&mut self) {
        if self.app.state().scheduler_configuration().pause_eval_broker {
            return;
        }
        let workers = self.app.leader.workers.borrow();
        while self.busy < workers.count {
            let Some(delivery) =
                self.broker.deliver_if(self.now_ms(), |eval| workers.take(eval.kind.as_str()))
            else {
                return;
            };
            self.busy += 1;
            let (app, tenure, done) = (self.app.clone(), self.tenure, self.done.clone());
            self.work.spawn(
                async move {
                    let eval = delivery.eval.clone();
                    let verdict = match delivery.exhausted {
                        true => worker::fail(app, tenure, eval).await,
                        false => worker::process(app, tenure, eval).await,
                    };
                    // The receiver is gone once the tenure has ended.
                    let _ = done.send((delivery, verdict));
                }
                .boxed(),
            );
        }
    }

    fn on_tick(&mut self) {
        let now_ms = self.now_ms();
        self.broker.tick(now_ms, self.app.clock.now_ns());
        self.blocked.tick(now_ms);
        self.nodes.tick(now_ms);
        self.end_deployments();
        self.publish_gauges();
    }

    /// True if no controller has anything that time alone could change.
    fn is_idle(&self) -> bool {
        self.broker.known_count() + self.blocked.count() + self.deployments.count() == 0
            && self.seen.nodes().next().is_none()
            && self.app.leader.liveness.is_empty()
    }

    fn end_deployments(&mut self) {
        for effect in self.deployments.tick(&self.seen, self.app.clock.ticks().as_ns()) {
            let command = effect.command(self.tenure, self.app.seed());
            self.spawn_command(command, "advance a deployment");
        }
    }

    /// Commits a command in the background.
    fn spawn_command(&mut self, command: Command, what: &'static str) {
        self.work.spawn(commit(self.app.clone(), command, what).boxed());
    }

    fn publish_gauges(&self) {
        let gauge = |name: &str, value: usize| self.app.metrics.gauge(name, &[]).set(value as f64);
        gauge("nomad.broker.total_ready", self.broker.ready_count());
        gauge("nomad.broker.total_unacked", self.busy);
        gauge("nomad.broker.total_pending", self.broker.behind_count());
        gauge("nomad.broker.total_waiting", self.broker.later_count());
        gauge("nomad.broker.total_cancelable", self.broker.overtaken_count());
        gauge("nomad.blocked_evals.total_blocked", self.blocked.count());
        gauge("nomad.heartbeat.mass_silence", self.nodes.doubts_itself().into());
        gauge("nomad.deployments.active", self.deployments.count());
    }
}
