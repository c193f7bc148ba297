//! Tells generated stories to the real state, scheduler and controllers, and checks the promises of
//! `docs/promises.md` after every command.
//!
//! A story is text, one step on a line; `step.rs` lists the steps. Nodes and the clock are modelled, and there is no
//! raft. A story whose first line is `regions N` has several clusters; `federation.rs` lists its steps.

mod check;
mod ending;
mod federation;
mod invent;
mod job;
mod leader;
mod machine;
mod process;
mod random;
mod shrink;
mod step;
mod world;

pub use check::Breach;
pub use invent::{invent, invent_regions};
pub use shrink::shrink;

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
    let mut lines =
        story.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')).peekable();
    if let Some(count) = lines.peek().and_then(|line| line.strip_prefix("regions ")) {
        return federation::tell(job::number(count).unsigned_abs() as usize, lines.skip(1), verbose);
    }
    let mut world = World::new(verbose);
    for line in lines {
        world.step(line);
        world.checker.verdict()?;
    }
    world.end()
}
