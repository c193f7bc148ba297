//! Seeded fault runs: `chaos --level processes --schedules 3 --seed 1 --time 40`. Prints each fault and, at the end,
//! how often each promise was checked. Exits with 1 if a promise was broken or never checked.
//!
//! `--level containers` runs against the compose cluster; `deploy/chaos` starts it and passes its addresses.
//!
//! After `--` may come a command, which then runs under the faults.
//!
//! `chaos --bugs` plants each bug in turn and exits with 1 if one is not found. It needs a build of the whole workspace
//! or the `planted` feature.

use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use clap::Parser;
use tests::chaos::bugs::{ATTEMPTS, BUG_SEARCHES, BugSearch};
use tests::chaos::containers::{self, Containers};
use tests::chaos::faults::Level;
use tests::chaos::guest::{Invitation, Process};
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
    /// The faults to inject in turn, comma-separated, or `all`. Without this, processes get some that the seed draws.
    #[arg(long, value_delimiter = ',')]
    faults: Vec<String>,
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
    /// Containers level: a command that recreates the service `{}` with an empty volume.
    #[arg(long, default_value = "")]
    wipe_command: String,
    /// Containers level: be the relay in a server's container, and nothing else.
    #[arg(long, exclusive = true)]
    relay: bool,
    /// Where to write when each fault began and ended, beside a command.
    #[arg(long)]
    timeline: Option<PathBuf>,
    /// A command to run under the faults. Its status is this program's.
    #[arg(last = true, conflicts_with = "bugs")]
    command: Vec<OsString>,
}

impl Arguments {
    /// `None` if the seed draws them.
    fn kinds(&self) -> anyhow::Result<Option<Vec<Kind>>> {
        let has_command = !self.command.is_empty();
        let possible = self.level.faults(has_command);
        if self.faults.is_empty() && self.level == Level::Processes && !has_command {
            return Ok(None);
        } else if self.faults.is_empty() || self.faults == ["all"] {
            return Ok(Some(possible));
        }
        let names = Vec::from_iter(possible.iter().map(Kind::to_string));
        let kind = |name: &String| {
            let found = names.iter().position(|known| known == name).map(|at| possible[at]);
            let is_at = |level: Level, has_command| {
                level.faults(has_command).iter().any(|kind| kind.to_string() == *name)
            };
            found.with_context(|| match () {
                () if is_at(self.level, true) => format!("the fault {name} needs a command after --"),
                () if is_at(self.level, false) => {
                    format!("the fault {name} is not possible beside a command")
                }
                () if is_at(Level::Containers, false) => format!("the fault {name} needs Docker"),
                () if is_at(Level::Processes, false) => format!("the fault {name} needs --no-docker"),
                () => format!("there is no fault {name}; the faults are {}", names.join(", ")),
            })
        };
        self.faults.iter().map(kind).collect::<Result<_, _>>().map(Some)
    }
}

#[tokio::main]
async fn main() -> anyhow::Result<ExitCode> {
    let process = Process::default();
    // On a signal, dropping the run removes its processes and files.
    let mut runs = std::pin::pin!(all_runs(Arguments::parse(), &process));
    tokio::select! {
        ended = &mut runs => return ended,
        asked = asked_to_end() => asked?,
    }
    process.let_it_end().await;
    Ok(ExitCode::from(INTERRUPTED))
}

async fn asked_to_end() -> anyhow::Result<()> {
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    Ok(())
}

