//! The short stories of mended faults, and a few generated ones. The soak tells thousands.

/// Rules of the scheduler and the controllers, as scripts that state what they expect.
mod rules {
    mod attention;
    mod canaries;
    mod clones;
    mod counts;
    mod failed_releases;
    mod files;
    mod finality;
    mod late_nodes;
    mod maintenance;
    mod nodes;
    mod own_volumes;
    mod serving;
    mod updates;
    mod without_operator;
}

mod recorded {
    mod replay;
}

use stories::{Excuse, Feature, invent, tell};

/// One test for each story of `mended.txt`, named by its title. `build.rs` writes them.
mod mended {
    include!(concat!(env!("OUT_DIR"), "/mended.rs"));
}

fn keeps_every_promise(story: &str) {
    if let Err(breach) = tell(story, false) {
        // The output of a failed test then has every change that led to the breach.
        let _same_breach = tell(story, true);
        panic!("{breach}");
    }
}

#[test]
fn each_excuse_is_an_exception_in_the_manual() {
    let manual = include_str!("../../../docs/reference/promises.md");
    let unnamed: Vec<_> = Excuse::ALL.iter().filter(|excuse| !manual.contains(excuse.words())).collect();
    assert!(unnamed.is_empty(), "{unnamed:?}");
}

fn seeds_keep_every_promise(count: u64, forced: &[Feature]) {
    for seed in 1_000_000..1_000_000 + count {
        assert_eq!(tell(&invent(seed, forced), false), Ok(()), "seed {seed} with {forced:?}");
    }
}

#[test]
fn generated_stories_keep_every_promise() {
    seeds_keep_every_promise(250, &[]);
}

#[test]
fn generated_stories_with_data_and_restores_keep_every_promise() {
    seeds_keep_every_promise(60, &[Feature::HostVolumes, Feature::Protected, Feature::Restores]);
}

#[test]
fn generated_stories_of_newcomers_keep_every_promise() {
    seeds_keep_every_promise(60, &[Feature::Newcomers]);
}
