//! `simulate`: runs seeds, replays one, or shows that every planted bug is found.

use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use clap::Parser;
use model::injected_faults::{plant, plant_named};
use parking_lot::Mutex;
use simulation::{FaultCounts, Promise, Report};

/// Default number of seeds.
const SEEDS: u64 = 1_000;
/// Interval between progress lines.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Debug, Parser)]
#[command(about = "Simulates clusters from seeds and checks what Drover promises")]
struct Arguments {
    /// Number of seeds. Default: 1000, or unlimited with --time.
    #[arg(long)]
    seeds: Option<u64>,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    first: u64,
    /// Starts no new seed after this many seconds.
    #[arg(long)]
    time: Option<u64>,
    /// Replays one seed and prints every event.
    #[arg(long)]
    seed: Option<u64>,
    /// Plants the bug with this kebab-case name.
    #[arg(long)]
    planted: Option<String>,
    /// Plants each bug in turn and runs seeds until it is found.
    #[arg(long)]
    bugs: bool,
    /// Number of seeds to run in parallel.
    #[arg(long, default_value_t = 2)]
    threads: usize,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    quiet_panics();
    if let Some(name) = &arguments.planted
        && !plant_named(name)
    {
        eprintln!("there is no bug {name}");
        return ExitCode::FAILURE;
    }
    let fine = match arguments.seed {
        Some(seed) => replay(seed),
        None if arguments.bugs => find_bugs(&arguments),
        None => many(&arguments),
    };
    if fine { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Silences panics. A simulated process may panic when it crashes mid-step; real failures show as broken promises.
fn quiet_panics() {
    std::panic::set_hook(Box::new(|_panic| {}));
}

fn replay(seed: u64) -> bool {
    let report = simulation::run(seed, true);
    for event in &report.events {
        println!("{event}");
    }
    println!("seed {seed}: trace {:016x}, {} operations acknowledged", report.trace, report.acknowledged);
    print_violation(&report)
}

fn print_violation(report: &Report) -> bool {
    let Some(broken) = &report.broken else { return true };
    println!(
        "seed {}: {} broken after {} ms: {}\n  replay: $(deploy/quick-build simulation) --seed {}{}",
        report.seed,
        broken.promise,
        broken.at_ms,
        broken.how,
        report.seed,
        std::env::args()
            .skip_while(|word| word != "--planted")
            .take(2)
            .map(|word| format!(" {word}"))
            .collect::<String>()
    );
    false
}

#[derive(Default)]
struct Sum {
    runs: u64,
    /// Number of progress lines printed.
    progress_lines: u32,
    broken: u64,
    acknowledged: u64,
    checked: [u64; Promise::COUNT],
    faults: FaultCounts,
}

/// Runs seeds on several threads until `enough` returns true, and passes each report to `each`.
fn on_threads(threads: usize, first: u64, enough: impl Fn(u64) -> bool + Sync, each: impl Fn(Report) + Sync) {
    let next = AtomicU64::new(0);
    std::thread::scope(|scope| {
        for _ in 0..threads.max(1) {
            scope.spawn(|| {
                loop {
                    let number = next.fetch_add(1, Ordering::Relaxed);
                    if enough(number) {
                        return;
                    }
                    each(simulation::run(first + number, false));
                }
            });
        }
    });
}

fn many(arguments: &Arguments) -> bool {
    let started = Instant::now();
    let sum = Mutex::new(Sum::default());
    let time = arguments.time.map_or(Duration::MAX, Duration::from_secs);
    let seeds = arguments.seeds.unwrap_or(if arguments.time.is_some() { u64::MAX } else { SEEDS });
    let enough = |number| number >= seeds || started.elapsed() > time;
    on_threads(arguments.threads, arguments.first, enough, |report| {
        let mut sum = sum.lock();
        sum.runs += 1;
        sum.acknowledged += report.acknowledged;
        sum.faults.add(&report.faults);
        for (total, one) in sum.checked.iter_mut().zip(report.checked) {
            *total += one;
        }
        if !print_violation(&report) {
            sum.broken += 1;
        }
        if started.elapsed() >= PROGRESS_INTERVAL * (sum.progress_lines + 1) {
            sum.progress_lines += 1;
            println!("{} seeds after {:.0} s", sum.runs, started.elapsed().as_secs_f64());
        }
    });
    let sum = sum.into_inner();
    print(&sum, started.elapsed())
}

fn print(sum: &Sum, took: Duration) -> bool {
    println!(
        "{} seeds in {:.0} s, {:.0} seeds/s, {} operations acknowledged, {} seeds broke a promise",
        sum.runs,
        took.as_secs_f64(),
        sum.runs as f64 / took.as_secs_f64(),
        sum.acknowledged,
        sum.broken
    );
    for (name, times) in sum.faults.table() {
        println!("  {times:>10} {name}");
    }
    let mut fine = sum.broken == 0;
    for (promise, times) in Promise::ALL.into_iter().zip(sum.checked) {
        println!("  {promise} checked {times} times");
        if times == 0 {
            println!("  {promise} was never checked: this run proves nothing");
            fine = false;
        }
    }
    fine
}

/// Plants each bug in turn. Returns whether all were found.
fn find_bugs(arguments: &Arguments) -> bool {
    let mut all = true;
    for bug in simulation::promise::BUGS {
        all &= plant(Some(bug));
        let started = Instant::now();
        let found = AtomicBool::new(false);
        let first = Mutex::new(None);
        let runs = AtomicU64::new(0);
        let enough = |number| number >= arguments.seeds.unwrap_or(SEEDS) || found.load(Ordering::Relaxed);
        on_threads(arguments.threads, arguments.first, enough, |report| {
            runs.fetch_add(1, Ordering::Relaxed);
            if let Some(broken) = report.broken {
                found.store(true, Ordering::Relaxed);
                first.lock().get_or_insert((report.seed, broken));
            }
        });
        let seconds = started.elapsed().as_secs_f64();
        let runs = runs.load(Ordering::Relaxed);
        match first.into_inner() {
            Some((seed, broken)) => println!(
                "{bug}: found after {runs} seeds, {seconds:.1} s, by {} (--seed {seed} --planted {bug}): {}",
                broken.promise, broken.how
            ),
            None => {
                println!("{bug}: NOT FOUND in {runs} seeds, {seconds:.1} s");
                all = false;
            }
        }
    }
    all
}
