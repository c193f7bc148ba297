//! State stays bounded under many registrations: terminal objects are collected and histories are capped.

use controllers::gc::{Ages, Thresholds, candidates};
use model::id::JobKey;
use model::{EvalStatus, Evaluation, Job, JobType, TaskGroup};
use state::Command;
use test_cluster::{Cluster, Setup};

const HOUR_NS: i64 = 3_600_000_000_000;

/// A cluster whose clock only the test moves.
fn cluster() -> Cluster {
    Cluster::new(Setup { start_ns: 1, step_ns: 0, ..Setup::default() })
}

/// Registers a job and completes its evaluation without placing anything.
fn register(cluster: &mut Cluster, id: &str, kind: JobType, priority: i64) {
    let group = TaskGroup { name: "g".into(), ..TaskGroup::default() };
    let eval = cluster.submit(Job {
        namespace: "default".into(),
        id: id.into(),
        kind,
        priority,
        task_groups: vec![group].into(),
        ..Job::default()
    });
    let done = Evaluation { status: EvalStatus::Complete, ..eval };
    cluster.apply(Command::UpdateEvals { tenure: 1, evals: vec![done] });
}

fn collect(cluster: &mut Cluster) -> usize {
    let mut removed = 0;
    loop {
        let [job_ns, eval_ns, batch_eval_ns, deployment_ns, node_ns] =
            [4, 1, 4, 1, 24].map(|hours| hours * HOUR_NS);
        let thresholds = Thresholds { job_ns, eval_ns, batch_eval_ns, deployment_ns, node_ns };
        let what = candidates(&cluster.state, &Ages::at(cluster.now_ns), &thresholds);
        if what.is_empty() {
            return removed;
        }
        removed += what.len();
        cluster.apply(Command::Collect { tenure: 1, what });
    }
}

#[test]
fn one_job_registered_over_and_over_stays_small() {
    let mut cluster = cluster();
    for priority in 0..2_000 {
        register(&mut cluster, "again", JobType::Service, 1 + priority % 100);
    }
    let key = JobKey::new("default", "again");
    assert!(cluster.state.evals_of_job(&key).count() <= 65);
    assert!(cluster.state.job_versions(&key).len() <= 7);
    assert_eq!(cluster.state.check(), Ok(()));
}

#[test]
fn finished_jobs_are_collected_once_they_are_old_enough_and_services_are_not() {
    let mut cluster = cluster();
    register(&mut cluster, "service", JobType::Service, 50);
    for number in 0..1_000 {
        register(&mut cluster, &format!("job-{number}"), JobType::Batch, 50);
    }
    assert_eq!(collect(&mut cluster), 0, "nothing is old enough");
    cluster.now_ns += 5 * HOUR_NS;
    register(&mut cluster, "fresh", JobType::Batch, 50);
    // Every evaluation but the fresh one, and the thousand jobs.
    assert_eq!(collect(&mut cluster), 2_001);
    assert_eq!(cluster.state.job_count(), 2);
    assert_eq!(cluster.state.check(), Ok(()));
}
