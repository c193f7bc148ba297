//! Replays HTTP exchanges recorded from Nomad against Drover.
//!
//! `open.txt` lists the steps that do not match yet, with what they need and why. An unlisted mismatch fails the suite,
//! and so does a listed step that matches, unless it is marked `timing`.

mod acl;
mod agent;
mod described;
mod reference;
mod tap;
mod walk;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use agent::Agent;
use described::Described;
use require::{repeated, require};

const OPEN: &str = include_str!("contract/open.txt");
/// Maximum length of `open.txt`. Lower it when a step is fixed.
const OPEN_MAX: usize = 13;

/// A step that does not match yet.
struct Open {
    needs: &'static str,
    scenario: &'static str,
    step: &'static str,
    /// Differs on a slow machine and matches on a fast one.
    sometimes: bool,
}

fn open_steps() -> Vec<Open> {
    let lines = OPEN.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let steps = lines.map(|line| {
        let parts: Vec<&str> = line.split(" | ").collect();
        let [needs, scenario, step, issue, reason] = parts[..] else {
            panic!("open.txt: not `needs | scenario | step | issue | reason`: {line}");
        };
        assert!(!issue.is_empty() && !reason.is_empty(), "open.txt: no reason: {line}");
        Open { needs, scenario, step, sometimes: issue == "timing" }
    });
    steps.collect()
}

/// Replays the scenarios for one kind of agent. Returns the differing steps with their scenarios.
fn replay(agent: &Agent, needs: &str, only: &str) -> Vec<(String, String)> {
    replay_with(agent, needs, only, &[])
}

/// Like `replay`, with more flags for the checker.
fn replay_with(agent: &Agent, needs: &str, only: &str, flags: &[&str]) -> Vec<(String, String)> {
    let checker = Path::new(env!("CARGO_MANIFEST_DIR")).join("contract/replay.py");
    let mut command = Command::new("python3");
    command.arg(checker).args(["check", "--needs", needs, "--addr", &agent.address()]).args(flags);
    if !only.is_empty() {
        command.args(["--only", only]);
    }
    let output = command.env("CONTRACT_PATIENCE", "1").output().unwrap();
    let report = String::from_utf8_lossy(&output.stdout).into_owned();
    let summary = report.lines().last().unwrap_or_default();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(summary.contains("steps match, "), "the replay broke off: {report}{errors}");
    println!("{needs} {only}: {summary}");
    let mut scenario = String::new();
    let mut different = Vec::new();
    for line in report.lines() {
        match line.strip_prefix("    ") {
            Some(difference) => different.push((scenario.clone(), difference.to_owned())),
            None => scenario = line.split(": ").next().unwrap_or_default().to_owned(),
        }
        assert!(!line.contains("; stopped: "), "a scenario broke off: {line}");
    }
    different
}

fn check(needs: &'static str, start: fn() -> Agent) {
    let agent = &start();
    let open: Vec<Open> = open_steps().into_iter().filter(|open| open.needs == needs).collect();
    let mut hit = BTreeSet::new();
    let mut known = |(scenario, difference): &(String, String)| {
        let at = open.iter().position(|open| {
            open.scenario == *scenario && difference.starts_with(&format!("{}: ", open.step))
        });
        at.map(|at| hit.insert(at)).is_some()
    };
    let first: Vec<_> = replay(agent, needs, "").into_iter().filter(|step| !known(step)).collect();
    // On a busy machine a state may be observed too early or too late, so failed scenarios are retried once on a fresh
    // agent.
    let again: BTreeMap<&String, &String> =
        first.iter().rev().map(|(scenario, text)| (scenario, text)).collect();
    let second = again.into_iter().flat_map(|(scenario, difference)| {
        repeated(scenario, difference);
        replay(&start(), needs, scenario)
    });
    let unknown: Vec<_> = second.filter(|step| !known(step)).collect();
    let unknown: Vec<_> =
        unknown.into_iter().map(|(name, difference)| format!("{name}: {difference}")).collect();
    assert!(unknown.is_empty(), "differs from the recording:\n{}\n{}", unknown.join("\n"), agent.log());
    let matching = open.iter().enumerate().filter(|(at, open)| !open.sometimes && !hit.contains(at));
    let matching: Vec<_> = matching.map(|(_, open)| format!("{}: {}", open.scenario, open.step)).collect();
    assert!(matching.is_empty(), "now matches; remove from open.txt:\n{}", matching.join("\n"));
    as_described(agent);
}

/// Asserts that every recorded exchange matches the agent's OpenAPI document.
fn as_described(agent: &Agent) {
    let mut described = Described::new(&agent.get("/v1/openapi.json").unwrap());
    let recorded = agent.exchanges();
    assert!(recorded.len() > 50, "only {} responses were recorded", recorded.len());
    let faults: Vec<String> = recorded.iter().filter_map(|recorded| described.fault(recorded)).collect();
    let (answered, all) = (&described.answered, described.operations());
    println!("{} answers, {} of {} operations", recorded.len(), answered.len(), all.len());
    println!("not answered: {:?}", all.difference(answered).collect::<Vec<_>>());
    let (count, shown) = (faults.len(), faults.iter().take(40).cloned().collect::<Vec<_>>().join("\n"));
    assert!(faults.is_empty(), "{count} answers are not as the document describes them:\n{shown}");
}

/// True if Python is available. The checker is the script that made the recordings.
#[track_caller]
fn python() -> bool {
    let there = Command::new("python3").arg("--version").output().is_ok_and(|output| output.status.success());
    require("python3", there)
}

#[test]
fn the_list_of_open_steps_only_shrinks() {
    assert_eq!(open_steps().len(), OPEN_MAX);
}

#[test]
fn a_server_answers_as_recorded() {
    if python() {
        check("server", Agent::server);
    }
}

#[test]
fn a_dev_agent_answers_as_recorded() {
    if python() {
        check("dev", Agent::dev);
    }
}

#[test]
fn routes_without_recordings_match_the_openapi_document() {
    let agent = Agent::dev();
    let refused = walk::ask_everything(&agent);
    assert!(refused.is_empty(), "did not succeed:\n{}\n{}", refused.join("\n"), agent.log());
    as_described(&agent);
}
