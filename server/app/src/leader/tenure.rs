//! A tenure is one run of the leader's controllers. It starts with `BeginTenure`, drives [`Leader`], and drops all its
//! state and its tasks when it ends.

use std::sync::Arc;
use std::time::Duration;

use controllers::leader::{Assignment, Leader, Settings, Topic, Verdict};
use futures::future::{BoxFuture, FutureExt};
use runtime::Ticks;
use runtime::task::restarting;
use state::{Command, Event, Outcome, State};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::turns::Turns;
use super::{node_status, orders, worker};
use crate::metrics::timers;
use crate::{App, CommandError};

/// Batches buffered for the controllers. If they fall further behind, they are rebuilt from the current state.
const CAPACITY: usize = 16_384;
/// Interval at which timers are checked while there are any.
const TICK: Duration = Duration::from_millis(100);
/// Batching window for a burst of evaluations, because each wake-up takes CPU from the next request. One or two
/// isolated evaluations are handled at once.
const BATCH_WINDOW: Duration = Duration::from_millis(4);

/// The longest pause after a tick that took long, as for a large drain.
const TICK_MAX: Duration = Duration::from_secs(1);
/// Delay of the follow-up to an evaluation that reached its delivery limit, ns.
const FOLLOW_UP_NS: i64 = 60_000_000_000;

type Start = fn(Arc<App>, u64) -> BoxFuture<'static, ()>;

/// The leader's tasks that wait for other things than events and ticks. Each is given the tenure.
const TASKS: [(&str, Start); 13] = [
    ("cluster-ca", |app, _| crate::machines::keep_ca(app).boxed()),
    ("collection", |app, tenure| super::gc::run(app, tenure).boxed()),
    ("feature-level", |app, tenure| super::feature_level::run(app, tenure).boxed()),
    ("key-rotation", |app, _| super::keys::run(app).boxed()),
    ("locks", |app, tenure| super::locks::run(app, tenure).boxed()),
    ("volumes", |app, tenure| super::volumes::run(app, tenure).boxed()),
    ("restored-volumes", |app, tenure| super::restored_volumes::run(app, tenure).boxed()),
    ("autopilot", |app, _| super::autopilot::run(app).boxed()),
    ("consul", |app, _| crate::services::consul::look(app).boxed()),
    ("autoscaler", |app, _| super::autoscaler::run(app).boxed()),
    ("backups", |app, _| super::backups::run(app).boxed()),
    ("notifications", |app, _| super::notifications::run(app).boxed()),
    ("replication", |app, _| super::replication::run(app).boxed()),
];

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
                () = super::hand_over::run(&app) => {}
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

/// The end of a piece of the tenure's work.
enum Finished {
    Order(Option<Topic>),
    Assignment(Assignment, Verdict),
}

const IDLE_TICK: Duration = Duration::from_secs(5);

struct Tenure<'a> {
    app: &'a Arc<App>,
    leader: Leader,
    /// When evaluations were last ready for a worker.
    last_ready: Ticks,
    /// When the results of the servers' probes are next read, monotonic ns.
    probes_due_ns: i64,
    work: JoinSet<Finished>,
}

