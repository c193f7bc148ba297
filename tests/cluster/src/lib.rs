//! A cluster in memory for tests: commands are applied to a state, and the scheduler is called directly.
//!
//! It has no process, no raft and no leader's loop. Time passes only when a command or the test moves it.

mod commands;
mod scheduling;

use model::FeatureLevel;
use state::{Applied, Command, Envelope, Event, Outcome, Seed, State};
use uuid::Uuid;

/// What a cluster checks after each command. Each variant includes those before it, and takes longer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Checks {
    Nothing,
    /// [`State::check`] passes.
    Invariants,
    /// The index has risen by one, and the state survives a round trip through its rows.
    Rows,
}

/// How a cluster begins. By default it has the newest level, checks nothing, and takes a millisecond for a command.
#[derive(Debug, Clone, Copy)]
pub struct Setup {
    pub level: FeatureLevel,
    pub checks: Checks,
    /// The time before the first command, ns since 1970.
    pub start_ns: i64,
    /// How far each command moves the clock.
    pub step_ns: i64,
}

impl Default for Setup {
    fn default() -> Self {
        Setup {
            level: FeatureLevel::KNOWN,
            checks: Checks::Nothing,
            start_ns: 1_000_000_000_000,
            step_ns: 1_000_000,
        }
    }
}

/// A state with a clock and a source of ids. Its first leader has the tenure 1.
pub struct Cluster {
    pub state: State,
    /// The time of the last command, ns since 1970. A test may move it.
    pub now_ns: i64,
    setup: Setup,
    minted: u64,
    events: Vec<Event>,
}

impl Default for Cluster {
    fn default() -> Self {
        Cluster::new(Setup::default())
    }
}

impl Cluster {
    pub fn new(setup: Setup) -> Self {
        let mut cluster =
            Cluster { state: State::new(), now_ns: setup.start_ns, setup, minted: 0, events: Vec::new() };
        cluster.apply(Command::BeginTenure { tenure: 1 });
        if setup.level != FeatureLevel::FIRST {
            cluster.apply(Command::RaiseFeatureLevel { tenure: 1, level: setup.level });
        }
        cluster
    }

    /// Applies a command, and keeps its events for [`Cluster::take_events`].
    pub fn apply(&mut self, command: Command) -> Outcome {
        let applied = self.commit(command);
        self.events.extend(applied.events);
        applied.outcome
    }

    /// Applies a command, and hands all its effects to the caller.
    ///
    /// # Panics
    /// One of the setup's checks fails.
    pub fn commit(&mut self, command: Command) -> Applied {
        let before = self.state.index();
        self.now_ns += self.setup.step_ns;
        let applied = self.state.apply(Envelope { trace: String::new(), now_ns: self.now_ns, command });
        if self.setup.checks >= Checks::Invariants {
            self.state.check().expect("the invariants hold");
        }
        if self.setup.checks >= Checks::Rows {
            assert_eq!(self.state.index(), before + 1, "every command steps the index by one");
            let again = State::from_rows(self.state.rows()).expect("the rows can be read");
            assert_eq!(again.rows().collect::<Vec<_>>(), self.state.rows().collect::<Vec<_>>());
        }
        applied
    }

    /// The events since the last call, in their order.
    pub fn take_events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events)
    }

    /// An id that is greater than all before it.
    pub fn mint(&mut self) -> Uuid {
        self.minted += 1;
        Uuid::from_u64_pair(0x0dd0, self.minted)
    }

    pub fn seed(&mut self) -> Seed {
        Seed(self.mint())
    }
}
