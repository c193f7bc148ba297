//! Checks that the tests reuse the quick build, and that a release has nothing that only tests need.

use std::collections::BTreeSet;
use std::process::Command;

use super::files::root;

/// Each crate that cargo would compile, paired with each of its features.
fn compiled(packages: &[&str], edges: &str) -> BTreeSet<(String, String)> {
    let mut tree = Command::new(env!("CARGO"));
    tree.args(["tree", "--offline", "--edges", edges, "--prefix", "none", "--format", "{p}|{f}"]);
    let output = tree.args(packages).current_dir(root()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).unwrap();
    let crates = text.lines().filter_map(|line| line.trim_end_matches(" (*)").split_once('|'));
    crates
        .flat_map(|(name, features)| features.split(',').map(|one| (name.to_owned(), one.to_owned())))
        .collect()
}

#[test]
fn the_tests_change_no_feature_of_the_quick_build() {
    let [quick, tested] = ["normal,build", "normal,build,dev"].map(|edges| compiled(&["--workspace"], edges));
    assert!(quick.len() > 100, "{quick:#?}");
    let is_shared = |name: &String| quick.iter().any(|(other, _)| other == name);
    let changed: Vec<_> =
        tested.difference(&quick).filter(|(name, feature)| is_shared(name) && !feature.is_empty()).collect();
    assert!(changed.is_empty(), "add the library that changes these to tests/features: {changed:#?}");
}

#[test]
fn a_release_has_no_feature_that_is_for_tests() {
    let is_for_tests = |feature: &str| ["planted", "simulation", "test-util", "testing"].contains(&feature);
    let mut release = compiled(&["-p", "drover"], "normal,build");
    assert!(release.len() > 100, "{release:#?}");
    release.retain(|(_, feature)| is_for_tests(feature));
    assert!(release.is_empty(), "{release:#?}");
}
