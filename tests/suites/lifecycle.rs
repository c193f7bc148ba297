//! Jobs from registration to their end, on a real cluster: two client agents, three servers or one.

mod agent_killed;
mod agent_outage;
mod agent_routes;
mod answers;
mod bad_input;
mod blocked;
mod catalogue;
mod cross_origin;
mod disk;
mod drain;
mod exec;
mod explain;
mod job_files;
mod job_meaning;
mod logs;
mod nodes;
mod periodic;
mod run;
mod same_responses;
mod shell;
mod templates;
mod trace;
mod whole_job;
mod without_consul;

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
