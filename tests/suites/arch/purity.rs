//! Checks that clippy's bans on clocks, files and threads cover all pure crates.

use std::fs;
use std::path::Path;

use super::files::{root, sources};

const PURE: &[&str] = &[
    "acl",
    "hcl1",
    "gotext",
    "sorting",
    "model",
    "filter",
    "jobspec",
    "template",
    "api",
    "state",
    "scheduler",
    "controllers",
    "catalog",
    "ui",
];
const IMPURE: [&str; 9] =
    ["artifact", "cloud", "config", "disk", "wal", "tables", "memory", "raft", "runtime"];
/// Functions that must stay on the list of bans.
const BANNED: [&str; 5] = [
    "std::time::SystemTime::now",
    "std::time::Instant::now",
    "std::env::var",
    "std::fs::read",
    "std::thread::spawn",
];

#[test]
fn the_bans_cover_every_pure_crate_and_no_other() {
    let crates = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().join("crates");
    let bans = fs::read_to_string(crates.join("clippy.toml")).unwrap();
    for banned in BANNED {
        assert!(bans.contains(&format!("\"{banned}\"")), "{banned} is no longer banned");
    }
    for member in PURE {
        assert!(!crates.join(member).join("clippy.toml").exists(), "{member} has its own clippy.toml");
    }
    for member in IMPURE {
        assert!(crates.join(member).join("clippy.toml").exists(), "{member} does not say that it is impure");
    }
}

#[test]
fn no_pure_crate_silences_the_bans() {
    for path in sources().into_iter().filter(|path| !path.ends_with("suites/arch/purity.rs")) {
        let text = fs::read_to_string(&path).unwrap();
        let pure = PURE.iter().any(|member| path.starts_with(root().join("crates").join(member)));
        let silenced = text.contains("clippy::disallowed");
        assert!(!(pure && silenced), "{} silences a ban", path.display());
    }
}
