//! Servers with client agents, and the allocations of a job on them.

use serde_json::Value;
use tests::bin;
use tests::cluster::Cluster;

pub(crate) async fn cluster(servers: usize, clients: usize) -> Cluster {
    Cluster::start(bin(), &std::env::temp_dir(), servers, clients).await.unwrap()
}

/// Waits until `count` allocations of a job have this client status, and returns them.
pub(crate) async fn allocs(cluster: &Cluster, job: &str, status: &str, count: usize) -> Vec<Value> {
    let what = format!("{count} allocations of {job} {status}");
    let matching = |[all]: [Value; 1]| {
        let found: Vec<Value> =
            all.as_array().unwrap().iter().filter(|alloc| alloc["ClientStatus"] == status).cloned().collect();
        if found.len() == count { Ok(found) } else { Err(all) }
    };
    cluster.watch(0, &what, [&format!("/v1/job/{job}/allocations")], matching).await
}