impl Drop for Tenure<'_> {
    fn drop(&mut self) {
        self.app.leader.backlog.forget();
        self.app.leader.findings.lock().clear();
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
        app.leader.liveness.clear();
        let settings =
            Settings { heartbeats: app.options.heartbeats, follow_up_ns: FOLLOW_UP_NS, seed: app.seed() };
        let leader = timers::REBUILD.time(|| Leader::new(batches.start(), settings, app.now()));
        let mut tenure =
            Tenure { app, leader, last_ready: app.clock.ticks(), probes_due_ns: 0, work: JoinSet::new() };
        let turns = Turns::default();
        batches.start().deployments().for_each(|deployment| turns.note(deployment));
        let _tasks = start_tasks(app, number, &turns);
        let mut interval = tokio::time::interval(TICK);
        interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
        let mut is_idle = false;
        loop {
            // Any other event may start a timer, so only a tick can find that there is none.
            let is_ticking = !std::mem::take(&mut is_idle);
            tokio::select! {
                batch = batches.next() => {
                    let Ok(batch) = batch else { return };
                    for (_, event) in &batch.events {
                        if let Event::Deployment(deployment) = event {
                            turns.note(deployment);
                        }
                    }
                    let events = batch.events.iter().map(|(index, event)| (*index, event));
                    let was_draining = tenure.leader.is_draining();
                    tenure.leader.on_events(&batch.state, events, app.now());
                    // A script that drains an empty node finds the drain complete with its next command.
                    if tenure.leader.is_draining() && !was_draining {
                        interval.reset_immediately();
                    }
                    if tenure.leader.ready_count() > 0 && tenure.in_burst() {
                        batches.pause(BATCH_WINDOW);
                    }
                }
                Some(finished) = tenure.work.join_next() => match finished {
                    Ok(Finished::Order(None)) => {}
                    Ok(Finished::Order(Some(topic))) => tenure.leader.on_done(topic, app.state().index()),
                    Ok(Finished::Assignment(own, verdict)) => tenure.leader.on_verdict(own, verdict, app.now()),
                    // The leader would wait for that work for ever, so the panic ends this tenure too.
                    Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
                    Err(_) => return,
                },
                _ = interval.tick(), if is_ticking => {
                    // The scheduler needs this thread too.
                    let pause = 4 * tenure.tick(batches.start());
                    if pause > TICK {
                        interval.reset_after(pause.min(TICK_MAX));
                    }
                    is_idle = tenure.leader.is_idle(batches.start()) && app.leader.liveness.is_empty();
                }
                () = app.leader.liveness.reported(), if !is_ticking => {}
                // A server may fail, join or leave without an event.
                () = tokio::time::sleep(IDLE_TICK), if !is_ticking => {}
            }
            tenure.start_work(batches.start());
            app.leader.backlog.note(batches.start().index(), tenure.leader.ready_count());
        }
    }

    /// Records that evaluations are ready. Returns true if others were ready just before.
    fn in_burst(&mut self) -> bool {
        let before = std::mem::replace(&mut self.last_ready, self.app.clock.ticks());
        self.last_ready.since(before) < 2 * BATCH_WINDOW
    }

    /// Returns how long it took.
    fn tick(&mut self, state: &State) -> Duration {
        let (app, leader) = (self.app, &mut self.leader);
        let (began, now, doubted) = (app.clock.ticks(), app.now(), leader.heartbeats.doubts_itself());
        node_status::report(&app.leader.liveness, leader, state, now);
        if now.ticks_ns >= self.probes_due_ns {
            self.probes_due_ns = now.ticks_ns + 1_000_000_000;
            leader.attention.note_servers(state, app.attention().server_faults(), now);
        }
        leader.on_tick(state, now);
        app.leader.findings.lock().clone_from(leader.attention.findings());
        node_status::log_doubt(doubted, leader.heartbeats.doubts_itself());
        leader.gauges().into_iter().for_each(|(name, value)| app.metrics.gauge(name, &[]).set(value as f64));
        app.clock.ticks().since(began)
    }

    fn start_work(&mut self, state: &State) {
        let now = self.app.now();
        for order in self.leader.take_orders(state, now) {
            let (app, topic) = (self.app.clone(), order.topic.clone());
            self.work.spawn(
                async move { orders::carry_out(&app, order).map(|()| Finished::Order(topic)).await }.boxed(),
            );
        }
        let workers = self.app.leader.workers.borrow();
        while let Some(own) =
            self.leader.assign(state, workers.count, |eval| workers.take(eval.kind.as_str()), now)
        {
            let app = self.app.clone();
            let work = async move {
                let verdict = worker::work(&app, &own).await;
                Finished::Assignment(own, verdict)
            };
            self.work.spawn(work.boxed());
        }
    }
}

/// They end when the set is dropped.
fn start_tasks(app: &Arc<App>, tenure: u64, turns: &Turns) -> JoinSet<()> {
    let mut tasks = JoinSet::new();
    for (name, start) in TASKS {
        let app = app.clone();
        tasks.spawn(restarting(name, move || start(app.clone(), tenure)));
    }
    let (app, active) = (app.clone(), turns.subscribe());
    tasks.spawn(restarting("turns", move || super::turns::run(app.clone(), tenure, active.clone())));
    tasks
}
