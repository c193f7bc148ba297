//! Fuzzes the files of the tables. They must open, or be set aside and replaced.

use std::path::Path;
use std::time::Duration;

use crate::fuzz_database;
use crate::fuzz_harness::{Target, fuzz};

const LIMIT: Duration = Duration::from_secs(8);

fn open(root: &Path) -> std::path::PathBuf {
    let (loaded, dir) = super::fixture::open(root, LIMIT).expect("tables open, or others in their place");
    if let Some((applied, state)) = &loaded.found {
        assert_eq!(applied.index, state.index());
    }
    dir
}

#[test]
fn fuzzed_tables_open_or_are_replaced() {
    fuzz_database::quietly();
    let run = |input: &[u8]| {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("0");
        fuzz_database::write(&dir, input);
        let first = open(root.path());
        let again = open(root.path());
        // sled may detect damage only at the second start.
        assert!(again == first || first == dir, "what was put in the place of damaged tables opens again");
    };
    let words = &["\0\0\0\0\0\0\0\0", "\u{1}", "\u{2}", "\u{7f}\u{7f}", "default", "namespace", "id"];
    fuzz(&Target { name: "tables", words, more: None, run });
}
