//! Checks that clippy's bans on clocks, files and threads cover all pure crates.

use std::fs;

use super::files::{root, sources};
use super::map::{self, Section};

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
    let bans = fs::read_to_string(root().join("crates/clippy.toml")).unwrap();
    for banned in BANNED {
        assert!(bans.contains(&format!("\"{banned}\"")), "{banned} is no longer banned");
    }
    for row in map::rows() {
        // Clippy takes the nearest file of this name.
        let has_bans =
            row.folder.starts_with("crates/") && !root().join(&row.folder).join("clippy.toml").exists();
        assert_eq!(has_bans, row.section == Section::Pure, "the map and clippy differ about {}", row.folder);
    }
}

#[test]
fn no_pure_crate_silences_the_bans() {
    let mut pure = map::rows();
    pure.retain(|row| row.section == Section::Pure);
    for path in sources() {
        let is_pure = pure.iter().any(|row| path.starts_with(root().join(&row.folder)));
        let silenced = fs::read_to_string(&path).unwrap().contains("clippy::disallowed");
        assert!(!(is_pure && silenced), "{} silences a ban", path.display());
    }
}
