//! Checks that only `model::shell` puts a value into a command that Drover suggests.

use std::fs;
use std::sync::LazyLock;

use regex::Regex;

use super::files::{root, sources};

/// A comment, a character, or a string, which is the group `text`. The first two may hold a quote that begins no string.
static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r##"(?s)//[^\n]*|'(?:\\.|[^\\'])'|(?<text>r#".*?"#|"(?:\\.|[^"\\])*")"##).unwrap()
});
static CONTINUATION: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\\\n\s*").unwrap());
/// The program's name, with the character before it.
static PROGRAM: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(^|\\n|[^\w/.-])(?:drover|\{PROGRAM\}) "#).unwrap());

/// The strings of this source in which a command has a placeholder, or ends where a value would be appended.
fn commands_with_values(source: &str) -> Vec<String> {
    let strings = TOKEN.captures_iter(source).filter_map(|token| token.name("text"));
    let strings = strings.map(|text| CONTINUATION.replace_all(text.as_str(), "").into_owned());
    strings
        .filter(|text| has_open_command(text.trim_start_matches(['r', '#']).trim_end_matches('#')))
        .collect()
}

fn has_open_command(literal: &str) -> bool {
    let text = &literal[1..literal.len() - 1];
    PROGRAM.captures_iter(text).any(|found| {
        let rest = &text[found.get_match().end() - 1..];
        let mark = Some(&found[1]).filter(|before| ["`", "\"", "'"].contains(before));
        let end = mark.into_iter().chain(["\\n", "\n"]).filter_map(|end| rest.find(end)).min();
        let command = &rest[..end.unwrap_or(rest.len())];
        command.replace("{{", "").replace("{PROGRAM}", "").contains('{')
            || end.is_none() && command.ends_with([' ', '='])
    })
}

#[test]
fn no_format_string_builds_a_command() {
    let mut found = Vec::new();
    for path in sources() {
        let name = path.strip_prefix(root()).unwrap().to_string_lossy().into_owned();
        let is_test = name.starts_with("bench/") || name.contains("tests/") || name.ends_with("/tests.rs");
        if !is_test {
            let source = fs::read_to_string(&path).unwrap();
            let outside_tests = source.split("\nmod tests {").next().unwrap();
            found.extend(commands_with_values(outside_tests).iter().map(|text| format!("{name}: {text}")));
        }
    }
    assert!(found.is_empty(), "write these with model::shell::drover: {found:#?}");
}

#[test]
fn the_rule_tells_a_value_in_a_command_from_one_beside_it() {
    for (source, count) in [
        (r#"format!("run `drover job stop {id}`")"#, 1),
        (r#"format!("run `drover node repair -volume '{name}'`")"#, 1),
        (r#"format!("run:\n\ndrover {command} -help")"#, 1),
        (r#"format!("'{PROGRAM} job allocs {id}' lists them")"#, 1),
        ("format!(\"run `drover job \\\n    stop {}`\", id)", 1),
        (r#"['"'].len(); "drover job stop ".to_owned() + id"#, 1),
        (r#"format!("{id} has failed; `drover job explain` says why: {error}")"#, 0),
        (r#"format!("until \"drover cluster reset\": {}", list)"#, 0),
        (r#"// "drover job stop {id}""#, 0),
    ] {
        assert_eq!(commands_with_values(source).len(), count, "{source}");
    }
}
