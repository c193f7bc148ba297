//! Checks that what is decided once is not decided again elsewhere.

use std::fs;

use regex::Regex;

use super::files::{root, sources};

/// The files below `folders` that have a match, apart from those that are `allowed` one.
fn using(pattern: &str, folders: &[&str], allowed: &[&str]) -> Vec<String> {
    let pattern = Regex::new(pattern).unwrap();
    let mut found = Vec::new();
    for path in sources() {
        let name = path.strip_prefix(root()).unwrap().display().to_string();
        let is_judged = folders.iter().any(|folder| name.starts_with(folder))
            && !allowed.iter().any(|allowed| name.ends_with(allowed))
            && !name.contains("/tests/");
        if is_judged && pattern.is_match(&fs::read_to_string(&path).unwrap()) {
            found.push(name);
        }
    }
    found
}

#[test]
fn only_the_revisions_read_the_flags_of_a_version() {
    let flags = r"\.(only_counts|continues_revision|has_worked)\b";
    let readers =
        using(flags, &["crates", "server", "tests/stories"], &["state/revisions.rs", "apply/versions.rs"]);
    assert!(readers.is_empty(), "ask `State::revisions`: {readers:?}");
    let deciding = ["crates/scheduler", "crates/controllers"];
    assert_eq!(using(r"\.stable\b", &deciding, &[]), [""; 0], "ask `State::revisions`");
}

#[test]
fn the_checker_of_stories_calls_nothing_that_decides() {
    let deciding = r"\.(revisions|gate|open_deployment|progress|batch_work|may_schedule|only_lacked_room|mends_itself|serves|has_succeeded|is_last_attempt|keeps_surplus|same_revision)\((job|deployment|&job|\))";
    let callers = using(deciding, &["tests/stories/src/check"], &[]);
    assert!(callers.is_empty(), "define the notion again in the checker: {callers:?}");
}
