//! Large cluster: the time to place many allocations, and then that of each other step whose work grows with them.

mod keep;
mod moves;
mod work;

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use serde_json::json;
use tests::cluster::{Cluster, Setup, Times};
use tests::job::raw_exec;
use tests::swarm::Options;

use self::keep::keep;
use super::fleet::{AWAY, Fleet, until};
use crate::report::{Figure, Report, short};
use crate::wire::Wire;

/// Connections that register the jobs.
const WRITERS: usize = 16;

#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// Parent of the temporary directory for the servers' data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
    /// How many servers.
    #[arg(long, default_value_t = 3)]
    servers: usize,
    #[command(flatten)]
    load: Load,
    /// Mark a node down after three seconds of silence, not after the default of ten.
    #[arg(long)]
    short_heartbeats: bool,
    /// Let the agents report three events for each task, as real ones do.
    #[arg(long)]
    task_events: bool,
    /// Leave out the snapshot and the restarts.
    #[arg(long)]
    only_moves: bool,
    /// Instead of the later steps, let the servers come to rest for this many seconds, and measure them for as long.
    #[arg(long)]
    idle: Option<u64>,
}

/// The size of the load.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct Load {
    /// Simulated client agents; each fits 500 allocations.
    #[arg(long, default_value_t = 5_000)]
    pub(crate) agents: usize,
    /// Services.
    #[arg(long, default_value_t = 1_000)]
    pub(crate) jobs: usize,
    /// Allocations per service.
    #[arg(long, default_value_t = 1_000)]
    pub(crate) count: usize,
}

impl Plan {
    /// Three servers, and 200 allocations for each agent.
    pub(crate) fn of_suite(bin: PathBuf, dir: PathBuf, jobs: usize) -> Plan {
        let load = Load { agents: 5 * jobs, jobs, count: 1_000 };
        Plan {
            bin,
            dir,
            servers: 3,
            load,
            short_heartbeats: false,
            task_events: true,
            only_moves: false,
            idle: None,
        }
    }

    /// Runs all steps on one cluster, and reports each when it ends.
    pub(crate) async fn run(&self, report: &mut Report) -> anyhow::Result<()> {
        let setup =
            Setup { times: if self.short_heartbeats { AWAY } else { Times::USUAL }, ..Setup::default() };
        let cluster = Cluster::start_with(&self.bin, &self.dir, self.servers, 0, &setup).await?;
        let options =
            Options { agents: self.load.agents, task_events: self.task_events, ..Options::default() };
        let mut fleet = Fleet::with(cluster, self.servers, options).await?;
        let mut work = work::Work::begin(&fleet).await?;
        report.add(run(&fleet, &self.load).await?);
        report.add(work.for_each(&fleet, self.load.allocs() as u64, "placed").await?);
        report.add([keep::memory(&fleet, &self.load)]);
        if let Some(time) = self.idle.map(Duration::from_secs) {
            tokio::time::sleep(time).await;
            let before = fleet.server_cpu();
            tokio::time::sleep(time).await;
            let share = 100.0 * (fleet.server_cpu() - before) / time.as_secs_f64();
            report.add([Figure::cost("CPU of all servers at rest", share, "% of a core")]);
            return Ok(());
        }
        report.add(moves::drain(&fleet, &mut work).await?);
        report.add(moves::lose(&fleet, &mut work).await?);
        // Last, because a follower has no sessions after its restart.
        if !self.only_moves {
            report.add(keep(&mut fleet, &self.load).await?);
            if self.servers > 1 {
                report.add([keep::catch_up(&mut fleet, &self.load).await?]);
            }
        }
        Ok(())
    }
}

impl Load {
    fn allocs(&self) -> usize {
        self.jobs * self.count
    }

    fn words(&self) -> String {
        format!("{} services x {} allocations on {} agents", self.jobs, self.count, self.agents)
    }
}

/// Registers the jobs and waits until every allocation runs.
pub(crate) async fn run(fleet: &Fleet, load: &Load) -> anyhow::Result<Vec<Figure>> {
    let observations = fleet.swarm.observations();
    let addresses = fleet.cluster.addresses();
    let cpu = fleet.server_cpu();
    let start = Instant::now();
    let next = AtomicUsize::new(0);
    let writers = (0..WRITERS.min(load.jobs)).map(|writer| {
        let (next, address) = (&next, &addresses[writer % addresses.len()]);
        async move {
            let mut wire = Wire::connect(address).await?;
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                if number >= load.jobs {
                    return anyhow::Ok(());
                }
                let mut body =
                    raw_exec(&format!("many-{number}"), "service", load.count as u64, "/bin/true", &[]);
                // A drain then takes as long as the servers need, and not as long as the job asks for.
                body["Job"]["TaskGroups"][0]["Migrate"] =
                    json!({ "MaxParallel": load.count, "MinHealthyTime": "50ms" });
                wire.put("/v1/jobs", body.to_string().as_bytes()).await?.success()?;
            }
        }
    });
    futures::future::try_join_all(writers).await?;
    let registered = start.elapsed();
    until("every allocation at its agent", || observations.count() >= load.allocs()).await?;
    let placed = start.elapsed();
    let counted = |counter: &std::sync::atomic::AtomicU64| counter.load(Ordering::Relaxed) as usize;
    until("every allocation running", || counted(&observations.counters.acknowledged) >= load.allocs())
        .await?;
    let running = start.elapsed();
    let cpu = (fleet.server_cpu() - cpu) * 1e3 / load.allocs() as f64;
    let figure = |what: &str, time: Duration| {
        let what = format!("{}, {} servers: {what}", load.words(), fleet.servers);
        Figure::cost(what, time.as_secs_f64(), "s")
    };
    let rate = load.allocs() as f64 / placed.as_secs_f64();
    Ok(vec![
        figure("placed, durable and at the agents", placed)
            .beside(format!("registered after {} s", short(registered.as_secs_f64())))
            .beside(format!("{} allocations/s", short(rate))),
        figure("running, and the servers know", running)
            .beside(format!("{} living nodes marked down", fleet.cluster.nodes_marked_down())),
        Figure::cost("CPU time of all servers for each allocation", cpu, "ms"),
    ])
}
