//! Tells the stories of many seeds, and prints a short story for each rule that was broken.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use clap::Parser;
use model::injected_faults::{self, Bug};
use stories::{
    Breach, Excuse, invent, invent_accidents, invent_pacing, invent_regions, invent_restores, invent_volumes,
    shrink, tell,
};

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
    /// Tell stories of several regions.
    #[arg(long)]
    regions: bool,
    /// Tell stories about CSI volumes.
    #[arg(long, conflicts_with = "regions")]
    volumes: bool,
    /// Tell stories with dependencies, queues, surges, rebalancing, rolling restarts, autoscaling and backups.
    #[arg(long, conflicts_with_all = ["regions", "volumes"])]
    pacing: bool,
    /// Tell stories with all features of one region, in which a backup is restored.
    #[arg(long, conflicts_with_all = ["regions", "volumes", "pacing"])]
    restores: bool,
    /// Tell stories in which parts stop working without a failure, and check what needs attention.
    #[arg(long, conflicts_with_all = ["regions", "volumes", "pacing", "restores"])]
    accidents: bool,
    /// Tell the story in this file, and print its course.
    #[arg(long)]
    file: Option<std::path::PathBuf>,
    /// Tell the story of this seed, and print its course.
    #[arg(long, conflicts_with_all = ["file", "bugs", "first", "seeds"])]
    seed: Option<u64>,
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
        (None, Some(seed)) => tell_one(&arguments.generator()(seed)),
        (None, None) if arguments.bugs => find_planted(&arguments),
        (None, None) => tell_many(&arguments),
    };
    if kept { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

impl Arguments {
    /// The function that makes a story of the chosen kind from a seed.
    fn generator(&self) -> fn(u64) -> String {
        match self {
            Arguments { regions: true, .. } => invent_regions,
            Arguments { volumes: true, .. } => invent_volumes,
            Arguments { pacing: true, .. } => invent_pacing,
            Arguments { restores: true, .. } => invent_restores,
            Arguments { accidents: true, .. } => invent_accidents,
            _ => invent,
        }
    }
}

fn tell_one(story: &str) -> bool {
    tell(story, true).inspect_err(|breach| println!("{breach}")).is_ok()
}

fn find_planted(arguments: &Arguments) -> bool {
    let mut all_found = true;
    for bug in Bug::OF_SCHEDULING {
        assert!(injected_faults::plant(Some(bug)), "this package asks for the feature `planted`");
        let mut seeds = arguments.first..arguments.first + arguments.seeds;
        let invent = match bug {
            Bug::AttachedBeforeDetach | Bug::DetachedWhileMounted => invent_volumes,
            Bug::DependencyOnlyRuns
            | Bug::QueuePlaceFreedEarly
            | Bug::SurgeEndsEarly
            | Bug::RoundIgnoresVerdict => invent_pacing,
            Bug::ChecksIgnoredAfterDeployment | Bug::ConditionNeverClears => invent_accidents,
            _ => invent,
        };
        match seeds.find_map(|seed| Some((seed, tell(&invent(seed), false).err()?))) {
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
    let invent = arguments.generator();
    let work = || {
        while arguments.time.is_none_or(|seconds| start.elapsed().as_secs() < seconds) {
            let number = next.fetch_add(1, Ordering::Relaxed);
            if number >= arguments.seeds {
                return;
            }
            let seed = arguments.first + number;
            if let Err(breach) = tell(&invent(seed), false) {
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
