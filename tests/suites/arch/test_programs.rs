//! Checks that cargo compiles every test, and that a crate has one program for its integration tests.

use std::fs;
use std::path::{Path, PathBuf};

use cargo_metadata::Target;
use regex::Regex;

use super::dependencies::metadata;
use super::files::sources;

/// The folder of a target's root file, which also has its modules.
fn folder(target: &Target) -> &Path {
    target.src_path.parent().unwrap().as_std_path()
}

/// The sources that have a test, or code that only tests compile.
fn files_with_tests() -> Vec<PathBuf> {
    let test = Regex::new(r"(?m)^\s*#\[(test|tokio::test|cfg\(test)\b").unwrap();
    let mut files = sources();
    files.retain(|path| test.is_match(&fs::read_to_string(path).unwrap()));
    files
}

#[test]
fn no_test_lies_in_a_target_whose_tests_are_off() {
    let metadata = metadata();
    let packages = metadata.workspace_packages();
    let targets: Vec<&Target> = packages.iter().flat_map(|package| &package.targets).collect();
    let mut files = files_with_tests();
    assert!(files.len() > 100, "{files:#?}");
    files.retain(|path| {
        // A file is the root of a target, or a module of the nearest one. Beside a library, a program has no modules.
        let around = targets.iter().filter(|target| path.starts_with(folder(target)));
        let owner = around.max_by_key(|target| {
            (target.src_path.as_std_path() == path, folder(target).components().count(), target.is_lib())
        });
        owner.is_none_or(|target| !target.test)
    });
    assert!(files.is_empty(), "move these tests to their crate's `tests` folder: {files:#?}");
}

/// Each program is linked by itself, and has its own copies of generic code; see `contributing/build.md`.
#[test]
fn a_crate_has_one_program_of_integration_tests_at_most() {
    for package in metadata().workspace_packages() {
        let programs: Vec<_> =
            package.targets.iter().filter(|target| target.is_test()).map(|target| &target.name).collect();
        assert!(programs.len() <= 1, "make modules of one program from {programs:?} of {}", package.name);
    }
}
