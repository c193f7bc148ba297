//! Keeps the reference of the HTTP API current: `docs/reference/openapi.json`, and the pages that are written from it
//! and from examples that this test runs. `DROVER_GOLDEN=write` rewrites them.

mod answers;
mod endpoints;
mod examples;
mod layout;
mod types;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use require::require;
use serde_json::Value;

use super::agent::Agent;
use super::described::Described;

/// The endpoints that work and have no example, with what the reference says instead.
const WITHOUT_EXAMPLE: &[(&str, &str)] = &[
    ("put /v1/node/{node}/reclaim", "There is no example, because it takes a machine that was reinstalled."),
    (
        "delete /v1/operator/raft/peer",
        "It needs a second server. `drover operator raft remove-peer` sends it.",
    ),
    ("put /v1/client/call", "Only servers send it."),
    ("put /v1/client/repair", "Only servers send it."),
    ("put /v1/client/volume", "Only servers send it."),
    ("delete /v1/client/volume/{volume}", "Only servers send it."),
    ("put /v1/volumes", NEEDS_PLUGIN),
    ("get /v1/volume/csi/{volume}", NEEDS_PLUGIN),
    ("put /v1/volume/csi/{volume}", NEEDS_PLUGIN),
    ("put /v1/volume/csi/{volume}/create", NEEDS_PLUGIN),
    ("delete /v1/volume/csi/{volume}", NEEDS_PLUGIN),
    ("delete /v1/volume/csi/{volume}/delete", NEEDS_PLUGIN),
    ("delete /v1/volume/csi/{volume}/detach", NEEDS_PLUGIN),
    ("get /v1/volumes/external", NEEDS_PLUGIN),
    ("get /v1/volumes/snapshot", NEEDS_PLUGIN),
    ("put /v1/volumes/snapshot", NEEDS_PLUGIN),
    ("delete /v1/volumes/snapshot", NEEDS_PLUGIN),
    ("get /v1/plugin/csi/{plugin}", NEEDS_PLUGIN),
    ("get /v1/cluster/ca", NEEDS_INIT),
    ("put /v1/cluster/ca/rotate", NEEDS_INIT),
    ("get /v1/cluster/machines", NEEDS_INIT),
    ("get /v1/cluster/machine/{machine}/removal", NEEDS_INIT),
    ("delete /v1/cluster/machine/{machine}", NEEDS_INIT),
    ("get /v1/cluster/tokens", NEEDS_INIT),
    ("put /v1/cluster/token", NEEDS_INIT),
    ("delete /v1/cluster/token/{join_token}", NEEDS_INIT),
    ("put /ui/{rest}", "Only browsers send it."),
];

const NEEDS_INIT: &str =
    "It needs a cluster from `drover cluster init`. The commands of `drover cluster` send it.";
const NEEDS_PLUGIN: &str = "It needs a running CSI plugin. The commands `volume` and `plugin` send it.";

fn repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)
}

fn rewrites() -> bool {
    std::env::var("DROVER_GOLDEN").is_ok_and(|mode| mode == "write")
}

/// Compares a file of the repository with what it should hold, or rewrites it.
fn keep(path: &str, current: &str) {
    if rewrites() {
        return fs::write(repository(path), current).unwrap();
    }
    let committed = fs::read_to_string(repository(path)).unwrap_or_default();
    assert!(committed == current, "{path} is out of date; run this test with DROVER_GOLDEN=write");
}

/// Like [`keep`], for a page whose beginning is written by hand.
fn keep_rest(path: &str, rest: &str) {
    const MARK: &str =
        "<!-- The rest is written from server/src/http/routes/table by the contract suite. -->\n";
    let page = fs::read_to_string(repository(path)).unwrap();
    let (beginning, _) = page.split_once(MARK).unwrap_or_else(|| panic!("{path} lacks the line {MARK}"));
    keep(path, &format!("{beginning}{MARK}{rest}"));
}

#[test]
fn the_reference_is_current_and_its_examples_work() {
    let agent = Agent::for_examples();
    let served = agent.get("/v1/openapi.json").unwrap();
    let document: Value = serde_json::from_str(&served).unwrap();
    keep("docs/reference/openapi.json", &(layout::json(&document, 400) + "\n"));
    keep_rest("docs/reference/api/types.md", &types::page(&document));
    keep_rest("docs/reference/api/README.md", &endpoints::overview(&document));
    if !require("curl", Command::new("curl").arg("--version").output().is_ok()) {
        return;
    }
    let mut examples = examples::run(&agent, &mut Described::new(&served));
    answers::settle(&document, &mut examples);

    let shown: BTreeSet<&str> = examples.iter().map(|example| example.operation.as_str()).collect();
    let working = endpoints::all(&document).filter(|endpoint| !endpoint.is_refused());
    let lacking: BTreeSet<String> =
        working.map(|endpoint| endpoint.name()).filter(|name| !shown.contains(name.as_str())).collect();
    let excused: BTreeSet<String> = WITHOUT_EXAMPLE.iter().map(|(name, _)| (*name).to_owned()).collect();
    assert_eq!(lacking, excused, "every endpoint needs an example in examples.txt");
    for section in endpoints::sections(&document) {
        let path = format!("docs/reference/api/{}", endpoints::file_of(section));
        keep_rest(&path, &endpoints::page(&document, section, &examples));
    }
}
