//! Compares recorded output of Nomad's CLI, step by step, with Drover's. Each group of cases has a fresh agent.
//!
//! `open.txt` lists known mismatches with reasons. An unlisted mismatch fails the suite, and so does a listed step that
//! matches. `tests/cli/conditions.py` says what a step waits for.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use require::require_some;
use tests::agent::Agent;

use crate::contract::PATIENT;

const OPEN: &str = include_str!("open.txt");
/// Maximum length of `open.txt`. Lower it whenever the list shrinks.
const OPEN_MAX: usize = 25;

/// Makes a test of each group of cases, and `CASES` of them all.
macro_rules! groups {
    ($($test:ident: $cases:literal,)*) => {
        const CASES: &[&str] = &[$($cases),*];
        $(#[test]
        fn $test() {
            check($cases);
        })*
    };
}

groups! {
    usage_is_as_recorded: "grammar-usage grammar-usage-more grammar-flags grammar-aliases version address editions",
    job_files_are_as_recorded: "job-validate job-run-output job-init fmt job-plan job-plan-errors \
        job-plan-failed-placement colour hints",
    runs_of_services_are_as_recorded: "job-run job-run-check-index job-run-fails job-stop job-start",
    runs_of_other_jobs_are_as_recorded: "job-run-batch",
    job_lists_are_as_recorded: "job-status job-status-prefix job-inspect job-history job-lists system-and-status",
    job_changes_are_as_recorded: "job-revert job-dispatch job-periodic job-promote job-scale job-restart",
    allocations_are_as_recorded: "alloc-status alloc-logs alloc-fs alloc-exec alloc-actions",
    nodes_are_as_recorded: "node-status node-drain node-eligibility node-meta node-pool",
    deployments_are_as_recorded: "deployment eval service",
    settings_are_as_recorded: "namespace namespace-all var server-operator scheduler-config operator-api",
}

/// A step of a case.
type Step = (String, usize);

fn cli(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("cli").join(name)
}

/// The known mismatches.
fn open_steps() -> Vec<Step> {
    let lines = OPEN.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let steps = lines.map(|line| {
        let parts: Vec<&str> = line.split(" | ").collect();
        let [case, step, reason] = parts[..] else {
            panic!("open.txt: not `case | step | reason`: {line}");
        };
        assert!(!reason.is_empty(), "open.txt: no reason: {line}");
        (case.to_owned(), step.parse().unwrap_or_else(|_| panic!("open.txt: no step: {line}")))
    });
    steps.collect()
}

/// Runs the cases and returns the differing steps, or `None` without Python, in which the checker that made the
/// recordings is written.
fn replay(agent: &Agent, cases: &[&str]) -> Option<BTreeMap<Step, String>> {
    let mut command = Command::new("python3");
    command.arg("-B").arg(cli("replay.py")).arg(tests::bin()).arg(agent.address()).args(cases);
    let output = require_some("python3", command.output().ok())?;
    let (printed, errors) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    for case in cases {
        let result = printed.lines().find(|line| line.starts_with(&format!("{case}: ")));
        println!("{}", result.unwrap_or_else(|| panic!("{case} has no result: {printed}{errors}")));
    }
    assert!(!printed.contains("    not reached ("), "a case broke off: {printed}{}", agent.log());
    let mut different: Vec<(Step, String)> = Vec::new();
    for line in printed.lines() {
        match (line.strip_prefix("    "), line.split_once(" step ")) {
            (Some(difference), _) => {
                let (_, text) = different.last_mut().expect("a difference is below its step");
                text.push_str(&format!("\n    {difference}"));
            }
            (None, Some((case, rest))) => {
                let number = rest.split(':').next().and_then(|number| number.parse().ok()).unwrap();
                different.push(((case.to_owned(), number), line.to_owned()));
            }
            (None, None) => {}
        }
    }
    Some(different.into_iter().collect())
}

fn check(cases: &str) {
    let cases: Vec<&str> = cases.split_whitespace().collect();
    let agent = Agent::dev_with(tests::bin(), PATIENT);
    let Some(mut different) = replay(&agent, &cases) else { return };
    let mut matching = open_steps();
    matching.retain(|step| cases.contains(&step.0.as_str()) && different.remove(step).is_none());
    let unknown: Vec<String> = different.into_values().collect();
    assert!(unknown.is_empty(), "differs from the recording:\n{}\n{}", unknown.join("\n"), agent.log());
    assert!(matching.is_empty(), "matches by now, and is to be taken off open.txt: {matching:?}");
}

#[test]
fn the_list_of_open_steps_only_shrinks() {
    assert_eq!(open_steps().len(), OPEN_MAX);
}

#[test]
fn every_case_is_in_one_group() {
    let files = fs::read_dir(cli("transcripts")).unwrap();
    let name = |path: PathBuf| path.file_stem().unwrap().to_string_lossy().into_owned();
    let mut recorded: Vec<String> = files.map(|file| name(file.unwrap().path())).collect();
    let mut grouped: Vec<&str> = CASES.iter().flat_map(|cases| cases.split_whitespace()).collect();
    recorded.sort_unstable();
    grouped.sort_unstable();
    assert_eq!(grouped, recorded);
    for (case, _) in open_steps() {
        assert!(recorded.contains(&case), "open.txt: no such case: {case}");
    }
}
