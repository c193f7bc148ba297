//! Jobs that wait for other jobs.

use model::{AllocUpdate, ClientStatus, Job, JobKey, JobStatus};
use serde_json::json;

use crate::cluster::{Cluster, job};

fn batch(id: &str, needs: &[&str]) -> Job {
    let needs: Vec<_> = needs.iter().map(|job| json!({"Job": job, "Condition": "complete"})).collect();
    let group = json!({"Name": "g", "ReschedulePolicy": {"Attempts": 0}, "Tasks": [{"Name": "t", "Driver": "raw_exec"}]});
    job(&json!({"ID": id, "Type": "batch", "DependsOn": needs, "TaskGroups": [group]})).unwrap()
}

fn end(cluster: &mut Cluster, key: &JobKey, client_status: ClientStatus) {
    let id = cluster.state.allocs_of_job(key).find(|alloc| !alloc.terminal()).unwrap().id;
    cluster.report(AllocUpdate { id, client_status, ..AllocUpdate::default() });
}

fn told(cluster: &Cluster, key: &JobKey) -> String {
    let notices = scheduler::explain::paced(&cluster.state, cluster.state.job(key).unwrap());
    notices.into_iter().map(|notice| notice.text).collect()
}

#[test]
fn a_job_says_what_it_waits_for_until_that_has_succeeded() {
    let mut cluster = Cluster::with_one_node();
    let waiter = cluster.register(batch("load", &["schema"]));
    let waits = "The job waits until job \"schema\" is complete.";
    assert_eq!(told(&cluster, &waiter), format!("{waits} That job does not exist yet."));
    let schema = cluster.register(batch("schema", &[]));
    end(&mut cluster, &schema, ClientStatus::Failed);
    assert_eq!(told(&cluster, &waiter), format!("{waits} That job has failed."));
    assert_eq!(cluster.state.job(&waiter).unwrap().status, JobStatus::Pending);

    cluster.register(Job { forced_ns: 1, ..batch("schema", &[]) });
    assert_eq!(
        (told(&cluster, &waiter), cluster.state.allocs_of_job(&waiter).count()),
        (waits.to_owned(), 0)
    );
    end(&mut cluster, &schema, ClientStatus::Complete);
    assert_eq!((told(&cluster, &waiter), cluster.state.allocs_of_job(&waiter).count()), (String::new(), 1));
    cluster.state.check().unwrap();

    let may_be_collected = |cluster: &Cluster| cluster.state.is_finished(cluster.state.job(&schema).unwrap());
    assert!(!may_be_collected(&cluster));
    end(&mut cluster, &waiter, ClientStatus::Complete);
    assert!(may_be_collected(&cluster));
}

#[test]
fn a_cycle_is_refused_and_shown() {
    let mut cluster = Cluster::with_one_node();
    cluster.register(batch("a", &["other", "b"]));
    cluster.register(batch("b", &["c"]));
    let cycle = |job| cluster.state.dependency_cycle(&job).unwrap_or_default();
    assert_eq!(cycle(batch("c", &["a"])), "depends_on would form a cycle: c -> a -> b -> c");
    assert_eq!(cycle(batch("d", &["d"])), "depends_on would form a cycle: d -> d");
    assert_eq!(cycle(batch("d", &["a", "b"])), "");
    let refused = cluster.register(batch("c", &["a"]));
    assert!(cluster.state.job(&refused).is_none());
}
