//! Periodic launches, tested with real commands.

use controllers::periodic::{LAUNCH_AGAIN_NS, PeriodicJobs};
use model::id::{EvalId, JobKey};
use model::{Evaluation, Job, JobType, PeriodicConfig, TaskGroup};
use state::{Command, JobOperation, Outcome, Refusal};
use test_cluster::{Checks, Cluster, Setup};
use uuid::Uuid;

const SECOND: i64 = 1_000_000_000;
const MINUTE: i64 = 60 * SECOND;

/// One leader with one job, `p`.
struct Leader {
    cluster: Cluster,
    clocks: PeriodicJobs,
    tenure: u64,
}

impl Leader {
    fn new() -> Self {
        let setup =
            Setup { checks: Checks::Invariants, start_ns: MINUTE / 2, step_ns: 0, ..Setup::default() };
        let cluster = Cluster::new(setup);
        Leader { clocks: PeriodicJobs::new(&cluster.state, cluster.now_ns), cluster, tenure: 1 }
    }

    fn apply(&mut self, command: Command) -> Outcome {
        let applied = self.cluster.commit(command);
        for event in applied.events {
            if let state::Event::Launched(key)
            | state::Event::Job { key, .. }
            | state::Event::JobRemoved { key, .. } = event
            {
                self.clocks.note(&self.cluster.state, &key, self.cluster.now_ns);
            }
        }
        applied.outcome
    }

    /// Simulates a leader change by rebuilding from the state.
    fn succeed(&mut self) {
        self.tenure += 1;
        self.apply(Command::BeginTenure { tenure: self.tenure });
        self.clocks = PeriodicJobs::new(&self.cluster.state, self.cluster.now_ns);
    }

    fn register(&mut self, change: impl FnOnce(&mut PeriodicConfig)) {
        let mut periodic = PeriodicConfig { spec: Some("* * * * *".into()), ..PeriodicConfig::default() };
        change(&mut periodic);
        let group = TaskGroup { name: "g".into(), count: 1, ..TaskGroup::default() };
        let job = Job {
            namespace: "default".into(),
            id: "p".into(),
            kind: JobType::Batch,
            periodic: Some(periodic),
            task_groups: vec![group].into(),
            ..Job::default()
        };
        let eval = Box::new(Evaluation::default());
        let (enforce_index, preserve_counts, submission) = (None, false, None);
        let job = Box::new(job);
        self.apply(Command::RegisterJob { job, eval, enforce_index, preserve_counts, submission });
    }

    fn launch(&mut self, tenure: Option<u64>, launch_ns: i64) -> Outcome {
        let eval_id = EvalId(Uuid::from_u64_pair(1, self.cluster.state.index()));
        let job = JobKey::new("default", "p");
        let operation = JobOperation::LaunchPeriodic { tenure, job, launch_ns, eval_id };
        self.apply(Command::OperateJob { operation })
    }

    /// Advances time and returns the launch timestamps.
    fn run_until(&mut self, now_ns: i64) -> Vec<i64> {
        self.cluster.now_ns = now_ns;
        let due = self.clocks.tick(now_ns, 100);
        for launch in &due {
            self.launch(Some(self.tenure), launch.launch_ns);
        }
        due.iter().map(|launch| launch.launch_ns / SECOND).collect()
    }

    fn children(&self) -> Vec<String> {
        self.cluster.state.jobs_with_prefix("default", "p/").map(|(job, _)| job.id.clone()).collect()
    }
}

#[test]
fn child_launches_at_its_scheduled_time() {
    let mut leader = Leader::new();
    leader.register(|_| ());
    assert_eq!(leader.clocks.next_tick(), Some(MINUTE));
    assert!(leader.run_until(MINUTE - 1).is_empty());
    assert_eq!(leader.run_until(MINUTE), [60]);
    assert_eq!(leader.run_until(2 * MINUTE - 1), [0; 0]);
    assert_eq!(leader.run_until(2 * MINUTE + 7), [120]);
    assert_eq!(leader.children(), ["p/periodic-120", "p/periodic-60"]);
    let child = leader.cluster.state.job(&JobKey::new("default", "p/periodic-60")).unwrap();
    assert_eq!((child.parent_id.as_str(), child.periodic.is_none()), ("p", true));
}

#[test]
fn missed_launches_collapse_into_one() {
    let mut leader = Leader::new();
    leader.register(|_| ());
    leader.succeed();
    assert_eq!(leader.run_until(10 * MINUTE + 5), [600]);
    // Repeating an applied launch has no effect.
    let again = leader.launch(Some(leader.tenure), 10 * MINUTE);
    assert_eq!(again, Outcome::Done);
    leader.succeed();
    assert_eq!(leader.run_until(10 * MINUTE + 30 * SECOND), [0; 0]);
    assert_eq!(leader.children(), ["p/periodic-600"]);
    let stale = leader.launch(Some(1), 11 * MINUTE);
    assert_eq!(stale, Outcome::Refused(Refusal::StaleTenure));
}

#[test]
fn a_launch_that_got_lost_is_repeated() {
    let mut leader = Leader::new();
    leader.register(|_| ());
    assert_eq!(leader.clocks.tick(MINUTE, 100).len(), 1);
    assert!(leader.clocks.tick(MINUTE + 1, 100).is_empty());
    assert_eq!(leader.clocks.tick(MINUTE + LAUNCH_AGAIN_NS, 100)[0].launch_ns, MINUTE);
}

