//! Reads the table of crates in `ARCHITECTURE.md`.

use std::collections::BTreeSet;
use std::fs;

use super::files::root;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Section {
    Pure,
    WithIo,
    ForTests,
}

pub(super) struct Row {
    /// From the root of the repository.
    pub(super) folder: String,
    pub(super) section: Section,
    /// `None` for a crate of the tests that may depend on any other.
    pub(super) dependencies: Option<BTreeSet<String>>,
}

pub(super) fn rows() -> Vec<Row> {
    let page = fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let table = page.lines().skip_while(|line| *line != "| crate | holds | depends on |").skip(2);
    let mut section = None;
    let mut rows = Vec::new();
    for line in table.take_while(|line| line.starts_with('|')) {
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        let ["", first, _, uses, ""] = cells[..] else { panic!("not a row of three cells: {line}") };
        match first {
            "**pure**" => section = Some(Section::Pure),
            "**with I/O**" => section = Some(Section::WithIo),
            "**for tests**" => section = Some(Section::ForTests),
            folder => {
                let section = section.expect("the table begins with the name of a section");
                let may_use_any = uses == "any" && section == Section::ForTests;
                let names = uses.split_terminator(", ").map(str::to_owned);
                let dependencies = (!may_use_any).then(|| names.collect());
                rows.push(Row { folder: folder.trim_matches('`').to_owned(), section, dependencies });
            }
        }
    }
    assert!(!rows.is_empty(), "ARCHITECTURE.md has no table of crates");
    rows
}
