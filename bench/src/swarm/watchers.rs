//! Idle agents and fan-out: the cost of idle sessions, then an update for all agents at once.

use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use tests::cluster::Cluster;
use tests::job::raw_exec;

use super::fleet::{Fleet, until};
use crate::report::Figure;
use crate::statistics::{Times, ms};
use crate::wire::Wire;

/// Duration of the idle measurement.
const IDLE: Duration = Duration::from_secs(10);

/// Connects the agents to one server, measures them idle, then gives each an allocation.
pub(crate) async fn run(bin: &Path, dir: &Path, agents: usize) -> anyhow::Result<Vec<Figure>> {
    let cluster = Cluster::start(bin, dir, 1, 0).await?;
    let empty = cluster.largest_memory_mib();
    let fleet = Fleet::on(cluster, 1, agents).await?;
    tokio::time::sleep(IDLE / 2).await;
    let memory = (fleet.cluster.largest_memory_mib() - empty) * 1024.0 / agents as f64;
    let cpu = fleet.server_cpu();
    tokio::time::sleep(IDLE).await;
    let idle = (fleet.server_cpu() - cpu) / IDLE.as_secs_f64() * 100.0;
    let nodes = fleet.cluster.get(0, "/v1/nodes").await?;
    let down = nodes.as_array().into_iter().flatten().filter(|node| node["Status"] != "ready").count();
    let body = raw_exec("everywhere", "system", 1, "/bin/true", &[]).to_string();
    let mut wire = Wire::connect(&fleet.cluster.address(0)).await?;
    let start = Instant::now();
    wire.put("/v1/jobs", body.as_bytes()).await?.success()?;
    let observations = fleet.swarm.observations();
    until("an allocation at each agent", || observations.count() >= agents).await?;
    let delivery = observations
        .observed_allocs()
        .into_values()
        .map(|sighting| sighting.seen.saturating_duration_since(start));
    let delivery = Times::new(delivery.collect());
    until("an allocation running on each agent", || {
        observations.counters.acknowledged.load(Ordering::Relaxed) >= agents as u64
    })
    .await?;
    let p99 = delivery.quantile(0.99).as_secs_f64() * 1e3;
    Ok(vec![
        Figure::cost(format!("memory for each of {agents} watching agents"), memory, "KiB")
            .beside("a node's own rows included"),
        Figure::cost(format!("submit -> one allocation at each of {agents} agents, p99"), p99, "ms")
            .beside(format!("p50 {}", ms(delivery.quantile(0.5))))
            .beside("placing all of them included"),
        Figure::cost(
            format!("{agents} agents, a heartbeat each third of a second: CPU"),
            idle,
            "% of a core",
        )
        .beside(format!("{down} falsely down")),
    ])
}
