//! Benchmarks with thousands of simulated client agents, which connect to server processes over real gRPC. The agents
//! run no tasks.

mod fleet;
mod lost;
mod many;
mod single;
pub(crate) mod ui;
mod watchers;

pub(crate) use fleet::{Fleet, until};
pub(crate) use many::Plan as Many;

use std::path::Path;

use crate::report::Figure;

/// Scheduling latency: one task at a time on an idle cluster.
pub(crate) async fn single(bin: &Path, dir: &Path, count: usize) -> anyhow::Result<Vec<Figure>> {
    let fleet = Fleet::start(bin, dir, 3, 10).await?;
    single::run(&fleet, count).await
}

/// Idle agents and fan-out: the cost of idle sessions, then one allocation for each agent.
pub(crate) async fn watchers(bin: &Path, dir: &Path, agents: usize) -> anyhow::Result<Vec<Figure>> {
    watchers::run(bin, dir, agents).await
}

/// Node loss: the time until a silent node's allocations run elsewhere.
pub(crate) async fn lost(
    bin: &Path,
    dir: &Path,
    agents: usize,
    rounds: usize,
) -> anyhow::Result<Vec<Figure>> {
    let setup = tests::cluster::Setup { times: lost::SHORT, ..Default::default() };
    let cluster = tests::cluster::Cluster::start_with(bin, dir, 3, 0, &setup).await?;
    let mut fleet = Fleet::on(cluster, 3, agents).await?;
    Ok(vec![lost::run(&mut fleet, rounds).await?])
}
