//! The command line, as a user runs it. This file compares recorded output of Nomad's CLI, step by step, with Drover's
//! against a fresh agent. The modules test what the recordings lack.
//!
//! `open.txt` lists known mismatches with reasons. An unlisted mismatch fails the suite. So does a listed step that
//! matches, unless its reason starts with `timing`.

mod addresses;
mod agent;
mod as_typed;
mod boot;
mod configuration;
mod demo;
mod devices;
mod discovery;
mod golden;
mod guards;
mod hosts;
mod import;
mod inside;
mod jobs;
mod metrics;
mod mistakes;
mod monitors;
mod operators;
mod quotas;
mod reload;
mod root_keys;
mod settings;
mod task_start;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use require::{repeated, require};
use tests::agent::Agent;

const OPEN: &str = include_str!("commands/open.txt");
/// Maximum length of `open.txt`. Lower it whenever the list shrinks.
const OPEN_MAX: usize = 30;

/// A step of a case.
type Step = (String, usize);

/// The known mismatches, and whether each depends on timing.
fn open_steps() -> Vec<(Step, bool)> {
    let lines = OPEN.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let steps = lines.map(|line| {
        let parts: Vec<&str> = line.split(" | ").collect();
        let [case, step, reason] = parts[..] else {
            panic!("open.txt: not `case | step | reason`: {line}");
        };
        assert!(!reason.is_empty(), "open.txt: no reason: {line}");
        let number = step.parse().unwrap_or_else(|_| panic!("open.txt: no step: {line}"));
        ((case.to_owned(), number), reason.starts_with("timing"))
    });
    steps.collect()
}

/// Runs the cases with the prefix `only` and returns the differing steps.
fn replay(agent: &Agent, only: &str) -> Vec<(Step, String)> {
    let checker = Path::new(env!("CARGO_MANIFEST_DIR")).join("cli/record.py");
    let mut command = Command::new("python3");
    command.env("PYTHONDONTWRITEBYTECODE", "1");
    command.arg(checker).args(["check", "--bin", tests::bin().to_str().unwrap(), "--addr", &agent.address()]);
    if !only.is_empty() {
        command.args(["--only", only]);
    }
    let output = command.output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    let summary = printed.lines().last().unwrap_or_default();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(summary.contains("steps match, "), "the replay broke off: {printed}{errors}");
    println!("{only} {summary}");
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
    different
}

#[test]
fn the_list_of_open_steps_only_shrinks() {
    assert_eq!(open_steps().len(), OPEN_MAX);
}

#[test]
fn commands_print_as_recorded() {
    // The checker is the one that the recordings were made with, in Python.
    let python =
        Command::new("python3").arg("--version").output().is_ok_and(|output| output.status.success());
    if !require("python3", python) {
        return;
    }
    let open = open_steps();
    let listed: BTreeSet<&Step> = open.iter().map(|(step, _)| step).collect();
    let mut hit: BTreeSet<Step> = BTreeSet::new();
    let mut unlisted = |found: Vec<(Step, String)>| -> Vec<(Step, String)> {
        hit.extend(found.iter().map(|(step, _)| step.clone()));
        found.into_iter().filter(|(step, _)| !listed.contains(step)).collect()
    };
    let agent = Agent::dev(tests::bin());
    let first = unlisted(replay(&agent, ""));
    // A busy machine can show a state slightly early or late, so differing cases get a second run.
    let again: BTreeMap<&String, &String> =
        first.iter().rev().map(|((case, _), text)| (case, text)).collect();
    let mut unknown = Vec::new();
    for (case, difference) in again {
        repeated(case, difference);
        let agent = Agent::dev(tests::bin());
        unknown.extend(unlisted(replay(&agent, case)).into_iter().filter(|((of, _), _)| of == case));
    }
    let unknown: Vec<String> = unknown.into_iter().map(|(_, text)| text).collect();
    assert!(unknown.is_empty(), "differs from the recording:\n{}\n{}", unknown.join("\n"), agent.log());
    let matching: Vec<_> = open
        .iter()
        .filter(|(step, sometimes)| !sometimes && !hit.contains(step))
        .map(|(step, _)| step)
        .collect();
    assert!(matching.is_empty(), "matches by now, and is to be taken off open.txt: {matching:?}");
}
