//! Writes the manual's tables of keys: effects from the comments of the fields, defaults from `Config::default`.

use std::collections::BTreeMap;

use config::Config;

use super::keys::{self, Key};

pub(super) fn markdown() -> String {
    let (keys, defaults) = (keys::all(), defaults());
    let table = |block: &str| {
        let rows = keys.iter().filter(|key| key.block == block && !key.is_block && key.has_effect());
        let rows: String = rows.map(|key| row(key, defaults.get(&key.path()))).collect();
        format!("\n| key | default | effect |\n|---|---|---|\n{rows}")
    };
    let mut page = format!("\n## Keys\n{}", table(""));
    for block in keys.iter().filter(|key| key.is_block) {
        let label = if block.rust_type.starts_with("BTreeMap") { " \"NAME\"" } else { "" };
        page += &format!("\n### {}{label}\n\n{}\n{}", block.path(), block.comment, table(&block.path()));
    }
    page += "\n## Keys without effect\n\nThe agent accepts these keys of Nomad's, and gives the reason in a warning.\n\n";
    page += "| keys | why they have no effect |\n|---|---|\n";
    for group in config::WITHOUT_EFFECT {
        page += &format!("| `{}` | {} |\n", group.keys.join("`, `"), group.reason);
    }
    page
}

/// A comment that ends in "Default …" describes a default that is computed at run time.
fn row(key: &Key, value: Option<&String>) -> String {
    assert!(!key.comment.is_empty(), "{} needs a comment for the manual", key.path());
    let (effect, default) = match key.comment.split_once(" Default") {
        Some((effect, default)) => (effect, default.trim_matches([':', ' ', '.']).to_owned()),
        None => (key.comment.as_str(), value.map(|value| as_hcl(value)).unwrap_or_default()),
    };
    format!("| `{}` | {default} | {effect} |\n", key.name.trim_start_matches("r#"))
}

fn as_hcl(debug: &str) -> String {
    match debug.strip_suffix('s').and_then(|seconds| seconds.parse::<u64>().ok()) {
        Some(seconds) if seconds % 3600 == 0 => format!("`\"{}h\"`", seconds / 3600),
        Some(seconds) if seconds % 60 == 0 => format!("`\"{}m\"`", seconds / 60),
        Some(seconds) => format!("`\"{seconds}s\"`"),
        None if ["\"\"", "[]", "{}", "None", "0ns"].contains(&debug) => String::new(),
        None => format!("`{}`", debug.trim_end_matches(".0")),
    }
}

/// The default values by dotted path. They come from the debug output, because the serialized form has the API's names.
fn defaults() -> BTreeMap<String, String> {
    let text = format!("{:#?}", Config::default());
    let (mut values, mut path) = (BTreeMap::new(), Vec::new());
    let mut lines = text.lines().map(|line| line.trim_end_matches(','));
    while let Some(line) = lines.next() {
        let Some((name, value)) = line.trim_start().split_once(": ") else { continue };
        path.truncate((line.len() - line.trim_start().len()) / 4 - 1);
        path.push(name);
        let mut value = value.to_owned();
        if value == "[" {
            let items: Vec<_> = lines.by_ref().map(str::trim).take_while(|item| *item != "]").collect();
            value = format!("[{}]", items.join(", "));
        }
        values.insert(path.join("."), value);
    }
    values
}
