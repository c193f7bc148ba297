//! Seeded fault runs: `chaos --level processes --schedules 3 --seed 1 --time 40`. Prints each fault and, at the end,
//! how often each promise was checked. Exits with 1 if a promise was broken or never checked.
//!
//! `--level containers` runs against the compose cluster; `deploy/chaos` starts it and passes its addresses.
//!
//! `chaos --bugs` plants each bug in turn and exits with 1 if one is not found. It needs a build of the whole workspace
//! or the `planted` feature.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use clap::{Parser, ValueEnum};
use tests::chaos::bugs::{ATTEMPTS, BUG_SEARCHES, BugSearch};
use tests::chaos::containers::{self, Containers};
use tests::chaos::loopback::{self, Loopback};
use tests::chaos::outcome::Outcome;
use tests::chaos::site::Site;
use tests::chaos::{Kind, Plan, RATE, run};
use tests::invariant::Promise;
use tokio::signal::unix::{SignalKind, signal};

/// The shell's exit status for an interrupted program.
const INTERRUPTED: u8 = 130;

#[derive(Parser)]
#[command(about = "Injects faults into a cluster under load and checks Drover's promises")]
struct Arguments {
    /// Where the servers run. The letters b and d are aliases, in this order.
    #[arg(long, value_enum, default_value_t = Level::Processes)]
    level: Level,
    /// How many schedules, each with a cluster of its own.
    #[arg(long, default_value_t = 3)]
    schedules: u64,
    /// The seed of the first schedule; later ones count up.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// How long the faults of one schedule take, in seconds.
    #[arg(long, default_value_t = 40)]
    time: u64,
    /// Operations a second that the load attempts.
    #[arg(long, default_value_t = RATE as u32, value_parser = clap::value_parser!(u32).range(1..))]
    rate: u32,
    /// A run fails if fewer operations a second are answered before its first fault. Default: a quarter of --rate.
    #[arg(long)]
    min_rate: Option<u32>,
    /// Containers level: the faults to inject in turn, comma-separated. Default: all that the level has.
    #[arg(long, value_delimiter = ',', value_parser = fault_of_containers)]
    faults: Vec<Kind>,
    /// Only check the options, so that a script can do that before it starts a cluster.
    #[arg(long)]
    check_options: bool,
    /// A bug to plant in every process. Needs a build with planted bugs.
    #[arg(long)]
    planted: Option<String>,
    /// Plant every bug of this level, one after the other.
    #[arg(long, conflicts_with = "planted")]
    bugs: bool,
    /// The program under test. Default: drover next to this executable.
    #[arg(long)]
    bin: Option<PathBuf>,
    /// Where servers keep their data.
    #[arg(long)]
    dir: Option<PathBuf>,
    /// Where to write a report of one page, in Markdown. Only its summary is printed then.
    #[arg(long)]
    report: Option<PathBuf>,
    /// Containers level: HTTP addresses of the servers, comma-separated.
    #[arg(long, value_delimiter = ',')]
    addr: Vec<String>,
    /// Containers level: the servers' containers, in the same order.
    #[arg(long, value_delimiter = ',')]
    servers: Vec<String>,
    /// Containers level: the client agents' containers.
    #[arg(long, value_delimiter = ',')]
    clients: Vec<String>,
    /// Containers level: the Docker network of the cluster.
    #[arg(long, default_value = "")]
    network: String,
    /// Containers level: a command that recreates the service `{}` with an empty volume.
    #[arg(long, default_value = "")]
    wipe_command: String,
    /// Containers level: be the relay in a server's container, and nothing else.
    #[arg(long, exclusive = true)]
    relay: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Level {
    /// Processes on loopback behind a proxy.
    #[value(alias = "b")]
    Processes,
    /// The compose cluster.
    #[value(alias = "d")]
    Containers,
}

fn fault_of_containers(name: &str) -> anyhow::Result<Kind> {
    let names: Vec<_> = containers::KINDS.iter().map(Kind::to_string).collect();
    let position = names.iter().position(|known| known == name);
    position.map(|at| containers::KINDS[at]).with_context(|| format!("the faults are {}", names.join(", ")))
}

#[tokio::main]
async fn main() -> anyhow::Result<ExitCode> {
    // On a signal, dropping the run removes its processes and files.
    tokio::select! {
        ended = all_runs(Arguments::parse()) => ended,
        asked = asked_to_end() => asked.map(|()| ExitCode::from(INTERRUPTED)),
    }
}

async fn asked_to_end() -> anyhow::Result<()> {
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    Ok(())
}

async fn all_runs(arguments: Arguments) -> anyhow::Result<ExitCode> {
    if arguments.relay {
        return tests::fault::relay::run().await.map(|()| ExitCode::SUCCESS);
    }
    let planted = arguments.bugs || arguments.planted.is_some();
    ensure!(
        !planted || model::injected_faults::plant(None),
        "this build has no planted bugs: build it with --workspace"
    );
    ensure!(
        arguments.faults.is_empty() || arguments.level == Level::Containers,
        "--faults needs --level containers"
    );
    if let Some(path) = &arguments.report {
        let in_a_directory = std::path::absolute(path)?.parent().is_some_and(Path::is_dir);
        ensure!(
            in_a_directory && !path.is_dir(),
            "--report needs a file in a directory, not {}",
            path.display()
        );
    }
    if arguments.check_options {
        return Ok(ExitCode::SUCCESS);
    }
    if arguments.bugs {
        return find_all_bugs(&arguments).await;
    }
    let mut all = Outcome::default();
    let mut failed = Vec::new();
    let level = match arguments.level {
        Level::Processes => "processes",
        Level::Containers => "containers",
    };
    for seed in arguments.seed..arguments.seed + arguments.schedules {
        let plan = plan(&arguments, seed);
        let again = format!("--seed {seed} --time {} --rate {}", arguments.time, arguments.rate);
        let replay = match arguments.level {
            Level::Processes => {
                format!("{} --level {level} --schedules 1 {again}", std::env::current_exe()?.display())
            }
            Level::Containers => {
                let faults: Vec<_> = plan.steps.iter().map(|step| step.kind.to_string()).collect();
                format!("deploy/chaos {again} --faults {}", faults.join(","))
            }
        };
        println!("schedule {seed}, {} servers: {replay}", plan.servers);
        let outcome = match arguments.level {
            Level::Processes => schedule(&arguments, &plan, arguments.planted.clone()).await?,
            Level::Containers => compose(&arguments, &plan).await?,
        };
        let found = outcome.faults_found(f64::from(arguments.min_rate.unwrap_or(arguments.rate / 4)));
        if !found.is_empty() {
            failed.push(format!("schedule {seed} failed, {}; again with: {replay}", found.join(", ")));
        }
        all.add(&outcome);
    }
    println!("\n{}", if arguments.report.is_some() { all.summary() } else { all.to_string() });
    for failure in &failed {
        println!("{failure}");
    }
    if let Some(path) = &arguments.report {
        std::fs::write(path, report(level, &all, &failed))
            .with_context(|| format!("cannot write {}", path.display()))?;
        println!("\nThe whole report is in {}", path.display());
    }
    Ok(if failed.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn plan(arguments: &Arguments, seed: u64) -> Plan {
    let time = Duration::from_secs(arguments.time);
    let plan = match arguments.level {
        Level::Processes => Plan::draw(seed, loopback::KINDS, time),
        Level::Containers => {
            let kinds = if arguments.faults.is_empty() { containers::KINDS } else { &arguments.faults };
            let mut plan =
                Plan { servers: arguments.servers.len(), repeat_for: time, ..Plan::of(seed, kinds) };
            plan.steps.iter_mut().for_each(|step| step.length += containers::LEASE);
            plan
        }
    };
    Plan { rate: f64::from(arguments.rate), ..plan }
}

fn report(level: &str, all: &Outcome, failed: &[String]) -> String {
    let verdict = match failed {
        [] => "Every promise that can be checked here held.".to_owned(),
        failed => failed.iter().map(|line| format!("- {line}\n")).collect(),
    };
    format!("# Fault test of Drover {}, {level} level\n\n{verdict}\n\n{all}", runtime::DROVER_VERSION,)
}

async fn compose(arguments: &Arguments, plan: &Plan) -> anyhow::Result<Outcome> {
    ensure!(
        arguments.addr.len() == arguments.servers.len() && !arguments.servers.is_empty(),
        "--servers needs one container per address; use deploy/chaos"
    );
    let kinds: Vec<Kind> = plan.steps.iter().map(|step| step.kind).collect();
    let site = Containers {
        addresses: arguments.addr.clone(),
        servers: arguments.servers.clone(),
        clients: arguments.clients.clone(),
        network: arguments.network.clone(),
        wipe_command: arguments.wipe_command.clone(),
    };
    let mut outcome = go(site, plan).await?;
    outcome.promises.retain(|promise| containers::can_check(&kinds, *promise));
    Ok(outcome)
}

async fn schedule(arguments: &Arguments, plan: &Plan, planted: Option<String>) -> anyhow::Result<Outcome> {
    let options = loopback::Options {
        bin: arguments.bin.clone().map_or_else(tests::program::find, Ok)?,
        dir: arguments.dir.clone().unwrap_or_else(std::env::temp_dir),
        servers: plan.servers,
        clients: 10,
        planted,
        seed: plan.seed,
        backlog_max: 0,
    };
    go(Loopback::start(&options).await?, plan).await
}

async fn go<S: Site>(mut site: S, plan: &Plan) -> anyhow::Result<Outcome> {
    let outcome = run::run(&mut site, plan).await?;
    if outcome.verdict.violations() > 0 && !plan.stop_at_violation {
        for promise in Promise::ALL {
            outcome
                .verdict
                .of(promise)
                .messages
                .iter()
                .for_each(|message| println!("  {promise} broken: {message}"));
        }
        println!("  {}", site.traces());
    }
    println!(
        "  {} operations, {:.0}/s before the first fault, {} violations, {:.0} s",
        outcome.operations,
        outcome.slowest.unwrap_or(0.0),
        outcome.verdict.violations(),
        outcome.took.as_secs_f64()
    );
    Ok(outcome)
}

async fn find_all_bugs(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let mut table = Vec::new();
    let mut missed = 0;
    for search in BUG_SEARCHES {
        let began = Instant::now();
        let message = find_bug(arguments, search).await?;
        missed += u64::from(message.is_none());
        let message = message.unwrap_or_else(|| "NOT FOUND".into());
        table.push(format!("| {} | {:.0} s | {message} |", search.bug, began.elapsed().as_secs_f64()));
    }
    println!("\n| Planted bug | After | Found as |\n|---|---:|---|");
    table.iter().for_each(|line| println!("{line}"));
    Ok(if missed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the violation that exposed the bug, or `None` if it was not found.
async fn find_bug(arguments: &Arguments, search: &BugSearch) -> anyhow::Result<Option<String>> {
    for seed in arguments.seed..arguments.seed + ATTEMPTS {
        println!("{} planted, schedule {seed}", search.bug);
        let plan = Plan { stop_at_violation: true, ..Plan::of(seed, search.kinds) };
        let outcome = schedule(arguments, &plan, Some(search.bug.to_string())).await?;
        for promise in Promise::ALL {
            if let Some(message) = outcome.verdict.of(promise).messages.first() {
                return Ok(Some(format!("{promise}: {}", message.chars().take(160).collect::<String>())));
            }
        }
    }
    Ok(None)
}
