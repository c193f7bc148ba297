//! What a busy cluster still does for operators and watchers.

use tests::cluster::{Cluster, Setup, Times};

use super::liveness::start;

#[tokio::test]
async fn a_query_of_one_nodes_allocations_is_woken_only_by_those() {
    let (cluster, swarm) = start(Times::PATIENT).await;
    let place_on = async |number: usize| {
        let mut job = tests::job::raw_exec(&format!("on-{number}"), "service", 1, "/bin/true", &[]);
        let here = serde_json::json!([{ "LTarget": "${node.unique.id}", "Operand": "=", "RTarget": swarm.node(number) }]);
        job["Job"]["Constraints"] = here;
        cluster.put(0, "/v1/jobs", &job).await.unwrap();
        let allocs = format!("/v1/job/on-{number}/allocations");
        cluster.until(0, &allocs, |allocs| allocs[0]["ClientStatus"] == "running").await;
    };
    place_on(0).await;
    let index = &cluster.get(0, "/v1/job/on-0/allocations").await.unwrap()[0]["ModifyIndex"];
    let path = format!("/v1/node/{}/allocations?index={index}&wait=5m", swarm.node(1));
    let url = format!("{}{path}", cluster.address(0));
    let watcher = tokio::spawn(async { reqwest::get(url).await?.json::<serde_json::Value>().await });
    place_on(2).await;
    place_on(1).await;
    assert_eq!(watcher.await.unwrap().unwrap()[0]["JobID"], "on-1");
}

#[tokio::test]
async fn a_job_is_reverted_while_new_ones_wait_for_the_scheduler() {
    let setup = Setup { server_lines: "  eval_backlog_limit = 8\n".into(), ..Setup::default() };
    let cluster = Cluster::start_with(tests::bin(), &std::env::temp_dir(), 1, 0, &setup).await.unwrap();
    for version in ["0", "1"] {
        let job = tests::job::raw_exec("web", "service", 1, "/bin/true", &[version]);
        cluster.put(0, "/v1/jobs", &job).await.unwrap();
    }
    let pause = serde_json::json!({ "PauseEvalBroker": true });
    cluster.put(0, "/v1/operator/scheduler/configuration", &pause).await.unwrap();
    for number in 0.. {
        assert!(number < 100, "the backlog holds no job back");
        if cluster.put(0, "/v1/jobs", &tests::job::unplaceable(&format!("j{number}"))).await.is_err() {
            break;
        }
    }
    let back = serde_json::json!({ "JobID": "web", "JobVersion": 0 });
    cluster.put(0, "/v1/job/web/revert", &back).await.unwrap();
    assert_eq!(cluster.get(0, "/v1/job/web").await.unwrap()["Version"], 2);
}
