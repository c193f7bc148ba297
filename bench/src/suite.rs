//! Runs the full suite.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use tests::cluster::Cluster;

use crate::report::{Figure, Report};
use crate::swarm::Load;
use crate::{failover, latency, machine, parse, placing, reading, register, start, swarm};

#[derive(Debug, Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// Parent of the temporary directory for the servers' data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
    /// How long each load lasts, in seconds.
    #[arg(long, default_value_t = 10)]
    seconds: u64,
    /// Number of kills in the leader failover and node loss benchmarks.
    #[arg(long, default_value_t = 5)]
    kills: usize,
    /// Number of agents in the idle agent and fan-out benchmarks, and in the larger node loss cluster.
    #[arg(long, default_value_t = 1_000)]
    agents: usize,
    /// Existing allocations in the placement benchmark; a million takes about 4 GB.
    #[arg(long, default_value_t = 1_000_000)]
    allocs: usize,
}

/// Runs the benchmarks and prints each figure as soon as it is measured.
pub(crate) async fn run(plan: &Plan, report: &mut Report) -> anyhow::Result<()> {
    servers(plan, report).await?;
    agents(plan, report).await?;
    report.add(placing::run(&[10_000], plan.allocs)?);
    report.add([placing::pack(20_000)?]);
    report.add(parse::run(std::path::Path::new("tests/jobspecs"), Some(&plan.bin), None)?);
    Ok(())
}

async fn servers(plan: &Plan, report: &mut Report) -> anyhow::Result<()> {
    let (bin, dir) = (&plan.bin, &plan.dir);
    let disk = machine::disk(dir)?;
    report.machine(disk.to_string());
    report.machine(machine::loopback().await?);
    report.add([start::run(bin, dir).await?]);
    let mut cluster = Cluster::start(bin, dir, 3, 0).await?;
    let size = std::fs::metadata(bin)?.len() as f64 / 1e6;
    report.add([
        Figure::cost("14", "the binary", size, "MB").must(40.0).nomad(151.0),
        Figure::cost("14", "idle server", cluster.largest_memory_mib(), "MiB").must(40.0).nomad(83.0),
    ]);
    let leader = cluster.leader().await?;
    report.add(latency::run(&cluster.address(leader), 3_000, &disk).await?);
    let time = Duration::from_secs(plan.seconds);
    report.add(register::run(&cluster.addresses(), 256, time).await?);
    let reads = reading::Plan { jobs: 10_000, connections: 32, waiters: 1_000, time };
    report.add(reading::run(&cluster.address(leader), &reads).await?);
    report.add(failover::run(&mut cluster, plan.kills).await?);
    Ok(())
}

async fn agents(plan: &Plan, report: &mut Report) -> anyhow::Result<()> {
    let (bin, dir) = (&plan.bin, &plan.dir);
    report.add(swarm::single(bin, dir, 50).await?);
    report.add(swarm::watchers(bin, dir, plan.agents).await?);
    for agents in [10, plan.agents] {
        report.add(swarm::lost(bin, dir, agents, plan.kills).await?);
    }
    // The load with which Nomad was measured.
    report.add(swarm::many(bin, dir, 1, &Load { agents: 100, jobs: 20, count: 250 }).await?);
    Ok(())
}
