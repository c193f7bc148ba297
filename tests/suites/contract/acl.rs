//! Replays the recordings with ACLs on. Only the answers in `overrides.txt` may differ, and they must.

use std::collections::BTreeSet;

use require::require;

use super::agent::Agent;
use super::{as_described, replay};

const OVERRIDES: &str = include_str!("overrides.txt");
/// Begins a line with requests that differ whatever the token is.
const EVERY_STEP: &str = "in every step: ";
/// The scenarios that need neither the 28,000 requests of the matrices nor a minute for a token to expire.
const QUICK: [&str; 7] = [
    "acl.anonymous",
    "acl.auth_methods",
    "acl.bootstrap",
    "acl.filtered",
    "acl.login",
    "acl.onetime",
    "acl.tokens",
];

/// The overridden answers as `scenario | step | request`.
fn overrides(dev: bool) -> BTreeSet<String> {
    let (mut requests, mut all) = ("", BTreeSet::new());
    for line in OVERRIDES.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match line.strip_prefix("requests: ") {
            Some(named) => requests = named,
            None if line.starts_with(EVERY_STEP) => {}
            None if line.starts_with("acl.dev.") == dev => {
                all.extend(requests.split(" | ").map(|request| format!("{line} | {request}")))
            }
            None => {}
        }
    }
    all
}

fn replay_all(dev: bool) {
    let agent = Agent::with_acls(dev);
    let Some(differences) = replay(&agent, if dev { "devacl" } else { "acl" }, &[""]) else { return };
    let place = |(scenario, line): &(String, String)| {
        let (step, rest) = line.split_once(": .").unwrap_or((line, ""));
        format!("{scenario} | {step} | {}", rest.split([':', '[']).next().unwrap())
    };
    let (mut found, listed) = (differences.iter().map(place).collect::<BTreeSet<_>>(), overrides(dev));
    for request in
        OVERRIDES.lines().filter_map(|line| line.strip_prefix(EVERY_STEP)).flat_map(|all| all.split(" | "))
    {
        found.retain(|place| !place.ends_with(&format!(" | {request}")));
    }
    let unexpected: Vec<_> = found.symmetric_difference(&listed).collect();
    assert!(unexpected.is_empty(), "differs or is listed, but not both: {unexpected:#?}");
}

#[test]
fn a_dev_agent_with_acls_answers_as_recorded() {
    replay_all(true);
}

#[test]
fn a_server_with_acls_answers_as_recorded() {
    if require("DROVER_ACL_MATRICES", std::env::var_os("DROVER_ACL_MATRICES").is_some()) {
        return replay_all(false);
    }
    let agent = Agent::with_acls(false);
    let Some(differences) = replay(&agent, "acl", &QUICK) else { return };
    assert_eq!(differences, []);
    as_described(&agent);
}