#[test]
fn children_do_not_overlap_where_they_must_not() {
    let mut leader = Leader::new();
    leader.register(|periodic| periodic.prohibit_overlap = Some(true));
    leader.run_until(MINUTE);
    leader.run_until(2 * MINUTE);
    assert_eq!(leader.children(), ["p/periodic-60"]);
    // It was skipped, not missed.
    leader.succeed();
    assert_eq!(leader.run_until(2 * MINUTE + 30 * SECOND), [0; 0]);
    // A forced launch ignores `prohibit_overlap`.
    leader.launch(None, leader.cluster.now_ns);
    assert_eq!(leader.children(), ["p/periodic-150", "p/periodic-60"]);
    for child in leader.children() {
        let (namespace, id) =
            ("default".into(), EvalId(Uuid::from_u64_pair(2, leader.cluster.state.index())));
        let eval = Box::new(Evaluation { id, namespace, job_id: child.clone(), ..Evaluation::default() });
        leader.apply(Command::DeregisterJob {
            job: JobKey::new("default", &child),
            purge: true,
            eval,
            origin: None,
        });
    }
    leader.run_until(3 * MINUTE);
    assert_eq!(leader.children(), ["p/periodic-180"]);
}

#[test]
fn launches_stop_with_the_job() {
    let mut leader = Leader::new();
    leader.register(|_| ());
    leader.register(|periodic| periodic.enabled = Some(false));
    assert_eq!((leader.clocks.count(), leader.run_until(MINUTE).len()), (0, 0));
    // Times that passed while the job was disabled do not count as missed.
    leader.cluster.now_ns += SECOND;
    leader.register(|_| ());
    leader.succeed();
    assert_eq!(leader.run_until(MINUTE + 59 * SECOND), [0; 0]);
    let (job, eval) = (JobKey::new("default", "p"), Box::new(Evaluation::default()));
    leader.apply(Command::DeregisterJob { job: job.clone(), purge: false, eval: eval.clone(), origin: None });
    assert_eq!((leader.clocks.count(), leader.cluster.state.periodic_launch(&job)), (0, None));
    leader.register(|_| ());
    assert_eq!(leader.run_until(2 * MINUTE), [120]);
    leader.apply(Command::DeregisterJob { job, purge: true, eval, origin: None });
    assert_eq!(leader.clocks.count(), 0);
}

#[test]
fn multiple_crons_and_time_zone() {
    let mut leader = Leader::new();
    leader.register(|periodic| {
        periodic.spec = None;
        periodic.specs = vec!["0 1 * * *".to_owned(), "30 1 * * *".to_owned()].into();
        periodic.time_zone = Some("Asia/Tokyo".into());
    });
    // 01:00 in Tokyo is 16:00 of the day before.
    assert_eq!(leader.clocks.next_tick(), Some(16 * 60 * MINUTE));
    assert_eq!(leader.run_until(17 * 60 * MINUTE), [(16 * 60 + 30) * 60]);
}

#[test]
fn a_clock_that_was_ahead_holds_back_no_launch() {
    for new_leader in [false, true] {
        let mut leader = Leader::new();
        leader.register(|_| {});
        assert_eq!(leader.run_until(120 * MINUTE + SECOND).len(), 1);
        leader.cluster.now_ns = 50 * SECOND;
        if new_leader {
            leader.succeed();
        }
        assert!(leader.run_until(50 * SECOND).is_empty());
        for minute in [1, 2] {
            assert_eq!(leader.run_until(minute * MINUTE).len(), 1);
            assert!(
                leader
                    .cluster
                    .state
                    .job(&JobKey::new("default", &format!("p/periodic-{}", minute * 60)))
                    .is_some()
            );
        }
    }
}

#[test]
fn a_clock_that_was_behind_repeats_no_launch() {
    let mut leader = Leader::new();
    leader.register(|_| {});
    assert_eq!(leader.run_until(120 * MINUTE).len(), 1);
    for now_ns in [120 * MINUTE - SECOND, 120 * MINUTE, SECOND, 120 * MINUTE + 10 * SECOND] {
        assert!(leader.run_until(now_ns).is_empty(), "at {now_ns}");
    }
    assert_eq!(leader.run_until(121 * MINUTE).len(), 1);
}

#[test]
fn a_fixed_time_of_day_comes_once_when_the_clocks_change() {
    // Midnight in UTC on 28 March and 31 October 2027. Berlin's clocks change 60 minutes later.
    let (spring, autumn) = (1_806_192_000, 1_824_940_800);
    let minutes = |spec: &str, midnight: i64| -> Vec<i64> {
        let mut leader = Leader::new();
        leader.cluster.now_ns = midnight * SECOND;
        leader.register(|block| {
            (block.spec, block.time_zone) = (Some(spec.into()), Some("Europe/Berlin".into()))
        });
        let launches = (1..26 * 60).flat_map(|minute| leader.run_until(midnight * SECOND + minute * MINUTE));
        launches.map(|second| (second - midnight) / 60).collect()
    };
    assert_eq!(minutes("30 2 * * *", spring), [60, 1470]);
    assert_eq!(minutes("0 2 * * 0", spring), [60]);
    assert_eq!(minutes("30 2 * * *", autumn), [30, 1530]);
    assert_eq!(minutes("20,30 2 * * 0", autumn), [20, 30, 80, 90]);
}
