//! Runs the full suite, and compares Drover with Nomad where both can do the same work.

mod idle;
mod turn;

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use crate::program::Program;
use crate::report::{Figure, Report};
use crate::{logs, machine, mesh, placing, registrations, swarm, tasks};

const SECTIONS: [&str; 8] =
    ["servers", "registrations", "agents", "scheduler", "mesh", "logs", "tasks", "many"];

#[derive(Debug, Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// Nomad's binary. Its servers get the same work, in turns with Drover's.
    #[arg(long)]
    nomad: Option<PathBuf>,
    /// Parent of the temporary directory for the servers' data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
    /// How long each load lasts, in seconds.
    #[arg(long, default_value_t = 2)]
    seconds: u64,
    /// Turns of each program, whose median counts, and losses of a node.
    #[arg(long, default_value = "3")]
    turns: NonZeroUsize,
    /// Jobs in the list that is read.
    #[arg(long, default_value = "2000")]
    jobs: NonZeroUsize,
    /// Number of agents in the idle agent and fan-out benchmarks, and in the larger node loss cluster.
    #[arg(long, default_value_t = 300)]
    agents: usize,
    /// Existing allocations in the placement benchmark; a million takes about 4 GB.
    #[arg(long, default_value_t = 100_000)]
    allocs: usize,
    /// Jobs in the packing benchmark.
    #[arg(long, default_value_t = 20_000)]
    packed: usize,
    /// Services of 1,000 allocations in the large cluster.
    #[arg(long, default_value = "1000")]
    services: NonZeroUsize,
    /// Only these sections, comma-separated.
    #[arg(long, value_delimiter = ',', value_parser = SECTIONS, default_values = SECTIONS)]
    sections: Vec<String>,
    /// A Markdown page whose tables get the figures.
    #[arg(long)]
    page: Option<PathBuf>,
}

/// Runs the benchmarks and prints their figures on the way.
pub(crate) async fn run(plan: &Plan, report: &mut Report) -> anyhow::Result<()> {
    for section in SECTIONS.into_iter().filter(|section| plan.sections.iter().any(|name| name == section)) {
        report.section = section;
        measure(plan, report).await?;
        // A later section may fail, and this one has taken minutes.
        plan.page.iter().try_for_each(|page| report.put_tables(page))?;
    }
    Ok(())
}

async fn measure(plan: &Plan, report: &mut Report) -> anyhow::Result<()> {
    let (bin, dir) = (plan.bin.clone(), &plan.dir);
    match report.section {
        "servers" => servers(plan, report).await?,
        "registrations" => {
            let programs = registrations::Plan::of_suite(bin, plan.nomad.clone(), dir.clone(), plan.turns);
            registrations::run(&programs, report).await?;
        }
        "agents" => agents(plan, report).await?,
        "scheduler" => {
            report.add(placing::run(&[10_000], plan.allocs, Duration::from_secs(plan.seconds) / 5)?);
            report.add([placing::pack(plan.packed)?]);
        }
        "mesh" => {
            report.add(mesh::run(&mesh::Plan { bin, haproxy: "haproxy".into(), consul: "consul".into() })?)
        }
        "logs" => report.add(logs::run(&logs::Plan { bin }).await?),
        "tasks" => report.add(tasks::run(&bin, dir, 30).await?),
        _ => swarm::Many::of_suite(bin, dir.clone(), plan.services.get()).run(report).await?,
    }
    Ok(())
}

/// The benchmarks that need only a process and its HTTP API. The programs take turns, so that a slow minute of the
/// machine does not fall on one of them alone.
async fn servers(plan: &Plan, report: &mut Report) -> anyhow::Result<()> {
    report.machine(format!("{} cores", std::thread::available_parallelism()?));
    let disk = machine::disk(&plan.dir)?;
    report.machine(disk.to_string());
    report.machine(machine::loopback().await?);
    let (mut drover, mut nomad) = (Vec::new(), Vec::new());
    for number in 1..=plan.turns.get() {
        let programs = [
            (Some(Program::Drover(&plan.bin)), &mut drover),
            (plan.nomad.as_deref().map(Program::Nomad), &mut nomad),
        ];
        for (program, figures) in programs {
            let Some(program) = program else { continue };
            let turn = turn::run(program, plan, &disk).await?;
            for figure in &turn.figures {
                println!("turn {number}, {}: {figure}", program.name());
            }
            if let (1, Program::Nomad(_)) = (number, program) {
                report.machine(format!("Nomad {}; turns of each program: {}", turn.version, plan.turns));
            }
            figures.extend(turn.figures);
        }
    }
    report.add(Figure::medians(&drover, &nomad));
    Ok(())
}

async fn agents(plan: &Plan, report: &mut Report) -> anyhow::Result<()> {
    let (bin, dir) = (&plan.bin, &plan.dir);
    report.add(swarm::single(bin, dir, 50).await?);
    report.add(swarm::watchers(bin, dir, plan.agents).await?);
    for agents in [10, plan.agents] {
        report.add(swarm::lost(bin, dir, agents, plan.turns.get()).await?);
    }
    Ok(())
}
