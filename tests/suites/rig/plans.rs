//! The plans of faults that seeds give.

use std::collections::BTreeSet;
use std::time::Duration;

use tests::chaos::faults::Level;
use tests::chaos::{Kind, Plan};

#[test]
fn default_schedules_include_a_clock_jump() {
    let plans =
        (1..=3).map(|seed| Plan::draw(seed, &Level::Processes.faults(false), Duration::from_secs(40)));
    assert!(plans.flat_map(|plan| plan.steps).any(|step| step.kind == Kind::ClockJump));
}

#[test]
fn consecutive_seeds_cover_every_kind_and_plans_are_reproducible() {
    let kinds = &Level::Processes.faults(false);
    let time = Duration::from_secs(40);
    let runs = (7..7 + kinds.len().div_ceil(8) as u64).map(|seed| Plan::draw(seed, kinds, time));
    let hit: BTreeSet<Kind> = runs.flat_map(|plan| plan.steps).map(|step| step.kind).collect();
    assert_eq!(hit, kinds.iter().copied().collect());
    let describe = |seed| format!("{:?}", Plan::draw(seed, kinds, time));
    assert_eq!(describe(3), describe(3));
    assert_ne!(describe(3), describe(4));
}
