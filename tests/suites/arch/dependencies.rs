//! Compares `cargo metadata` with the arrows of `ARCHITECTURE.md`.

use std::collections::{BTreeMap, BTreeSet};

use cargo_metadata::{DependencyKind, Metadata, MetadataCommand};

/// The crates that each crate may depend on, beside `sorting`. `tests`, `simulation`, `stories`, `growth` and `bench` may depend on any.
const ARROWS: &[(&str, &[&str])] = &[
    ("acl", &["gotext", "hcl1", "model"]),
    ("hcl1", &[]),
    ("sorting", &[]),
    ("memory", &[]),
    ("shipping", &["config", "model", "runtime", "transport", "workdir"]),
    ("authority", &[]),
    ("sidecar", &["model"]),
    ("eventually", &[]),
    ("require", &[]),
    ("test-features", &[]),
    ("test-cluster", &["model", "scheduler", "state"]),
    ("cloud", &["gotext", "transport"]),
    ("artifact", &["cloud"]),
    ("gotext", &[]),
    ("model", &["gotext"]),
    ("filter", &["gotext"]),
    ("jobspec", &["gotext"]),
    ("sentinel", &["gotext"]),
    ("template", &["gotext"]),
    ("transport", &[]),
    ("proto", &["gotext", "model", "transport"]),
    ("api", &["gotext", "model"]),
    ("state", &["model"]),
    ("scheduler", &["gotext", "model", "state"]),
    ("controllers", &["model", "scheduler", "state"]),
    ("catalog", &["api", "filter", "gotext", "model", "state"]),
    ("ui", &["acl", "api", "gotext", "model", "scheduler", "state"]),
    ("runtime", &[]),
    ("config", &["cloud", "gotext", "hcl1", "model", "runtime"]),
    ("disk", &[]),
    ("wal", &["disk", "model", "runtime"]),
    ("tables", &["disk", "model", "runtime", "state"]),
    ("raft", &["disk", "model", "proto", "runtime", "state", "tables", "transport", "wal"]),
    (
        "app",
        &[
            "acl",
            "api",
            "authority",
            "catalog",
            "cloud",
            "config",
            "controllers",
            "filter",
            "gotext",
            "model",
            "proto",
            "raft",
            "runtime",
            "scheduler",
            "sentinel",
            "state",
            "transport",
            "workdir",
        ],
    ),
    (
        "server",
        &[
            "acl",
            "api",
            "app",
            "catalog",
            "config",
            "controllers",
            "filter",
            "gotext",
            "jobspec",
            "model",
            "proto",
            "raft",
            "runtime",
            "scheduler",
            "state",
            "transport",
            "ui",
        ],
    ),
    ("workdir", &["model"]),
    ("supervisor", &["artifact", "model", "runtime", "workdir"]),
    ("drivers", &["config", "model", "runtime", "supervisor", "workdir"]),
    (
        "client-agent",
        &[
            "artifact",
            "authority",
            "cloud",
            "config",
            "drivers",
            "gotext",
            "model",
            "proto",
            "runtime",
            "shipping",
            "sidecar",
            "supervisor",
            "template",
            "transport",
            "workdir",
        ],
    ),
    ("commands", &["api", "config", "gotext", "jobspec", "model", "runtime", "template", "transport"]),
    ("import", &["api", "artifact", "client-agent", "commands", "config", "model", "template"]),
    ("demo", &["api", "client-agent", "commands", "config", "model", "runtime"]),
    (
        "drover",
        &[
            "api",
            "client-agent",
            "cloud",
            "commands",
            "config",
            "demo",
            "gotext",
            "import",
            "memory",
            "model",
            "runtime",
            "server",
            "sidecar",
            "transport",
        ],
    ),
];

/// Libraries and the only crates that may use them.
const FENCED: [(&str, &[&str]); 6] = [
    ("openraft", &["raft"]),
    ("sled", &["tables", "client-agent"]),
    ("bollard", &["drivers"]),
    ("axum", &["server"]),
    ("maud", &["ui"]),
    ("avt", &["ui"]),
];

pub(crate) fn metadata() -> Metadata {
    let manifest = concat!(env!("CARGO_MANIFEST_DIR"), "/../Cargo.toml");
    // Only what this platform builds: packages of others were never downloaded, and nothing is to be.
    let platform = format!("{}-unknown-linux-gnu", std::env::consts::ARCH);
    let options = ["--offline".to_owned(), "--filter-platform".to_owned(), platform];
    MetadataCommand::new().manifest_path(manifest).other_options(options).exec().unwrap()
}

/// What each member of the workspace depends on, tests apart.
fn dependencies(metadata: &Metadata) -> BTreeMap<String, BTreeSet<String>> {
    let members = metadata.workspace_packages();
    let wanted = |package: &cargo_metadata::Package| {
        let normal =
            package.dependencies.iter().filter(|dependency| dependency.kind != DependencyKind::Development);
        normal.map(|dependency| dependency.name.clone()).collect()
    };
    members.into_iter().map(|package| (package.name.to_string(), wanted(package))).collect()
}

#[test]
fn crates_depend_only_on_the_allowed_crates() {
    let metadata = metadata();
    let dependencies = dependencies(&metadata);
    let members: BTreeSet<&str> = dependencies.keys().map(String::as_str).collect();
    let known: BTreeSet<&str> = ARROWS
        .iter()
        .map(|(member, _)| *member)
        .chain(["tests", "simulation", "stories", "growth", "bench"])
        .collect();
    assert_eq!(members, known, "every crate has a line in the list of arrows");
    for (member, allowed) in ARROWS.iter().copied() {
        let inside = dependencies[member].iter().filter(|name| members.contains(name.as_str()));
        let forbidden: Vec<_> =
            inside.filter(|name| *name != "sorting" && !allowed.contains(&name.as_str())).collect();
        assert!(forbidden.is_empty(), "{member} must not depend on {forbidden:?}");
    }
}

#[test]
fn restricted_libraries_stay_in_their_crates() {
    for (member, names) in dependencies(&metadata()) {
        for (library, allowed) in FENCED {
            let fine = !names.contains(library) || allowed.contains(&member.as_str());
            assert!(fine, "{member} must not name {library}");
        }
    }
}
