//! Stories for a node: the real runners of allocations and tasks, over a paused clock, a modelled driver and a modelled
//! disk for the store. See `contributing/testing.md`.
//!
//! `DROVER_NODE_STORIES=FIRST,COUNT` chooses the seeds. A seed fixes the group and the steps, but not the order in which
//! the runtime takes tasks that are ready together, so a breach prints its whole history.

mod check;
mod history;
mod invent;
mod job;
mod machine;
mod servers;
mod tell;

use std::collections::BTreeMap;

use caps::{CapSet, Capability};

/// The seeds that run unless others are chosen.
const SEEDS: (u64, u64) = (0, 400);
/// Seeds that have shown a rare fault. They always run.
const MENDED: [u64; 7] =
    [20_003_496, 20_007_785, 667_925_783, 710_005_196, 710_017_059, 710_021_879, 720_006_121];

#[test]
fn a_node_keeps_its_promises() {
    // Without this right the agent mounts no tmpfs for secrets, which would take most of a story's time.
    caps::drop(None, CapSet::Effective, Capability::CAP_SYS_ADMIN).unwrap();
    let (first, count) = std::env::var("DROVER_NODE_STORIES").map_or(SEEDS, |text| {
        let (first, count) = text.split_once(',').expect("DROVER_NODE_STORIES is FIRST,COUNT");
        (first.parse().unwrap(), count.parse().unwrap())
    });
    let (mut seeds_by_rule, mut processes) = (BTreeMap::<&str, Vec<u64>>::new(), 0);
    let mut shortest = BTreeMap::<&str, String>::new();
    for seed in (first..first + count).chain(MENDED) {
        let story = invent::story(seed);
        let history = tell::tell(&story, seed);
        processes += history.processes.len() as u64;
        for (rule, what) in check::breaches(&story, &history) {
            seeds_by_rule.entry(rule).or_default().push(seed);
            let text = format!("seed {seed}: {what}\n{story}\n{history}");
            if shortest.get(rule).is_none_or(|known| known.len() > text.len()) {
                shortest.insert(rule, text);
            }
        }
    }
    for (rule, seeds) in &seeds_by_rule {
        println!("## {rule}: {} stories, the shortest is {}", seeds.len(), shortest[rule]);
    }
    println!("{count} stories from seed {first} have started {processes} processes");
    assert!(seeds_by_rule.is_empty(), "broken: {:?}", seeds_by_rule.keys());
    assert!(processes > count || count < 10, "the stories hardly start a task");
}
