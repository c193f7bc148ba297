//! Services that record each start in a file, independently of what the servers report.

use std::fs;

use serde_json::Value;
use tests::cluster::{Cluster, Setup, Times};
use tests::eventually::eventually;
use tests::job::raw_exec;

use tests::bin;

/// A cluster with one client agent and the default timeout for disconnected nodes.
pub(crate) async fn cluster(servers: usize) -> Cluster {
    let setup = Setup {
        times: Times { raft_multiplier: Times::PATIENT.raft_multiplier, ..Times::USUAL },
        ..Setup::default()
    };
    Cluster::start_with(bin(), &std::env::temp_dir(), servers, 1, &setup).await.unwrap()
}

/// Starts a service and waits until it runs.
pub(crate) async fn run(cluster: &Cluster, job: &str) {
    let script = format!("echo $$ >> {}/{job}.starts; exec sleep 600", cluster.dir().display());
    let body = raw_exec(job, "service", 1, "/bin/sh", &["-c", &script]);
    eventually("a registration", || cluster.put(cluster.running_servers()[0], "/v1/jobs", &body)).await;
    processes(cluster, job, &[true]).await;
    until(cluster, &format!("/v1/job/{job}/deployment"), |found| found["Status"] == "successful").await;
}

/// Waits until the job has one start per entry of `alive`, and each process's liveness matches.
pub(crate) async fn processes(cluster: &Cluster, job: &str, alive: &[bool]) {
    eventually(&format!("the processes of {job}"), async || {
        let starts = fs::read_to_string(cluster.dir().join(format!("{job}.starts"))).unwrap_or_default();
        let lives =
            |pid| fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| line.starts_with(b"sleep"));
        let found: Vec<bool> = starts.lines().map(lives).collect();
        if found == alive { Ok(()) } else { Err(found) }
    })
    .await;
}

/// Waits until the first running server's response satisfies `holds`.
pub(crate) async fn until(cluster: &Cluster, path: &str, holds: impl Fn(&Value) -> bool) -> Value {
    cluster.until(cluster.running_servers()[0], path, holds).await
}
