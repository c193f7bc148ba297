//! Replays HTTP exchanges recorded from Nomad against Drover.
//!
//! `open.txt` lists the intended differences with their reasons. An unlisted difference fails the suite, and so does a
//! listed one that is gone. `tests/contract/conditions.py` says what a step waits for.

mod acl;
mod agent;
mod described;
mod reference;
mod tap;
mod walk;

use std::fs;
use std::path::Path;
use std::process::Command;

use agent::Agent;
pub(crate) use agent::PATIENT;
use described::Described;
use require::require_some;

const OPEN: &str = include_str!("contract/open.txt");
/// The scenarios for each kind of agent run in two halves, which these prefixes of their names choose.
const JOBS: &[&str] = &["acl.", "jobs.", "run."];
const REST: &[&str] = &["rest."];

/// A line of `open.txt`.
struct Intended {
    needs: &'static str,
    scenario: &'static str,
    /// How the checker's lines about this difference begin: with the step, and then the place in its response.
    start: &'static str,
}

impl Intended {
    fn covers(&self, (scenario, difference): &(String, String)) -> bool {
        self.scenario == scenario && difference.starts_with(self.start)
    }
}

fn intended() -> Vec<Intended> {
    let lines = OPEN.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let all = lines.map(|line| {
        let parts: Vec<&str> = line.split(" | ").collect();
        let [needs @ ("server" | "dev"), scenario, start, reason] = parts[..] else {
            panic!("open.txt: not `needs | scenario | step: difference | reason`: {line}");
        };
        assert!(start.contains(": ") && !reason.is_empty(), "open.txt: no difference or no reason: {line}");
        Intended { needs, scenario, start }
    });
    all.collect()
}

fn begins_with(scenario: &str, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| scenario.starts_with(prefix))
}

/// Replays the scenarios for one kind of agent whose names have one of the prefixes. Returns each difference with its
/// scenario, or `None` without Python, in which the checker that made the recordings is written.
fn replay(agent: &Agent, needs: &str, prefixes: &[&str]) -> Option<Vec<(String, String)>> {
    let checker = Path::new(env!("CARGO_MANIFEST_DIR")).join("contract/replay.py");
    let mut command = Command::new("python3");
    command.arg("-B").arg(checker).args([needs, &agent.address()]).args(prefixes);
    let output = require_some("python3", command.output().ok())?;
    let report = String::from_utf8_lossy(&output.stdout).into_owned();
    let summary = report.lines().last().unwrap_or_default();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(summary.contains("steps match, "), "the replay broke off: {report}{errors}");
    println!("{needs} {prefixes:?}: {summary}");
    let mut scenario = String::new();
    let mut different = Vec::new();
    for line in report.lines() {
        match line.strip_prefix("    ") {
            Some(difference) => different.push((scenario.clone(), difference.to_owned())),
            None => scenario = line.split(": ").next().unwrap_or_default().to_owned(),
        }
        assert!(!line.contains("; stopped: "), "a scenario broke off: {line}\n{}", agent.log());
    }
    Some(different)
}

fn check(agent: &Agent, needs: &str, prefixes: &[&str]) {
    let Some(different) = replay(agent, needs, prefixes) else { return };
    let mut intended = intended();
    intended.retain(|listed| listed.needs == needs && begins_with(listed.scenario, prefixes));
    let unknown = different.iter().filter(|found| !intended.iter().any(|listed| listed.covers(found)));
    let unknown: Vec<_> = unknown.map(|(name, difference)| format!("{name}: {difference}")).collect();
    assert!(unknown.is_empty(), "differs from the recording:\n{}\n{}", unknown.join("\n"), agent.log());
    let gone = intended.iter().filter(|listed| !different.iter().any(|found| listed.covers(found)));
    let gone: Vec<_> = gone.map(|listed| format!("{}: {}", listed.scenario, listed.start)).collect();
    assert!(gone.is_empty(), "now matches; remove from open.txt:\n{}", gone.join("\n"));
    as_described(agent);
}

/// Asserts that every recorded exchange matches the agent's OpenAPI document.
fn as_described(agent: &Agent) {
    let mut described = Described::new(&agent.get("/v1/openapi.json").unwrap());
    let recorded = agent.all_exchanges();
    assert!(recorded.len() > 50, "only {} responses were recorded", recorded.len());
    let faults: Vec<String> = recorded.iter().filter_map(|recorded| described.fault(recorded)).collect();
    let (answered, all) = (&described.answered, described.operations());
    println!("{} answers, {} of {} operations", recorded.len(), answered.len(), all.len());
    println!("not answered: {:?}", all.difference(answered).collect::<Vec<_>>());
    let (count, shown) = (faults.len(), faults.iter().take(40).cloned().collect::<Vec<_>>().join("\n"));
    assert!(faults.is_empty(), "{count} answers are not as the document describes them:\n{shown}");
}

#[test]
fn every_scenario_is_in_one_half() {
    let files = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("contract/recordings")).unwrap();
    let recorded = files.map(|file| file.unwrap().file_name().into_string().unwrap());
    for name in recorded.chain(intended().iter().map(|listed| listed.scenario.to_owned())) {
        assert_ne!(begins_with(&name, JOBS), begins_with(&name, REST), "{name}");
    }
}

#[test]
fn a_server_answers_about_jobs_as_recorded() {
    check(&Agent::server(), "server", JOBS);
}

#[test]
fn a_server_answers_about_the_rest_as_recorded() {
    check(&Agent::server(), "server", REST);
}

#[test]
fn a_dev_agent_answers_about_jobs_as_recorded() {
    check(&Agent::dev(), "dev", JOBS);
}

#[test]
fn a_dev_agent_answers_about_the_rest_as_recorded() {
    check(&Agent::dev(), "dev", REST);
}

#[test]
fn routes_without_recordings_match_the_openapi_document() {
    let agent = Agent::dev();
    let refused = walk::ask_everything(&agent);
    assert!(refused.is_empty(), "did not succeed:\n{}\n{}", refused.join("\n"), agent.log());
    as_described(&agent);
}
