//! A leader on one thread, with its real state, controllers and tables. It has no HTTP, gRPC, raft or log.

use std::hint::black_box;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use controllers::heartbeat::HeartbeatTimes;
use controllers::leader::{Leader, Now, Settings, Verdict};
use model::id::Seed;
use model::{Evaluation, FeatureLevel};
use serde::{Deserialize, Serialize};
use state::{Command, Envelope, Outcome, State};
use uuid::Uuid;

pub(crate) const TENURE: u64 = 1;
/// Readers get a new state after this many commands, as when a busy log gathers them in one entry.
const COMMANDS_PER_ENTRY: u64 = 8;
/// No node misses a heartbeat by itself.
const HEARTBEATS: HeartbeatTimes =
    HeartbeatTimes { ttl_ms: 1 << 30, grace_ms: 1 << 30, failover_ms: 1 << 30 };

pub(crate) struct Server {
    pub(crate) state: State,
    pub(crate) now: Now,
    /// Readers hold it, so whatever a command changes is copied first.
    published: Arc<State>,
    leader: Leader,
    tables: tables::Loaded<Position>,
    dirty: tables::Rows,
    minted: u128,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Position(u64);

impl tables::Position for Position {
    fn index(&self) -> u64 {
        self.0
    }
}

impl Server {
    /// An empty server, whose tables replace those in `dir`.
    pub(crate) fn new(dir: &Path) -> anyhow::Result<Server> {
        if dir.exists() {
            std::fs::remove_dir_all(dir)?;
        }
        let now = Now { ticks_ns: 0, wall_ns: 1 << 60 };
        let mut state = State::new();
        let raise = Command::RaiseFeatureLevel { tenure: TENURE, level: FeatureLevel::KNOWN };
        for command in [Command::BeginTenure { tenure: TENURE }, raise] {
            state.apply(Envelope { trace: String::new(), now_ns: now.wall_ns, command });
        }
        let settings = Settings { heartbeats: HEARTBEATS, follow_up_ns: 1, seed: Seed(Uuid::max()) };
        Ok(Server {
            leader: Leader::new(&state, settings, now),
            published: Arc::new(state.clone()),
            tables: tables::open(dir, Duration::from_secs(600))?.0,
            dirty: state.row_keys().collect(),
            minted: 0,
            state,
            now,
        })
    }

    /// An id that is distributed like a random one.
    pub(crate) fn mint(&mut self) -> Uuid {
        self.minted += 1;
        Uuid::from_u128(self.minted.wrapping_mul(0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835))
    }

    /// Takes a request's body through the steps of admission that need only the job, and commits it.
    pub(crate) fn register(&mut self, body: &str) -> anyhow::Result<()> {
        let request: api::jobs::RegisterRequest = api::json::from_slice(body.as_bytes())?;
        let asked = request.job.context("the request has no job")?;
        black_box(asked.dropped_keys());
        let mut job = asked.in_region("global").into_model().map_err(|faults| anyhow!("{faults}"))?;
        ensure!(job.incomplete().is_none() && job.needs_consul().is_empty(), "the job is refused");
        job.validate().map_err(|faults| anyhow!("{faults}"))?;
        job.add_implied_constraints();
        black_box(job.warnings(false));
        ensure!(mistakes::review(&job).mistakes.is_empty(), "the job has a mistake");
        let eval = Evaluation {
            id: model::EvalId(self.mint()),
            namespace: job.namespace.clone(),
            job_id: job.id.clone(),
            kind: job.kind.clone(),
            priority: job.priority,
            ..Evaluation::default()
        };
        self.submit(Command::RegisterJob {
            job: Box::new(job),
            eval: Box::new(eval),
            enforce_index: None,
            preserve_counts: false,
            submission: None,
        })
    }

    /// Commits a command that must not be refused.
    pub(crate) fn submit(&mut self, command: Command) -> anyhow::Result<()> {
        match self.commit(command) {
            Outcome::Refused(refusal) => Err(anyhow!("{refusal}")),
            _ => Ok(()),
        }
    }

    /// Lets time pass, and commits what the controllers then order.
    pub(crate) fn tick(&mut self, time_ns: i64) {
        self.now.ticks_ns += time_ns;
        self.now.wall_ns += time_ns;
        self.leader.on_tick(&self.state, self.now);
        for order in self.leader.take_orders(&self.state, self.now) {
            self.commit(order.command);
            order.topic.into_iter().for_each(|topic| self.leader.on_done(topic, self.state.index()));
        }
    }

    /// Processes up to this many evaluations.
    pub(crate) fn schedule(&mut self, evals_max: usize) {
        for _ in 0..evals_max {
            let Some(assignment) = self.leader.assign(&self.state, 1, |_| true, self.now) else { return };
            let context = scheduler::Context { now_ns: self.now.wall_ns, seed: Seed(self.mint()) };
            self.published = Arc::new(self.state.clone());
            let draft = assignment.draft(&self.state, &context);
            let verdict = match draft.and_then(|draft| assignment.check(draft, &self.state)) {
                Ok(step) => Verdict::of(self.commit(step.command), step.trimmed),
                Err(verdict) => verdict,
            };
            self.leader.on_verdict(assignment, verdict, self.now);
        }
    }

    pub(crate) fn write_tables(&mut self) -> anyhow::Result<()> {
        self.published = Arc::new(self.state.clone());
        let dirty = std::mem::take(&mut self.dirty);
        Ok(self.tables.write(&self.published, Position(self.state.index()), &dirty)?)
    }

    fn commit(&mut self, command: Command) -> Outcome {
        let envelope = Envelope { trace: String::new(), now_ns: self.now.wall_ns, command };
        black_box(envelope.encode());
        let applied = self.state.apply(envelope);
        if applied.index.is_multiple_of(COMMANDS_PER_ENTRY) {
            self.published = Arc::new(self.state.clone());
        }
        self.dirty.extend(applied.dirty);
        let events = applied.events.iter().map(|event| (applied.index, event));
        self.leader.on_events(&self.state, events, self.now);
        applied.outcome
    }
}
