//! What it costs to keep a large state: memory, a snapshot, a restart, and a follower that starts from nothing.

use std::time::{Duration, Instant};

use anyhow::{Context, ensure};

use super::Load;
use crate::report::{Figure, short};
use crate::swarm::Fleet;

const TIMEOUT: Duration = Duration::from_secs(300);

/// For servers at rest.
pub(super) fn memory(fleet: &Fleet, load: &Load) -> Figure {
    let what = format!("memory of a server for each of {} allocations", load.allocs());
    Figure::cost(what, fleet.cluster.largest_memory_mib() * 1024.0 / load.allocs() as f64, "KiB")
        .beside("everything else in the process included")
}

/// Measures snapshot time and restart time for this state.
pub(crate) async fn keep(fleet: &mut Fleet, load: &Load) -> anyhow::Result<Vec<Figure>> {
    let allocs = load.allocs();
    let leader = fleet.cluster.leader().await?;
    let client = reqwest::Client::builder().timeout(TIMEOUT).build()?;
    let start = Instant::now();
    let url = format!("{}/v1/operator/snapshot", fleet.cluster.address(leader));
    let saved = client.get(url).send().await?.error_for_status()?.bytes().await?;
    let saving = start.elapsed().as_secs_f64();
    let restart = restart(fleet, false).await?;
    Ok(vec![
        Figure::cost(format!("snapshot of {allocs} allocations, saved over HTTP"), saving, "s")
            .beside(format!("{} MB", short(saved.len() as f64 / 1e6))),
        Figure::cost(format!("restart of a server with {allocs} allocations"), restart, "s"),
    ])
}

/// Measures how long a follower that has lost its data takes to get the state.
pub(super) async fn catch_up(fleet: &mut Fleet, load: &Load) -> anyhow::Result<Figure> {
    let what = format!("an empty follower gets {} allocations", load.allocs());
    Ok(Figure::cost(what, restart(fleet, true).await?, "s"))
}

/// Kills a follower, or the only server. Returns the seconds from its start until it is as new as the leader was.
async fn restart(fleet: &mut Fleet, wiped: bool) -> anyhow::Result<f64> {
    let leader = fleet.cluster.leader().await?;
    let wanted = index(fleet, leader).await?;
    let follower = (0..fleet.servers).find(|server| *server != leader).unwrap_or(leader);
    fleet.cluster.kill(follower)?;
    if wiped {
        fleet.cluster.wipe(follower)?;
    }
    let start = Instant::now();
    fleet.cluster.spawn(follower)?;
    while !index(fleet, follower).await.is_ok_and(|index| index >= wanted) {
        ensure!(start.elapsed() < TIMEOUT, "a restarted server did not catch up within {TIMEOUT:?}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    Ok(start.elapsed().as_secs_f64())
}

/// The index of a server's last change to an allocation.
async fn index(fleet: &Fleet, server: usize) -> anyhow::Result<u64> {
    let url = format!("{}/v1/allocations?stale&per_page=1", fleet.cluster.address(server));
    let answer = fleet.cluster.client().get(url).send().await?.error_for_status()?;
    Ok(answer.headers().get("x-nomad-index").context("an answer has an index")?.to_str()?.parse()?)
}
