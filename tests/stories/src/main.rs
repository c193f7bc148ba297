//! Tells the stories of many seeds, and prints a short story for each rule that was broken.

use std::collections::BTreeMap;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use clap::Parser;
use model::injected_faults::Bug;
use stories::{Breach, Excuse, Feature, Recording, find_injected, invent, shrink, tell};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[derive(Parser)]
#[command(about = "Checks the scheduler's promises in generated stories")]
struct Arguments {
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    first: u64,
    /// How many stories to tell.
    #[arg(long, default_value_t = 1_000)]
    seeds: u64,
    /// Stop after this many seconds, even if seeds are left.
    #[arg(long)]
    time: Option<u64>,
    /// How many short stories to print for each broken rule.
    #[arg(long, default_value_t = 1)]
    examples: usize,
    /// Plant each mended fault again, and fail unless one of the seeds finds it.
    #[arg(long)]
    bugs: bool,
    /// With --bugs, plant only these, such as `move-ignores-budget`.
    #[arg(long, value_delimiter = ',', requires = "bugs")]
    only: Vec<String>,
    /// Give every story these features, beside those that its seed draws.
    #[arg(long, value_delimiter = ',')]
    with: Vec<Feature>,
    /// Tell the story in this file, and print its course.
    #[arg(long)]
    file: Option<PathBuf>,
    /// Tell the story of this seed, and print its course.
    #[arg(long, conflicts_with_all = ["file", "bugs", "first", "seeds"])]
    seed: Option<u64>,
    /// Write the commands of the seeds' stories to this file, with digests of the rows that they give.
    #[arg(long, conflicts_with_all = ["file", "bugs", "seed"])]
    record: Option<PathBuf>,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let kept = match (&arguments.file, arguments.seed) {
        (Some(path), _) => match std::fs::read_to_string(path) {
            Ok(story) => tell_one(&story),
            Err(error) => {
                eprintln!("cannot read {}: {error}", path.display());
                false
            }
        },
        (None, Some(seed)) => tell_one(&invent(seed, &arguments.with)),
        (None, None) if let Some(path) = &arguments.record => record(&arguments, path)
            .inspect_err(|error| eprintln!("cannot record to {}: {error}", path.display()))
            .is_ok(),
        (None, None) if arguments.bugs => find_planted(&arguments),
        (None, None) => tell_many(&arguments),
    };
    if kept { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn tell_one(story: &str) -> bool {
    tell(story, true).inspect_err(|breach| println!("{breach}")).is_ok()
}

fn record(arguments: &Arguments, path: &Path) -> Result<(), Box<dyn Error>> {
    let mut recordings = Vec::new();
    for seed in arguments.first..arguments.first + arguments.seeds {
        recordings.extend(Recording::of(&invent(seed, &arguments.with))?);
    }
    Ok(std::fs::write(path, Recording::encode_all(&recordings))?)
}

fn find_planted(arguments: &Arguments) -> bool {
    let mut all_found = true;
    let is_asked = |bug: &Bug| arguments.only.is_empty() || arguments.only.contains(&bug.to_string());
    if let Some(unknown) =
        arguments.only.iter().find(|name| Bug::OF_SCHEDULING.iter().all(|bug| bug.to_string() != **name))
    {
        eprintln!("the stories have no bug named {unknown}");
        return false;
    }
    for bug in Bug::OF_SCHEDULING.into_iter().filter(is_asked) {
        let seeds = arguments.first..arguments.first + arguments.seeds;
        match find_injected(bug, seeds) {
            Some((seed, breach)) => println!("{bug}: found by seed {seed}: {breach}"),
            None => {
                println!("{bug}: NOT found in {} stories", arguments.seeds);
                all_found = false;
            }
        }
    }
    all_found
}

fn tell_many(arguments: &Arguments) -> bool {
    let (start, next, told) = (Instant::now(), AtomicU64::new(0), AtomicU64::new(0));
    let found: Mutex<BTreeMap<&str, Vec<(u64, Breach)>>> = Mutex::default();
    let invent = |seed| invent(seed, &arguments.with);
    let work = || {
        while arguments.time.is_none_or(|seconds| start.elapsed().as_secs() < seconds) {
            let number = next.fetch_add(1, Ordering::Relaxed);
            if number >= arguments.seeds {
                return;
            }
            let seed = arguments.first + number;
            if let Err(breach) = tell(&invent(seed), false) {
                // At once, because a search is long and the shrinking of one story can take many minutes.
                println!("seed {seed}: {breach}");
                found
                    .lock()
                    .expect("no thread panics with the lock")
                    .entry(breach.rule)
                    .or_default()
                    .push((seed, breach));
            }
            told.fetch_add(1, Ordering::Relaxed);
        }
    };
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(work))));
    let found = found.into_inner().expect("no thread panics with the lock");
    // Before the shrinking, which tells stories again.
    let uses: Vec<_> = Excuse::ALL.iter().map(|excuse| format!("{excuse:?} {}", excuse.uses())).collect();
    println!("excuses: {}", uses.join(", "));
    for breaches in found.values() {
        for (seed, breach) in breaches.iter().take(arguments.examples) {
            let story = shrink(&invent(*seed), breach);
            let breach = tell(&story, false).err().unwrap_or_else(|| breach.clone());
            println!("## {breach}: seed {seed}, one of {}\n{story}\n", breaches.len());
        }
    }
    let broken: usize = found.values().map(Vec::len).sum();
    let (told, first, seconds) = (told.into_inner(), arguments.first, start.elapsed().as_secs_f64());
    println!("stories: {told} told from seed {first} in {seconds:.0} s, {broken} broke a promise");
    broken == 0
}
