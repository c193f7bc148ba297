//! Checks that the examples and the scripts fit the current releases of the programs that they use.

use std::collections::BTreeSet;
use std::process::Command;

use api::default_images::{EXAMPLE, OF_THE_MANUAL};

use super::files::root;

#[test]
fn every_public_image_of_the_examples_is_in_the_list_that_a_release_reviews() {
    let found = Command::new("grep")
        .args(["-rhoP", r#"\bimage *= *"\K[^"$]+:[^"$]+(?=")"#, "README.md", "docs", "deploy"])
        .current_dir(root())
        .output()
        .unwrap();
    let is_made_up = |image: &&str| image.starts_with("registry.example.com/") || image.starts_with("my-");
    let text = String::from_utf8(found.stdout).unwrap();
    let used = BTreeSet::from_iter(text.lines().filter(|image| !is_made_up(image)));
    assert_eq!(used, BTreeSet::from_iter(OF_THE_MANUAL.into_iter().chain([EXAMPLE])));
}

/// Docker 29 gives a container's address only under the name of its network.
#[test]
fn no_script_reads_a_containers_address_from_the_removed_field() {
    let found = Command::new("grep")
        .args(["-rlE", r"NetworkSettings\.(IPAddress|Gateway)", "tests", "deploy", "docs", "bench"])
        .current_dir(root())
        .output()
        .unwrap();
    assert_eq!(found.status.code(), Some(1), "{found:?}");
}
