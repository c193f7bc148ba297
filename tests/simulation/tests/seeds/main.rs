//! A few seeds for every test run, each as a test of its own. The soak runs thousands.

mod history;

use simulation::{Promise, run};

/// Makes a module with one test for each seed, which calls the function of the module's name.
macro_rules! for_each_seed {
    ($check:ident: $($name:ident = $seed:literal),+ $(,)?) => {
        mod $check {
            $(#[test] fn $name() { super::$check($seed); })+
        }
    };
}

for_each_seed!(every_promise_holds:
    seed_01 = 1, seed_02 = 2, seed_03 = 3, seed_04 = 4, seed_05 = 5, seed_06 = 6,
    seed_07 = 7, seed_08 = 8, seed_09 = 9, seed_10 = 10, seed_11 = 11, seed_12 = 12,
    seed_13 = 13, seed_14 = 14, seed_15 = 15, seed_16 = 16, seed_17 = 17, seed_18 = 18,
    seed_19 = 19, seed_20 = 20, seed_21 = 21, seed_22 = 22, seed_23 = 23, seed_24 = 24,
);

fn every_promise_holds(seed: u64) {
    let broken = run(seed, false).broken;
    assert!(broken.is_none(), "replay: $(deploy/quick-build simulation) --seed {seed}: {broken:?}");
}

#[test]
fn those_seeds_check_every_promise() {
    let mut unchecked = Promise::ALL.to_vec();
    for seed in 1..=24 {
        let report = run(seed, false);
        unchecked.retain(|promise| report.checked[*promise as usize] == 0);
        if unchecked.is_empty() {
            return;
        }
    }
    panic!("{unchecked:?} were never checked");
}

for_each_seed!(a_seed_gives_the_same_events:
    seed_100 = 100, seed_101 = 101, seed_102 = 102, seed_103 = 103, seed_104 = 104, seed_105 = 105,
);

fn a_seed_gives_the_same_events(seed: u64) {
    let (one, other) = (run(seed, true), run(seed, true));
    assert_eq!(one.events, other.events);
    assert_eq!(one.trace, other.trace);
    assert!(one.checked.iter().any(|times| *times > 0), "the seed checked nothing");
}
