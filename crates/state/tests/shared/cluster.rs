//! A state with a leader and a clock, whose invariants are checked after each command.

use model::{EvalId, Evaluation, Job};
use state::{Command, Envelope, Outcome, State};
use uuid::Uuid;

pub(crate) struct Cluster {
    pub(crate) state: State,
    /// The time of the last command. Each command adds a nanosecond.
    pub(crate) now_ns: i64,
    minted: u64,
}

impl Cluster {
    pub(crate) fn new() -> Self {
        let mut cluster = Cluster { state: State::new(), now_ns: 1_000_000_000, minted: 0 };
        cluster.apply(Command::BeginTenure { tenure: 1 });
        cluster
    }

    pub(crate) fn apply(&mut self, command: Command) -> Outcome {
        let before = self.state.index();
        self.now_ns += 1;
        let envelope = Envelope { trace: String::new(), now_ns: self.now_ns, command };
        let outcome = self.state.apply(envelope).outcome;
        assert_eq!(self.state.index(), before + 1, "every command steps the index by one");
        self.state.check().unwrap();
        // The state must survive a round trip through its rows.
        let again = State::from_rows(self.state.rows()).unwrap();
        assert_eq!(again.rows().collect::<Vec<_>>(), self.state.rows().collect::<Vec<_>>());
        outcome
    }

    pub(crate) fn mint(&mut self) -> Uuid {
        self.minted += 1;
        Uuid::from_u64_pair(7, self.minted)
    }

    pub(crate) fn eval(&mut self, job: &str) -> Evaluation {
        Evaluation {
            id: EvalId(self.mint()),
            namespace: "default".into(),
            job_id: job.into(),
            priority: 50,
            ..Evaluation::default()
        }
    }

    pub(crate) fn register(&mut self, job: Job, enforce_index: Option<u64>) -> Outcome {
        let eval = Box::new(Evaluation { namespace: job.namespace.clone(), ..self.eval(&job.id) });
        self.apply(Command::RegisterJob {
            job: Box::new(job),
            eval,
            enforce_index,
            preserve_counts: false,
            submission: None,
        })
    }
}
