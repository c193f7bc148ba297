//! Nodes that fall silent and come back.

use tests::cluster::{Cluster, Setup, Times};
use tests::job::raw_exec;

use crate::setups::cluster::allocs;
use tests::bin;

#[tokio::test]
async fn allocations_of_a_lost_node_are_replaced() {
    let setup = Setup { times: Times::WATCHFUL, ..Setup::default() };
    let mut cluster = Cluster::start_with(bin(), &std::env::temp_dir(), 1, 2, &setup).await.unwrap();
    cluster.put(0, "/v1/jobs", &raw_exec("web", "service", 4, "/bin/sleep", &["600"])).await.unwrap();
    let running = allocs(&cluster, "web", "running", 4).await;
    let doomed = running.iter().filter(|alloc| alloc["NodeName"] == "client1").count();
    cluster.kill(1).unwrap();
    let survivors = allocs(&cluster, "web", "running", 4).await;
    let runs_on_the_other =
        |alloc: &&serde_json::Value| alloc["ClientStatus"] == "running" && alloc["NodeName"] == "client2";
    let all_moved =
        |all: &serde_json::Value| all.as_array().unwrap().iter().filter(runs_on_the_other).count() == 4;
    cluster.until(0, "/v1/job/web/allocations", all_moved).await;
    assert_eq!(survivors.len(), 4);
    allocs(&cluster, "web", "lost", doomed).await;
    cluster.spawn(1).unwrap();
    cluster.await_ready_nodes(2).await.unwrap();
}
