//! Leader failover: kills the leader under load, and measures the time until the next commit.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use parking_lot::Mutex;
use tests::cluster::Cluster;
use tests::eventually::measured;
use tokio::task::JoinSet;

use crate::report::Figure;
use tests::job::unplaceable;

/// Concurrent writers during a kill.
const WRITERS: usize = 8;
/// How long the load lasts before the kill, and after the first commit that follows it.
const CALM: Duration = Duration::from_secs(1);

type Acknowledged = Arc<Mutex<Vec<(Instant, String)>>>;

/// Kills the leader of an empty cluster. Fails if an acknowledged write is lost.
pub(crate) async fn run(cluster: &mut Cluster) -> anyhow::Result<Figure> {
    let acknowledged: Acknowledged = Arc::default();
    let leader = cluster.leader().await?;
    let survivors: Vec<_> =
        cluster.running_servers().into_iter().filter(|server| *server != leader).collect();
    let mut writers = JoinSet::new();
    for (writer, server) in survivors.iter().cycle().take(WRITERS).enumerate() {
        writers.spawn(write(cluster.address(*server), format!("kill-{writer}"), acknowledged.clone()));
    }
    tokio::time::sleep(CALM).await;
    let killed = Instant::now();
    cluster.kill(leader)?;
    // An acknowledgement just after the kill may still be the old leader's, so this write begins after it.
    let after = unplaceable("after");
    measured("a commit by the new leader", || cluster.put(survivors[0], "/v1/jobs", &after)).await?;
    let committed = Instant::now();
    tokio::time::sleep(CALM).await;
    writers.shutdown().await;
    let lost = lost(cluster, &acknowledged).await?;
    let mut times: Vec<_> = acknowledged.lock().iter().map(|(at, _)| *at).collect();
    let count = times.len();
    ensure!(lost == 0, "{lost} of {count} acknowledged writes are lost");
    times.push(committed);
    let gap = longest_gap(times, killed).context("no write was acknowledged before the kill")?;
    Ok(Figure::cost("leader killed -> next commit", gap.as_secs_f64(), "s")
        .beside(format!("none of {count} acknowledged writes lost")))
}

/// Registers jobs until it is aborted.
async fn write(address: String, prefix: String, acknowledged: Acknowledged) {
    let client = reqwest::Client::new();
    for number in 0..u64::MAX {
        let id = format!("{prefix}-{number}");
        let sent =
            client.put(format!("{address}/v1/jobs")).json(&unplaceable(&id)).timeout(Duration::from_secs(10));
        if sent.send().await.is_ok_and(|answer| answer.status().is_success()) {
            acknowledged.lock().push((Instant::now(), id));
        }
    }
}

/// The longest time without an acknowledgement that spans the kill.
fn longest_gap(mut times: Vec<Instant>, killed: Instant) -> Option<Duration> {
    let before = times.iter().copied().filter(|at| *at <= killed).max()?;
    times.retain(|at| *at >= before);
    times.sort_unstable();
    times.windows(2).map(|pair| pair[1] - pair[0]).max()
}

async fn lost(cluster: &Cluster, acknowledged: &Acknowledged) -> anyhow::Result<usize> {
    let leader = cluster.leader().await?;
    let url = format!("{}/v1/jobs?prefix=kill-", cluster.address(leader));
    let stored: serde_json::Value = reqwest::get(url).await?.json().await?;
    let stored: std::collections::BTreeSet<_> =
        stored.as_array().into_iter().flatten().filter_map(|stub| stub["ID"].as_str()).collect();
    let acknowledged = acknowledged.lock();
    Ok(acknowledged.iter().filter(|(_, id)| !stored.contains(id.as_str())).count())
}
