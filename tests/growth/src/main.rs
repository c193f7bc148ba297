//! Grows each list, map and text of jobs, volumes, policies and device files, and pairs of them. An input has to be
//! refused, or ten times its size may cost twenty times the work at most. See `docs/internals/bounded-work.md`.

mod case;
mod job;
mod meter;
mod server;
mod site;
mod subject;
mod verdict;

use anyhow::{Context, ensure};
use clap::Parser;
use nix::sys::resource::{Resource, setrlimit};

use case::{Case, Shape};

/// The cap on memory. A case that reaches it aborts the run, and `--verbose` then names it.
const MEMORY_MAX: u64 = 4 << 30;

#[derive(Parser)]
struct Args {
    /// Only these cases. A name that ends in `*` is a prefix.
    names: Vec<String>,
    /// Only this many cases, which the seed chooses.
    #[arg(long)]
    cases: Option<usize>,
    #[arg(long, env = "DROVER_FUZZ_SEED", default_value_t = 1)]
    seed: u64,
    /// Entries of the larger input.
    #[arg(long, default_value_t = 400, value_parser = clap::value_parser!(u16).range(10..))]
    size: u16,
    /// Only the cases in which one site grows by itself.
    #[arg(long)]
    alone: bool,
    /// Reports slow stages without counting their instructions. That is quicker, and may be wrong.
    #[arg(long)]
    trust_time: bool,
    /// Prints each case, and why it was refused.
    #[arg(long)]
    verbose: bool,
    /// Plays one input, for callgrind.
    #[arg(long, num_args = 3, value_names = ["SUBJECT", "FILE", "STAGE"])]
    play: Vec<String>,
}

fn main() -> anyhow::Result<()> {
    let (args, mut subjects) = (Args::parse(), subject::all());
    if let [name, file, stage] = args.play.as_slice() {
        let subject = subjects.iter().find(|subject| subject.name == name).context("no such subject")?;
        let mut meter = meter::Meter { watched: Some(stage.clone()), ..Default::default() };
        println!("{:?}", subject.play(&std::fs::read_to_string(file)?, &mut meter));
        return Ok(());
    }
    setrlimit(Resource::RLIMIT_DATA, MEMORY_MAX, MEMORY_MAX)?;
    subjects.retain(|subject| {
        args.names.iter().any(|name| name.starts_with(subject.name))
            || args.names.is_empty() && subject.name != subject::PLANTED
    });
    subjects.iter_mut().try_for_each(subject::Subject::find_sites)?;
    let cases = args.choose(subjects.iter().flat_map(case::all).collect())?;
    let (mut refused, mut failed) = (0, 0);
    for case in &cases {
        if args.verbose {
            println!("{case}");
        }
        let verdict =
            verdict::of(*case, args.size.into(), args.trust_time).with_context(|| case.to_string())?;
        refused += usize::from(verdict.refusal.is_some());
        if let Some(why) = verdict.refusal.filter(|_| args.verbose) {
            println!("  refused: {:.300}", why.replace(['\n', '\t'], " "));
        }
        if !verdict.excesses.is_empty() {
            failed += 1;
            println!("FAILED {case}: {}", verdict.excesses.join("; "));
        }
    }
    println!("{} cases of size {}, {refused} refused, {failed} failed", cases.len(), args.size);
    ensure!(failed == 0, "work grows faster than its input");
    Ok(())
}

impl Args {
    fn choose<'a>(&self, mut cases: Vec<Case<'a>>) -> anyhow::Result<Vec<Case<'a>>> {
        let fits = |name: &str, case: &str| {
            name.strip_suffix('*').map_or(name == case, |start| case.starts_with(start))
        };
        cases.retain(|case| {
            let own = case.to_string();
            (self.names.is_empty() || self.names.iter().any(|name| fits(name, &own)))
                && (!self.alone || matches!(case.shape, Shape::One(_)))
        });
        for name in &self.names {
            ensure!(cases.iter().any(|case| fits(name, &case.to_string())), "no case is named {name:?}");
        }
        if let Some(count) = self.cases {
            cases.sort_by_cached_key(|case| model::codec::digest(format!("{} {case}", self.seed).as_bytes()));
            cases.truncate(count);
        }
        Ok(cases)
    }
}
