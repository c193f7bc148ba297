//! Checks that all tests reuse the quick build, and that its libraries behave as those of a release do.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use super::files::root;

/// Each crate that cargo would compile, with its features.
type Build = BTreeMap<String, BTreeSet<String>>;

/// The features that make the quick build one for tests. `contributing/build.md` names them.
const FOR_TESTS: [&str; 4] = ["planted", "simulation", "test-util", "testing"];

/// Features that only the tests' libraries turn on, and that change nothing which the binary calls.
const HARMLESS: [(&str, &[&str]); 8] = [
    // These add functions, types or implementations of traits.
    ("getrandom", &["std", "sys_rng"]),
    ("num-iter", &["i128", "std"]),
    ("semver", &["serde"]),
    ("serde", &["alloc"]),
    ("serde_json", &["unbounded_depth"]),
    // `indexmap` brings its own hasher, and inlining changes no result.
    ("hashbrown", &["allocator-api2", "default", "default-hasher", "equivalent", "inline-more", "raw-entry"]),
    // These are names for groups of features that a release has.
    ("num-integer", &["default"]),
    ("regex-automata", &["nfa", "perf"]),
];

fn compiled(packages: &[&str], edges: &str) -> Build {
    let mut tree = Command::new(env!("CARGO"));
    tree.args(["tree", "--offline", "--edges", edges, "--prefix", "none", "--format", "{p}|{f}"]);
    let output = tree.args(packages).current_dir(root()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).unwrap();
    let mut build = Build::new();
    for (name, features) in text.lines().filter_map(|line| line.trim_end_matches(" (*)").split_once('|')) {
        build.entry(name.to_owned()).or_default().extend(features.split_terminator(',').map(str::to_owned));
    }
    assert!(build.len() > 100, "{build:#?}");
    build
}

/// The features that `larger` adds to the crates of `base`, each with its crate's name.
fn added(base: &Build, larger: &Build) -> Vec<(String, String)> {
    let mut added = Vec::new();
    for (versioned, features) in base {
        let name = versioned.split(' ').next().unwrap();
        let more = larger.get(versioned).into_iter().flat_map(|theirs| theirs.difference(features));
        added.extend(more.map(|feature| (name.to_owned(), feature.clone())));
    }
    added
}

#[test]
fn the_tests_of_any_crate_have_the_features_of_the_quick_build() {
    let all_tests = compiled(&["--workspace"], "normal,build,dev");
    let missing = added(&compiled(&["--package=test-features"], "normal,build"), &all_tests);
    assert!(missing.is_empty(), "add the library that turns these on to tests/features: {missing:#?}");
}

#[test]
fn a_release_has_no_feature_that_is_for_tests() {
    let mut release = compiled(&["--package=drover"], "normal,build");
    release.retain(|_, features| FOR_TESTS.iter().any(|feature| features.contains(*feature)));
    assert!(release.is_empty(), "{release:#?}");
}

#[test]
fn the_quick_build_has_the_libraries_of_a_release() {
    let linked = "normal,no-proc-macro";
    let mut different = added(&compiled(&["--package=drover"], linked), &compiled(&["--workspace"], linked));
    different.retain(|(name, feature)| {
        let is_harmless =
            |(library, features): &(&str, &[&str])| library == name && features.contains(&feature.as_str());
        !FOR_TESTS.contains(&feature.as_str()) && !HARMLESS.iter().any(is_harmless)
    });
    assert!(different.is_empty(), "turn these on for the binary too, in cli/Cargo.toml: {different:#?}");
}

#[test]
fn the_benchmarks_reuse_the_optimized_build() {
    let release = compiled(&["--package=drover"], "normal,build");
    let measuring = compiled(
        &["--package=drover", "--package=bench", "--package=growth", "--package=instructions"],
        "normal,build",
    );
    let different = added(&release, &measuring);
    assert!(different.is_empty(), "turn these on for the binary too, in cli/Cargo.toml: {different:#?}");
}
