//! Servers as processes, and simulated client agents in this one.

use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::ensure;
use tests::cluster::{Cluster, Setup, Times};
use tests::swarm::{Options, Swarm};

/// Sessions that share a connection: thousands of agents in one process would run out of descriptors.
const PER_CONNECTION: usize = 50;
/// How long anything may take before the benchmark gives up.
const TIMEOUT: Duration = Duration::from_secs(600);
/// The shortest supported heartbeat timeouts, so that they do not dominate the measurement.
pub(super) const AWAY: Times = Times { silent_ms: 3_000, away_ms: 2_000, ..Times::USUAL };
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// A cluster and its agents.
pub(crate) struct Fleet {
    pub(crate) cluster: Cluster,
    pub(crate) swarm: Swarm,
    pub(crate) servers: usize,
}

impl Fleet {
    /// Starts both, and waits until every node is ready.
    pub(crate) async fn start(
        bin: &Path,
        dir: &Path,
        servers: usize,
        agents: usize,
    ) -> anyhow::Result<Fleet> {
        let setup = Setup { times: AWAY, ..Setup::default() };
        let cluster = Cluster::start_with(bin, dir, servers, 0, &setup).await?;
        Fleet::on(cluster, servers, agents).await
    }

    /// Adds agents to a cluster.
    pub(crate) async fn on(cluster: Cluster, servers: usize, agents: usize) -> anyhow::Result<Fleet> {
        Fleet::with(cluster, servers, Options { agents, ..Options::default() }).await
    }

    /// Like `on`, with further options of the agents.
    pub(crate) async fn with(cluster: Cluster, servers: usize, options: Options) -> anyhow::Result<Fleet> {
        let agents = options.agents;
        let options = Options {
            servers: (0..servers).map(|server| cluster.rpc_listens(server).to_string()).collect(),
            cpu: 10_000,
            memory_mb: 20_000,
            per_connection: PER_CONNECTION,
            ..options
        };
        let fleet = Fleet { swarm: Swarm::begin(options), cluster, servers };
        until("sessions of all agents", || {
            fleet.swarm.observations().counters.sessions.load(Ordering::Relaxed) >= agents as u64
        })
        .await?;
        fleet.cluster.await_ready_nodes(agents).await?;
        Ok(fleet)
    }

    /// Processor time of all servers so far, seconds.
    pub(crate) fn server_cpu(&self) -> f64 {
        crate::cpu_time::of_servers(&self.cluster)
    }
}

/// Polls until `done` or the timeout.
pub(crate) async fn until(what: &str, mut done: impl FnMut() -> bool) -> anyhow::Result<()> {
    let start = Instant::now();
    while !done() {
        ensure!(start.elapsed() < TIMEOUT, "{what} timed out after {TIMEOUT:?}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
