//! Checks that every file has a header, a specific name and at most 500 lines.

use std::fs;
use std::path::{Path, PathBuf};

const ROOTS: [&str; 8] = ["crates", "proto", "server", "client-agent", "agent", "cli", "bench", "tests"];
const LINES_MAX: usize = 500;
const NAMES_REFUSED: [&str; 6] = ["mod.rs", "utils.rs", "util.rs", "common.rs", "helpers.rs", "manager.rs"];

/// The root of the repository.
pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

/// Every Rust file of ours.
pub(crate) fn sources() -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut open: Vec<PathBuf> = ROOTS.iter().map(|member| root().join(member)).collect();
    while let Some(dir) = open.pop() {
        for entry in fs::read_dir(&dir).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() && !path.ends_with("target") {
                open.push(path);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                found.push(path);
            }
        }
    }
    found
}

#[test]
fn files_are_small_and_say_what_they_are_for() {
    for path in sources() {
        let text = fs::read_to_string(&path).unwrap();
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        assert!(text.lines().count() <= LINES_MAX, "{} is over {LINES_MAX} lines", path.display());
        assert!(text.starts_with("//!"), "{} has no header", path.display());
        assert!(!NAMES_REFUSED.contains(&name.as_str()), "{} needs a more specific name", path.display());
    }
}

/// All text in the web interface is escaped, so a job's name can never become markup.
#[test]
fn no_page_bypasses_escaping() {
    for path in sources().into_iter().filter(|path| path.starts_with(root().join("crates/ui"))) {
        assert!(!fs::read_to_string(&path).unwrap().contains("already_escaped"), "{}", path.display());
    }
}

/// Each use of the stable sort is compiled by itself; see `contributing/build.md`.
#[test]
fn the_program_has_one_stable_sort() {
    let sorts = regex::Regex::new(r"\.sort(_by|_by_key|_by_cached_key)\(").unwrap();
    let mut sorting = sources();
    sorting.retain(|path| {
        let name = path.strip_prefix(root()).unwrap().to_string_lossy();
        // Every object of a request is sorted in `tree.rs`, where the shared sort would allocate for each.
        let exempt =
            ["tests", "bench/", "key_walk", "crates/sorting", "command/reference.rs", "json/tree.rs"];
        let text = fs::read_to_string(path).unwrap();
        let outside_tests = text.split("\nmod tests {").next().unwrap();
        !exempt.iter().any(|part| name.contains(part)) && sorts.is_match(outside_tests)
    });
    assert!(sorting.is_empty(), "use sorting::SliceOrder in {sorting:#?}");
}

/// In any other crate, such a check would never run.
#[test]
fn only_crates_with_debug_assertions_use_them() {
    let (manifest, uses) = (fs::read_to_string(root().join("Cargo.toml")).unwrap(), "debug_assert");
    let lines = manifest.lines().filter(|line| line.contains("debug-assertions = true"));
    let folders: Vec<_> =
        lines.map(|line| format!("/{}/src/", line.split(['.', ' ']).next().unwrap())).collect();
    let mut unchecked = sources();
    unchecked.retain(|path| {
        !path.ends_with(file!())
            && !folders.iter().any(|folder| path.to_string_lossy().contains(folder))
            && fs::read_to_string(path).unwrap().contains(uses)
    });
    assert!(unchecked.is_empty(), "use runtime::IS_QUICK_BUILD in {unchecked:#?}");
}