async fn all_runs(arguments: Arguments, process: &Process) -> anyhow::Result<ExitCode> {
    if arguments.relay {
        return tests::fault::relay::run().await.map(|()| ExitCode::SUCCESS);
    }
    let planted = arguments.bugs || arguments.planted.is_some();
    ensure!(
        !planted || model::injected_faults::plant(None),
        "this build has no planted bugs: build it with --workspace"
    );
    let kinds = arguments.kinds()?;
    for (option, path) in [("--report", &arguments.report), ("--timeline", &arguments.timeline)] {
        let Some(path) = path else { continue };
        let in_a_directory = std::path::absolute(path)?.parent().is_some_and(Path::is_dir);
        ensure!(
            in_a_directory && !path.is_dir(),
            "{option} needs a file in a directory, not {}",
            path.display()
        );
    }
    if arguments.check_options {
        return Ok(ExitCode::SUCCESS);
    }
    if arguments.bugs {
        return find_all_bugs(&arguments).await;
    }
    let mut command = invitation(&arguments, process)?;
    let schedules = if command.is_some() { 1 } else { arguments.schedules };
    let mut all = Outcome::default();
    let mut failed = Vec::new();
    let level = match arguments.level {
        Level::Processes => "processes",
        Level::Containers => "containers",
    };
    for seed in arguments.seed..arguments.seed + schedules {
        let plan = plan(&arguments, kinds.as_deref(), seed);
        let again = format!("--seed {seed} --time {} --rate {}", arguments.time, arguments.rate);
        let faults = Vec::from_iter(plan.steps.iter().map(|step| step.kind.to_string())).join(",");
        let replay = match arguments.level {
            Level::Processes if kinds.is_none() => {
                format!("{} --level {level} --schedules 1 {again}", std::env::current_exe()?.display())
            }
            Level::Processes => format!("deploy/chaos --no-docker {again} --faults {faults}"),
            Level::Containers => format!("deploy/chaos {again} --faults {faults}"),
        } + if command.is_some() { " -- COMMAND" } else { "" };
        println!("schedule {seed}, {} servers: {replay}", plan.servers);
        let mut outcome = match arguments.level {
            Level::Processes => {
                schedule(&arguments, &plan, arguments.planted.clone(), command.take()).await?
            }
            Level::Containers => compose(&arguments, &plan, command.take()).await?,
        };
        if let Some(kinds) = &kinds {
            outcome.promises.retain(|promise| tests::chaos::faults::can_check(kinds, *promise));
        }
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
    if let Some(status) = all.status {
        let timeline =
            arguments.timeline.as_ref().map(|path| format!(" The timeline is in {}", path.display()));
        println!("The command has ended with the status {status}.{}", timeline.unwrap_or_default());
    }
    Ok(ExitCode::from(all.status.filter(|status| *status != 0).unwrap_or(u8::from(!failed.is_empty()))))
}

fn invitation(arguments: &Arguments, process: &Process) -> anyhow::Result<Option<Invitation>> {
    if arguments.command.is_empty() {
        return Ok(None);
    }
    let create =
        |path: &PathBuf| File::create(path).with_context(|| format!("cannot write {}", path.display()));
    let timeline = arguments.timeline.as_ref().map(create).transpose()?;
    Invitation::with_own_output(arguments.command.clone(), timeline, process.clone()).map(Some)
}

fn plan(arguments: &Arguments, kinds: Option<&[Kind]>, seed: u64) -> Plan {
    let time = Duration::from_secs(arguments.time);
    let plan = match kinds {
        None => Plan::draw(seed, &Level::Processes.faults(false), time),
        Some(kinds) => {
            let mut plan = Plan { repeat_for: time, ..Plan::of(seed, kinds) };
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

async fn compose(arguments: &Arguments, plan: &Plan, command: Option<Invitation>) -> anyhow::Result<Outcome> {
    ensure!(
        arguments.addr.len() == arguments.servers.len() && !arguments.servers.is_empty(),
        "--servers needs one container per address; use deploy/chaos"
    );
    let site = Containers {
        addresses: arguments.addr.clone(),
        servers: arguments.servers.clone(),
        clients: arguments.clients.clone(),
        wipe_command: arguments.wipe_command.clone(),
    };
    go(site, plan, command).await
}

async fn schedule(
    arguments: &Arguments,
    plan: &Plan,
    planted: Option<String>,
    command: Option<Invitation>,
) -> anyhow::Result<Outcome> {
    let (clients, nodes) = if command.is_some() { (0, 3) } else { (10, 0) };
    let options = loopback::Options {
        bin: arguments.bin.clone().map_or_else(tests::program::find, Ok)?,
        dir: arguments.dir.clone().unwrap_or_else(std::env::temp_dir),
        servers: plan.servers,
        clients,
        nodes,
        planted,
        seed: plan.seed,
        backlog_max: 0,
    };
    go(Loopback::start(&options).await?, plan, command).await
}

async fn go<S: Site>(mut site: S, plan: &Plan, command: Option<Invitation>) -> anyhow::Result<Outcome> {
    let outcome = run::run(&mut site, plan, command).await?;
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
        let outcome = schedule(arguments, &plan, Some(search.bug.to_string()), None).await?;
        for promise in Promise::ALL {
            if let Some(message) = outcome.verdict.of(promise).messages.first() {
                return Ok(Some(format!("{promise}: {}", message.chars().take(160).collect::<String>())));
            }
        }
    }
    Ok(None)
}
