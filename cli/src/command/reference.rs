//! Writes `docs/reference/commands.md` from the definitions of the commands, and checks that the page is current.

use super::root;
use super::tests::all_commands;
use commands::args::{Flag, Flags, Found, General, help};
use commands::definition::Kind;
use std::fs;
use std::path::Path;

const MARK: &str =
    "<!-- The rest is written from the definitions of the commands by cli/src/command/reference.rs. -->\n";

#[test]
fn the_manual_has_every_command() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reference/commands.md");
    let page = fs::read_to_string(&path).unwrap();
    let current = format!("{}{MARK}{}", page.split_once(MARK).unwrap().0, markdown());
    if std::env::var("DROVER_GOLDEN").is_ok_and(|mode| mode == "write") {
        return fs::write(path, current).unwrap();
    }
    assert!(
        page == current,
        "docs/reference/commands.md is out of date; run this test with DROVER_GOLDEN=write"
    );
}

fn markdown() -> String {
    let root = root();
    let mut all = all_commands(&root);
    all.sort_by_key(|found| found.path.clone());
    let (lacking, all): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|found| matches!(found.command.kind, Kind::Unsupported));
    let mut out = format!("\n## All commands\n{}", contents(&all, &[]));
    out += "\n## General options\n\nEvery command that contacts an agent takes these.\n";
    out += &options(&help::flags(General::TABLE));
    out.extend(all.iter().map(|found| section(found, &all)));
    out += "\n## Commands of Nomad that Drover lacks\n\nThese print that they are not supported.\n\n";
    for found in lacking {
        let advice = found.command.workaround.map(|text| format!(": {text}")).unwrap_or_default();
        out += &format!("- `{}`{advice}\n", found.path.join(" "));
    }
    out
}

/// A table that links to the commands directly below `path`; nothing if there are none.
fn contents(all: &[Found<'_>], path: &[&str]) -> String {
    let below = all.iter().filter(|found| found.path[..found.path.len() - 1] == *path);
    let link = |found: &Found<'_>| format!("[`{}`](#{})", found.path.join(" "), found.path.join("-"));
    table("command", below.map(|found| (link(found), found.command.about.to_owned())))
}

fn section(found: &Found<'_>, all: &[Found<'_>]) -> String {
    let level = if found.path.len() == 1 { "##" } else { "###" };
    let text = escaped(&format!("{}. {}", found.command.about, help::notes(found)));
    let mut out = format!("\n{level} {}\n\n{}\n", found.path.join(" "), text.trim_end());
    if let Some(example) = help::example(found) {
        let usage = help::usage(found).replace('\n', "\n         ");
        out += &format!("\n```text\nUsage:   {usage}\nExample: {example}\n```\n");
    }
    out + &options(&help::own_and_general(found.command).0) + &contents(all, &found.path)
}

fn options(flags: &[&Flag]) -> String {
    let row =
        |flag: &&Flag| (format!("`{}`", help::synopsis(flag).replace('|', "\\|")), flag.help().to_owned());
    table("option", flags.iter().map(row))
}

/// Each row is a cell of Markdown and a cell of plain text.
fn table(heading: &str, rows: impl Iterator<Item = (String, String)>) -> String {
    let rows: String = rows.map(|(name, text)| format!("| {name} | {} |\n", escaped(&text))).collect();
    if rows.is_empty() { rows } else { format!("\n| {heading} | what it does |\n|---|---|\n{rows}") }
}

fn escaped(text: &str) -> String {
    ['<', '*', '|', '$', '~']
        .iter()
        .fold(text.to_owned(), |text, sign| text.replace(*sign, &format!("\\{sign}")))
}
