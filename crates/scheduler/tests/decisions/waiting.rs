//! Jobs that wait for other jobs.

use controllers::autoscale::{Pause, Policy, Survey};
use model::job::ScalingPolicy;
use model::{AllocUpdate, ClientStatus, Job, JobKey, JobStatus, JobType, Node};
use serde_json::json;
use test_cluster::Cluster;

use crate::fixtures::{job, one_node, with_one_node};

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
    let mut cluster = with_one_node();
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
    end(&mut cluster, &waiter, ClientStatus::Failed);
    // A forced run of the failed job has to find it.
    assert!(!may_be_collected(&cluster));
    cluster.register(Job { stop: true, ..batch("load", &["schema"]) });
    assert!(may_be_collected(&cluster));
}

#[test]
fn a_version_that_would_wait_cannot_rename_a_running_group() {
    let mut cluster = with_one_node();
    let key = cluster.register(batch("load", &[]));
    let mut renamed = batch("load", &["schema"]);
    renamed.task_groups[0].name = "h".into();
    cluster.register(renamed.clone());
    assert_eq!(cluster.state.job(&key).unwrap().version, 0);
    end(&mut cluster, &key, ClientStatus::Complete);
    cluster.register(renamed);
    assert_eq!(cluster.state.job(&key).unwrap().version, 1);
}

#[test]
fn a_cycle_is_refused_and_shown() {
    let mut cluster = with_one_node();
    cluster.register(batch("a", &["other", "b"]));
    cluster.register(batch("b", &["c"]));
    let cycle = |job| cluster.state.dependency_cycle(&job).unwrap_or_default();
    assert_eq!(cycle(batch("c", &["a"])), "depends_on would form a cycle: c -> a -> b -> c");
    assert_eq!(cycle(batch("d", &["d"])), "depends_on would form a cycle: d -> d");
    assert_eq!(cycle(batch("d", &["a", "b"])), "");
    let refused = cluster.register(batch("c", &["a"]));
    assert!(cluster.state.job(&refused).is_none());
}

#[test]
fn a_system_job_is_told_which_node_lacks_room() {
    let mut cluster = with_one_node();
    let mut small = Node { name: "small".into(), ..one_node() };
    small.resources.memory_mb = 100;
    cluster.add_node(small);
    let key = cluster.register(Job { kind: JobType::Sysbatch, ..batch("load", &[]) });
    end(&mut cluster, &key, ClientStatus::Complete);
    let group = scheduler::explain::explain(&cluster.state, cluster.state.job(&key).unwrap()).remove(0);
    let nearest: Vec<_> = group.nearest.iter().map(|node| &node.node_name).collect();
    assert!(group.best.is_empty() && nearest == ["small"], "{group:?}");
}

#[test]
fn a_node_that_distinct_hosts_excludes_is_not_said_to_lack_room() {
    let mut cluster = with_one_node();
    let group = json!({"Name": "g", "Count": 2, "Tasks": [{"Name": "t", "Driver": "raw_exec"}]});
    let apart = json!({"ID": "apart", "Constraints": [{"Operand": "distinct_hosts"}], "TaskGroups": [group]});
    let key = cluster.register(job(&apart).unwrap());
    let group = scheduler::explain::explain(&cluster.state, cluster.state.job(&key).unwrap()).remove(0);
    assert!(group.nearest.is_empty() && group.rules.last().unwrap().rule == "distinct_hosts", "{group:?}");
}

#[test]
fn each_group_is_explained_as_if_it_alone_got_one_more() {
    let mut cluster = with_one_node();
    let resources = json!({"MemoryMB": one_node().resources.memory_mb * 2 / 3});
    let group = |name| json!({"Name": name, "Count": 0, "Tasks": [{"Name": "t", "Driver": "raw_exec", "Resources": resources}]});
    let both = json!({"ID": "both", "Constraints": [{"Operand": "distinct_hosts"}], "TaskGroups": [group("a"), group("b")]});
    let key = cluster.register(job(&both).unwrap());
    let groups = scheduler::explain::explain(&cluster.state, cluster.state.job(&key).unwrap());
    assert!(groups[0].best.len() == 1 && groups[0].best == groups[1].best, "{groups:?}");
}

#[test]
fn the_autoscaler_does_not_run_finished_work_again() {
    let mut cluster = with_one_node();
    let mut load = batch("load", &[]);
    load.task_groups[0].count = 2;
    let key = cluster.register(load);
    let mut stored = ScalingPolicy { max: Some(4), ..ScalingPolicy::default() };
    let check = json!({"a": {"query": "avg_cpu", "strategy": {"pass-through": {}}}});
    stored.policy.insert("check".into(), check);
    let policy = Policy::read(&stored).unwrap();
    let paused = |cluster: &Cluster| {
        Survey::of(&cluster.state, cluster.state.job(&key).unwrap()).pause("g", &policy, 0)
    };
    assert_eq!(paused(&cluster), None);
    end(&mut cluster, &key, ClientStatus::Complete);
    assert_eq!(paused(&cluster), Some(Pause::WorkFinished));
}
