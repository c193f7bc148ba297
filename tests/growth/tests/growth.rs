//! Runs a part of the cases. The soak runs all.

use std::process::Command;

/// Returns whether all cases passed, and what was printed.
fn growth(args: &[&str]) -> (bool, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_growth")).args(args).output().expect("cargo has built it");
    (output.status.success(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

#[test]
fn what_once_grew_too_fast_grows_with_its_input() {
    let (passed, text) =
        growth(&include_str!("mended.txt").lines().chain(["--size=300"]).collect::<Vec<_>>());
    assert!(passed && text.contains(" 0 refused"), "{text}");
}

#[test]
fn a_pass_of_the_leader_does_not_walk_the_orders_under_way() {
    let (passed, text) = growth(&["outage .nodes", "--size=3000"]);
    assert!(passed && text.contains(" 0 refused"), "{text}");
}

#[test]
fn the_cases_of_a_seed_grow_with_their_input() {
    let others = ["csi-volume *", "host-volume *", "acl-policy *", "sentinel-policy *", "device-file *"];
    for subjects in [&["service *", "batch *", "system *"], others.as_slice()] {
        let (passed, text) = growth(&[subjects, &["--cases=25", "--size=200"]].concat());
        assert!(passed, "{text}");
    }
}

#[test]
fn what_a_job_repeats_is_refused_by_name() {
    let pairs = ["batch .Meta and .TaskGroups", "batch .TaskGroups[].Count and .TaskGroups[].Tasks"];
    let (_, text) = growth(&[pairs[0], pairs[1], "--verbose"]);
    for whole in ["groups", "allocations"] {
        assert!(text.contains(&format!("in all its {whole}, and the limit is 67108864")), "{text}");
    }
}

#[test]
fn quadratic_work_is_found_even_if_it_allocates_nothing() {
    let (passed, text) = growth(&["planted .copied", "planted .searched", "--size=1000"]);
    assert!(!passed && text.contains("FAILED planted .copied"), "{text}");
    if require::require("valgrind", Command::new("valgrind").arg("--version").output().is_ok()) {
        assert!(text.contains("FAILED planted .searched") && text.contains(" instructions"), "{text}");
    }
}
