//! Reads the examples of the blocks from the page, which is their only source, and makes a whole job of each.

use std::collections::BTreeMap;

/// The blocks that need a label to stand around an example.
const LABELS: [(&str, &str); 3] = [("job", "web"), ("group", "app"), ("task", "server")];

const TASK: &str = "task \"main\" {\n driver = \"docker\"\n config { image = \"busybox:1\" }\n}";

const NETWORK: &str = r#"network {
 mode = "bridge"
 port "http" {}
 port "metrics" {}
 port "db" { to = 5432 }
 port "cache" { to = 6379 }
}"#;

/// What a block around an example needs to be valid. An entry is left out if the example has a key of that name.
const NEEDS: [(&str, &str); 11] = [
    ("group", NETWORK),
    ("group", "shutdown_delay = \"5s\""),
    ("network", "mode = \"bridge\""),
    ("task", "driver = \"docker\""),
    ("task", "config { image = \"busybox:1\" }"),
    ("service", "name = \"web\""),
    ("service", "port = \"http\""),
    ("gateway", "ingress {\n listener {\n port = 5432\n service { name = \"db\" }\n }\n}"),
    ("ingress", "listener {\n port = 5432\n service { name = \"db\" }\n}"),
    ("template", "destination = \"local/file\""),
    ("template", "data = \"text\""),
];

/// The text of the first HCL block below each heading.
pub(super) fn by_heading(page: &str) -> BTreeMap<&str, &str> {
    let mut examples = BTreeMap::new();
    for (heading, section) in page.split("\n## ").filter_map(|section| section.split_once('\n')) {
        if let Some((_, rest)) = section.split_once("```hcl\n") {
            examples.insert(heading, rest.split_once("```").unwrap().0);
        }
    }
    examples
}

/// Puts the example of a heading such as `group.task.logs` into the blocks that it leaves out. It may begin with the
/// heading's own block, or with any around that.
pub(super) fn as_job(heading: &str, example: &str) -> String {
    let path = Vec::from_iter(["job"].into_iter().chain(heading.split('.')));
    let own = path[path.len() - 1];
    assert!(
        example.lines().any(|line| begins_with(line.trim_start(), own)),
        "{heading} is not in its example"
    );
    let depth = path.iter().position(|block| has_key(example, block)).unwrap();
    path[..depth].iter().rev().fold(example.to_owned(), |inner, block| surround(&inner, block))
}

fn surround(inner: &str, block: &str) -> String {
    let needs = NEEDS.iter().filter(|(outer, _)| *outer == block).map(|(_, text)| *text);
    let mut body = Vec::from_iter(needs.filter(|text| !has_key(inner, text.split(' ').next().unwrap())));
    // The example's own task may be a hook, and a group needs a main task.
    body.extend((block == "group" || block == "job" && !has_key(inner, "group")).then_some(TASK));
    body.push(inner);
    let label = LABELS.iter().find(|(name, _)| *name == block).map(|(_, label)| format!("\"{label}\" "));
    let body: String = body.join("\n").lines().map(|line| format!("  {line}\n")).collect();
    format!("{block} {}{{\n{body}}}\n", label.unwrap_or_default())
}

/// True if the text has this key or block outside of all its blocks.
fn has_key(text: &str, key: &str) -> bool {
    text.lines().any(|line| begins_with(line, key))
}

fn begins_with(line: &str, word: &str) -> bool {
    line.split(' ').next() == Some(word)
}
