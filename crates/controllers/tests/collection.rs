//! State stays bounded under many registrations: terminal objects are collected and histories are capped.

use controllers::gc::{Ages, Thresholds, candidates};
use model::id::{EvalId, JobKey};
use model::{EvalStatus, Evaluation, FeatureLevel, Job, JobType, TaskGroup};
use state::{Command, Envelope, Outcome, State};
use uuid::Uuid;

const HOUR_NS: i64 = 3_600_000_000_000;

struct Leader {
    state: State,
    now_ns: i64,
    minted: u64,
}

impl Leader {
    fn new(level: FeatureLevel) -> Self {
        let mut leader = Leader { state: State::new(), now_ns: 1, minted: 0 };
        leader.apply(Command::BeginTenure { tenure: 1 });
        leader.apply(Command::RaiseFeatureLevel { tenure: 1, level });
        leader
    }

    fn apply(&mut self, command: Command) -> Outcome {
        let envelope = Envelope { trace: String::new(), now_ns: self.now_ns, command };
        self.state.apply(envelope).outcome
    }

    fn eval(&mut self, job: &str) -> Evaluation {
        self.minted += 1;
        let id = EvalId(Uuid::from_u64_pair(1, self.minted));
        Evaluation { id, namespace: "default".into(), job_id: job.into(), ..Evaluation::default() }
    }

    /// Registers a job and completes its evaluation without placing anything.
    fn register(&mut self, id: &str, kind: JobType, priority: i64) {
        let group = TaskGroup { name: "g".into(), ..TaskGroup::default() };
        let job = Job {
            namespace: "default".into(),
            id: id.into(),
            kind,
            priority,
            task_groups: vec![group].into(),
            ..Job::default()
        };
        let eval = self.eval(id);
        let done = Evaluation { status: EvalStatus::Complete, ..eval.clone() };
        let (job, eval) = (Box::new(job), Box::new(eval));
        self.apply(Command::RegisterJob {
            job,
            eval,
            enforce_index: None,
            preserve_counts: false,
            submission: None,
        });
        self.apply(Command::UpdateEvals { tenure: 1, evals: vec![done] });
    }

    fn collect(&mut self) -> usize {
        let mut removed = 0;
        loop {
            let [job_ns, eval_ns, batch_eval_ns, deployment_ns, node_ns] =
                [4, 1, 24, 1, 24].map(|hours| hours * 3_600_000_000_000);
            let thresholds = Thresholds { job_ns, eval_ns, batch_eval_ns, deployment_ns, node_ns };
            let what = candidates(&self.state, &Ages::at(self.now_ns), &thresholds);
            if what.is_empty() {
                return removed;
            }
            removed += what.len();
            self.apply(Command::Collect { tenure: 1, what });
        }
    }
}

#[test]
fn one_job_registered_over_and_over_stays_small() {
    let mut leader = Leader::new(FeatureLevel::KNOWN);
    for priority in 0..2_000 {
        leader.register("again", JobType::Service, 1 + priority % 100);
    }
    let key = JobKey::new("default", "again");
    assert!(leader.state.evals_of_job(&key).count() <= 65);
    assert!(leader.state.job_versions(&key).len() <= 7);
    assert_eq!(leader.state.check(), Ok(()));
}

#[test]
fn finished_jobs_are_collected_once_they_are_old_enough_and_services_are_not() {
    for level in [FeatureLevel::FIRST, FeatureLevel::KNOWN] {
        let mut leader = Leader::new(level);
        leader.register("service", JobType::Service, 50);
        for number in 0..1_000 {
            leader.register(&format!("job-{number}"), JobType::Batch, 50);
        }
        assert_eq!(leader.collect(), 0, "nothing is old enough");
        leader.now_ns += 5 * HOUR_NS;
        leader.register("fresh", JobType::Batch, 50);
        // Every evaluation but the fresh one, and the thousand jobs.
        assert_eq!(leader.collect(), 2_001);
        assert_eq!(leader.state.job_count(), 2);
        assert_eq!(leader.state.check(), Ok(()));
    }
}
