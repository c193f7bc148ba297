//! Collects all that the servers tell an operator during a story, for tests of the wording.

use std::collections::BTreeSet;

use model::FeatureLevel;
use model::condition::{ConditionKind, Conditions};
use scheduler::explain::{data_warnings, job_condition, node_condition, notices};
use state::State;

use crate::job::number;
use crate::world::World;

/// The reason of each condition with its kind, and each notice and warning without one.
pub type Transcript = BTreeSet<(Option<ConditionKind>, String)>;

/// Plays a story of one region at the newest level, without the shared ending and without a verdict.
pub fn transcript(story: &str) -> Transcript {
    let (mut world, mut told) = (World::new(false, FeatureLevel::KNOWN), Transcript::new());
    for line in story.lines() {
        let (line, times) =
            line.strip_prefix("wait ").map_or((line, 1), |seconds| ("wait 1", number(seconds)));
        for _ in 0..times {
            world.step(line);
            note(&world.state, &mut told);
        }
    }
    told
}

fn note(state: &State, told: &mut Transcript) {
    let jobs = || state.jobs().map(|(_, job, _)| job);
    let of_jobs = jobs().filter_map(|job| job_condition(state, job));
    let conditions = of_jobs.chain(state.nodes().filter_map(|node| node_condition(state, node)));
    told.extend(conditions.flat_map(|all: Conditions| all.each()).map(|one| (Some(one.kind), one.reason)));
    for job in jobs() {
        told.extend(notices(state, job).into_iter().map(|notice| (None, notice.text)));
        told.extend(data_warnings(state, job).into_iter().map(|warning| (None, warning)));
    }
}
