//! Compares `cargo metadata` with the map of `ARCHITECTURE.md`.

use std::collections::{BTreeMap, BTreeSet};

use cargo_metadata::{DependencyKind, Metadata, MetadataCommand};

use super::files::root;
use super::map;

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
fn the_map_names_every_crate_and_what_it_depends_on() {
    let (metadata, rows) = (metadata(), map::rows());
    let dependencies = dependencies(&metadata);
    let members = metadata.workspace_packages();
    for package in &members {
        let folder = package.manifest_path.parent().unwrap();
        let row = rows.iter().find(|row| root().join(&row.folder) == folder.as_std_path());
        let row = row.unwrap_or_else(|| panic!("the map of ARCHITECTURE.md lacks {folder}"));
        let Some(listed) = &row.dependencies else { continue };
        let mut used = dependencies[package.name.as_str()].clone();
        used.retain(|name| name != "sorting" && dependencies.contains_key(name));
        assert_eq!(&used, listed, "Cargo.toml and the map of ARCHITECTURE.md differ about {}", package.name);
    }
    assert_eq!(rows.len(), members.len(), "the map has a row that is no crate");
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
