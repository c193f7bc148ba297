//! Checks that `deploy/chaos` can reuse a user's release build.

use std::collections::BTreeSet;
use std::process::Command;

use super::files::root;

/// Each crate that a build of these packages compiles, with its features.
fn compiled(packages: &[&str]) -> BTreeSet<(String, String)> {
    let mut tree = Command::new(env!("CARGO"));
    tree.args(["tree", "--offline", "--edges", "normal,build", "--prefix", "none", "--format", "{p}|{f}"]);
    let output = tree.args(packages).current_dir(root()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).unwrap();
    let crates = text.lines().filter_map(|line| line.trim_end_matches(" (*)").split_once('|'));
    crates.map(|(name, features)| (name.to_owned(), features.to_owned())).collect()
}

#[test]
fn the_chaos_program_changes_no_feature_of_the_product() {
    let (product, both) = (compiled(&["-p", "drover"]), compiled(&["-p", "drover", "-p", "tests"]));
    assert!(product.len() > 100, "{product:#?}");
    let shared = |name: &String| product.iter().any(|(other, _)| other == name);
    let changed: Vec<_> = both.difference(&product).filter(|(name, _)| shared(name)).collect();
    assert!(changed.is_empty(), "turn these features on in cli/Cargo.toml too: {changed:#?}");
}
