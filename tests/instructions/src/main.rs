//! Counts the instructions of a leader's usual work, and compares them with a record. See `contributing/costs.md`.

mod agents;
mod meter;
mod record;
mod server;
mod subjects;

use std::path::Path;

use anyhow::{bail, ensure};

#[global_allocator]
static ALLOCATOR: memory::Allocator = memory::Allocator;

const USAGE: &str = "\
Usage: instructions DIR                 counts, leaves the profiles in DIR, and fails if a count has risen
       instructions DIR --record WHY    counts, and records what has changed with this reason
Run it in the repository's root.";
const RECORD: &str = "tests/instructions/counts.txt";

fn main() -> anyhow::Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    match args.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [meter::PLAY] => subjects::play_all(),
        [dir] if !dir.starts_with('-') => check(Path::new(dir)),
        [dir, "--record", why] if !why.trim().is_empty() => record(Path::new(dir), why),
        _ => bail!(USAGE),
    }
}

fn check(dir: &Path) -> anyhow::Result<()> {
    let record = std::fs::read_to_string(RECORD)?;
    let mut risen = Vec::new();
    for (subject, count) in meter::count(dir)? {
        let recorded = record::newest(&record, &subject);
        println!("{subject:<24}{count:>9}, recorded {recorded:>9}");
        risen.extend(record::has_risen(recorded, count).then_some(subject));
    }
    ensure!(
        risen.is_empty(),
        "more than {} % above the record: {}. Make it cheaper, or give the reason with --record",
        record::RISE_MAX_PERCENT,
        risen.join(", ")
    );
    Ok(())
}

fn record(dir: &Path, why: &str) -> anyhow::Result<()> {
    let mut record = std::fs::read_to_string(RECORD)?;
    for (subject, count) in meter::count(dir)? {
        record::add(&mut record, &subject, count, why);
    }
    Ok(std::fs::write(RECORD, record)?)
}
