//! The short stories of mended faults, and a few generated ones. The soak tells thousands.

/// Rules of the scheduler and the controllers, as scripts that state what they expect.
mod rules {
    mod attention;
    mod canaries;
    mod counts;
    mod finality;
    mod nodes;
    mod updates;
    mod without_operator;
}

use stories::{
    Excuse, invent, invent_accidents, invent_pacing, invent_regions, invent_restores, invent_volumes, tell,
};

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

#[test]
fn generated_stories_keep_every_promise() {
    for seed in 1_000_000..1_000_050 {
        assert_eq!(tell(&invent(seed), false), Ok(()), "seed {seed}");
    }
}

#[test]
fn generated_stories_of_several_regions_keep_every_promise() {
    for seed in 1_000_000..1_000_020 {
        assert_eq!(tell(&invent_regions(seed), false), Ok(()), "seed {seed}");
    }
}

#[test]
fn generated_stories_about_volumes_keep_every_promise() {
    for seed in 1_000_000..1_000_100 {
        assert_eq!(tell(&invent_volumes(seed), false), Ok(()), "seed {seed}");
    }
}

#[test]
fn generated_stories_of_waits_moves_and_restarts_keep_every_promise() {
    for seed in 1_000_000..1_000_100 {
        assert_eq!(tell(&invent_pacing(seed), false), Ok(()), "seed {seed}");
    }
}

#[test]
fn generated_stories_with_restores_keep_every_promise() {
    for seed in 1_000_000..1_000_200 {
        assert_eq!(tell(&invent_restores(seed), false), Ok(()), "seed {seed}");
    }
}

#[test]
fn generated_accidents_need_attention_for_as_long_as_they_last() {
    for seed in 1_000_000..1_000_025 {
        assert_eq!(tell(&invent_accidents(seed), false), Ok(()), "seed {seed}");
    }
}
