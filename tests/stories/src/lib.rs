//! Tells generated stories to the real state, scheduler and controllers, and checks the promises of
//! `docs/reference/promises.md` after every command.
//!
//! A story is text, one step on a line. `step.rs`, `pacing.rs`, `storage.rs`, `restore.rs`, `accident.rs`,
//! `files.rs` and `identity.rs` list the steps. Nodes and the clock are modelled, and there is no raft.
//!
//! A story whose first line is `regions N` has several clusters; `federation.rs` lists its steps. One whose first line
//! is `previous` begins at the feature level of the previous release, until the step `raise`.
//!
//! A test that expects more than the promises tells its story through a [`Script`].

mod accident;
mod check;
mod ending;
mod federation;
mod files;
mod identity;
mod injected;
mod invent;
mod job;
mod leader;
mod machine;
mod members;
mod own_volumes;
mod pacing;
mod process;
mod random;
mod recording;
mod restore;
mod scaling;
mod script;
mod shrink;
mod step;
mod storage;
mod transcript;
mod world;

pub use check::{Breach, Excuse};
pub use injected::find_injected;
pub use invent::{Feature, invent};
pub use recording::{Recording, ReplayError};
pub use script::{Alloc, Script, Seen};
pub use shrink::shrink;
pub use transcript::{Transcript, transcript};

use std::iter::Peekable;

use model::FeatureLevel;
use world::World;

const SECOND_NS: i64 = 1_000_000_000;

/// Plays a story and the ending that all stories share. With `verbose`, prints every change.
///
/// # Errors
/// The first promise that was broken.
///
/// # Panics
/// A line is no step.
pub fn tell(story: &str, verbose: bool) -> Result<(), Breach> {
    let mut lines = steps_of(story);
    if let Some(count) = lines.peek().and_then(|line| line.strip_prefix("regions ")) {
        return federation::tell(job::number(count).unsigned_abs() as usize, lines.skip(1), verbose);
    }
    let level = first_level(&mut lines);
    play(&mut World::new(verbose, level), lines)
}

/// The commands of a story of one region, up to its end or its first broken promise.
fn logs_of(story: &str) -> Vec<recording::Log> {
    let mut lines = steps_of(story);
    if lines.peek().is_some_and(|line| line.starts_with("regions ")) {
        return Vec::new();
    }
    let mut world = World::recorded(first_level(&mut lines));
    // A release also stores the log that breaks a promise.
    let _breach = play(&mut world, lines);
    world.logs
}

fn steps_of(story: &str) -> Peekable<impl Iterator<Item = &str>> {
    story.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')).peekable()
}

fn first_level<'a>(lines: &mut Peekable<impl Iterator<Item = &'a str>>) -> FeatureLevel {
    match lines.next_if_eq(&"previous") {
        Some(_) => FeatureLevel::OLDEST_SERVED,
        None => FeatureLevel::KNOWN,
    }
}

fn play<'a>(world: &mut World, lines: impl Iterator<Item = &'a str>) -> Result<(), Breach> {
    for line in lines {
        world.step(line);
        world.checker.verdict()?;
    }
    world.end()
}
