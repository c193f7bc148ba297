//! `system gc` removes a running service's terminal allocations and their dead node.

use serde_json::{Value, json};
use tests::cluster::{Cluster, Setup, Times};

use crate::setups::servers::succeeds;
use crate::setups::tasks::{self, until};
use tests::bin;

#[tokio::test]
async fn terminal_allocations_and_their_dead_node_are_collected() {
    let setup = Setup { times: Times::WATCHFUL, ..Setup::default() };
    let mut cluster = Cluster::start_with(bin(), &std::env::temp_dir(), 1, 1, &setup).await.unwrap();
    tasks::run(&cluster, "web").await;
    let first = cluster.get(0, "/v1/allocations").await.unwrap()[0]["ID"].clone();
    cluster.put(0, &format!("/v1/allocation/{}/stop", first.as_str().unwrap()), &json!({})).await.unwrap();
    tasks::processes(&cluster, "web", &[false, true]).await;
    cluster.kill(1).unwrap();
    cluster.add_client("").unwrap();
    let moved = |alloc: &Value| alloc["NodeName"] == "client2" && alloc["ClientStatus"] == "running";
    until(&cluster, "/v1/allocations", |all| all.as_array().unwrap().iter().any(moved)).await;
    succeeds(&cluster, 0, &["system", "gc"]);
    for list in ["/v1/allocations", "/v1/nodes"] {
        let left = cluster.get(0, list).await.unwrap();
        assert_eq!(left.as_array().unwrap().len(), 1, "{left}");
    }
}
