//! Checks that no layer of the client agent or of the server's use cases uses a higher one, and that the state asks
//! for levels in one place, and nothing else for past ones.

use std::collections::BTreeSet;
use std::fs;

use regex::Regex;

use super::files::{root, sources};

/// The modules of `client-agent/src`, the lowest first.
const LAYERS: [&str; 9] = ["clock", "options", "peers", "node", "task", "alloc", "api", "session", "agent"];

/// The modules of `server/app/src`, the lowest first.
const SUBJECTS: &str = "parts requests operations servers keys access policies nodes volumes services backups machines \
                        regions ingress jobs attention metrics leader options tasks";

/// The first name of every path that starts at the crate's root, in a file that is `depth` modules below it.
/// A group or a glob counts as a name, because it could hide a layer.
fn named_from_root(code: &str, depth: usize) -> BTreeSet<String> {
    let (outside_tests, tests) = code.split_once("\nmod tests {").unwrap_or((code, ""));
    let names = |code: &str, depth: usize| -> Vec<String> {
        let path = Regex::new(&format!(r"(?:\bcrate::|(?:super::){{{depth},}})(\w+|\{{|\*)")).unwrap();
        path.captures_iter(code).map(|found| found[1].to_owned()).collect()
    };
    names(outside_tests, depth).into_iter().chain(names(tests, depth + 1)).collect()
}

#[test]
fn no_layer_of_the_client_agent_uses_a_higher_one() {
    let top = root().join("client-agent/src");
    let mut upwards = Vec::new();
    for path in sources() {
        let Some(inner) = path.strip_prefix(&top).ok().filter(|inner| *inner != "lib.rs") else { continue };
        let layer = inner.iter().next().unwrap().to_string_lossy().replace(".rs", "");
        let height = LAYERS.iter().position(|known| *known == layer);
        let allowed = &LAYERS[..=height.unwrap_or_else(|| panic!("{layer} is not in the list of layers"))];
        let named = named_from_root(&fs::read_to_string(&path).unwrap(), inner.iter().count());
        let refused = named.into_iter().filter(|name| !allowed.contains(&name.as_str()));
        upwards.extend(refused.map(|name| format!("{} uses crate::{name}", inner.display())));
    }
    assert!(upwards.is_empty(), "{upwards:#?}");
}

#[test]
fn no_subject_of_the_server_imports_a_higher_one_or_extends_the_app() {
    let top = root().join("server/app/src");
    let subjects: Vec<_> = SUBJECTS.split_whitespace().collect();
    let group = Regex::new(r"use (crate::|(?:super::)+)\{([^;]*)\};").unwrap();
    let mut faults = Vec::new();
    for path in sources() {
        let Some(inner) = path.strip_prefix(&top).ok().filter(|inner| *inner != "lib.rs") else { continue };
        let subject = inner.iter().next().unwrap().to_string_lossy().replace(".rs", "");
        let height = subjects.iter().position(|known| *known == subject);
        let higher = &subjects[height.unwrap_or_else(|| panic!("{subject} is not in the list")) + 1..];
        let code = fs::read_to_string(&path).unwrap();
        let ungrouped = group.replace_all(&code, |found: &regex::Captures<'_>| {
            found[2]
                .split(',')
                .map(|name| format!("use {}{};", &found[1], name.trim()))
                .collect::<Vec<_>>()
                .concat()
        });
        let named = named_from_root(&ungrouped, inner.iter().count());
        let refused = named.iter().filter(|name| higher.contains(&name.as_str()));
        faults.extend(refused.map(|name| format!("{} uses crate::{name}", inner.display())));
        if code.contains("\nimpl App {") && !["parts", "operations", "tasks"].contains(&subject.as_str()) {
            faults.push(format!("{} adds methods to App, and not to its subject's handle", inner.display()));
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn every_way_to_name_a_layer_is_seen() {
    let code = "use crate::api::x; use super::super::alloc::y; use super::z; use crate::{agent, task};";
    assert_eq!(named_from_root(code, 2), ["alloc", "api", "{"].map(str::to_owned).into());
}

#[test]
fn the_client_agent_has_a_dozen_entries_at_most() {
    let entries = fs::read_dir(root().join("client-agent/src")).unwrap().count();
    assert!(entries <= 12, "client-agent/src has {entries} entries");
}

#[test]
fn only_the_rules_of_the_state_ask_for_a_feature_level() {
    let top = root().join("crates/state/src");
    let asks = |path: &&std::path::PathBuf| fs::read_to_string(path).unwrap().contains("has_level(");
    let sources = sources();
    let asking: Vec<_> = sources.iter().filter(|path| path.starts_with(&top)).filter(asks).collect();
    assert_eq!(asking, [&top.join("rules.rs")]);
}

#[test]
fn only_the_state_names_a_level_that_every_served_agent_has() {
    let levels = fs::read_to_string(root().join("crates/model/src/feature_level.rs")).unwrap();
    let constant = Regex::new(r"const (\w+): FeatureLevel = FeatureLevel\((\d+)\)").unwrap();
    // Level 0 stands for an agent that reports none.
    let is_past = |level: u32| (1..=model::FeatureLevel::OLDEST_SERVED.0).contains(&level);
    let past = constant.captures_iter(&levels).filter(|found| is_past(found[2].parse().unwrap()));
    let names = Vec::from_iter(past.map(|found| found[1].to_owned())).join("|");
    let named = Regex::new(&format!(r"FeatureLevel::({names})\b")).unwrap();
    let naming = sources().into_iter().filter(|path| {
        !path.starts_with(root().join("crates/state")) && named.is_match(&fs::read_to_string(path).unwrap())
    });
    // The others add constraints to jobs. Without those, an unchanged job file would make a new version.
    let allowed = [
        "crates/model/src/feature_level.rs",
        "crates/model/src/job/implied_constraints.rs",
        "server/app/src/jobs/admission/agent_keys.rs",
    ];
    assert_eq!(BTreeSet::from_iter(naming), allowed.map(|path| root().join(path)).into());
}
