//! Turns a configuration file in HCL version 1 into a tree, merging repeated blocks.

use super::node::{Node, Value, insert};
use hcl1::SyntaxError;
use std::collections::{BTreeMap, BTreeSet};

/// The keys and blocks whose values are texts of the user's own. A number there is the text that was written.
const TEXTS: &[&str] = &[
    "constraint",
    "context",
    "external_id",
    "id",
    "items",
    "meta",
    "name",
    "optional_extra_claims",
    "parameters",
    "required_extra_claims",
    "secrets",
    "segments",
    "snapshot_id",
    "clone_id",
];

/// Parse a whole file into a block.
pub(crate) fn parse(text: &str) -> Result<Node, SyntaxError> {
    parse_with_lists(text, &[])
}

/// Parses a file in which repeated blocks named in `lists` form a list and are not merged.
pub(crate) fn parse_with_lists(text: &str, lists: &[&str]) -> Result<Node, SyntaxError> {
    let items = hcl1::parse(text)?;
    refuse_repeated_sinks(&items)?;
    Ok(Node { line: 1, value: block(items, lists, false) })
}

/// Merging two sinks would send the token of one to the address of the other.
fn refuse_repeated_sinks(items: &[hcl1::Item]) -> Result<(), SyntaxError> {
    let of_client =
        items.iter().filter(|item| item.key == "client").flat_map(|item| match &item.node.value {
            hcl1::Value::Block(inner) => &inner[..],
            _ => &[],
        });
    let mut names = BTreeSet::new();
    for sink in of_client.filter(|item| item.key == "log_sink") {
        if let Some(name) = sink.labels.first().filter(|name| !names.insert(*name)) {
            return Err(SyntaxError {
                at: sink.at,
                message: format!("there is a log_sink {name:?} already"),
                go_text: None,
            });
        }
    }
    Ok(())
}

fn block(items: Vec<hcl1::Item>, lists: &[&str], is_text: bool) -> Value {
    let mut block = BTreeMap::new();
    for hcl1::Item { at, key, labels, node } in items {
        let line = at.line;
        let is_text = is_text || TEXTS.iter().any(|known| known.eq_ignore_ascii_case(&key));
        let mut node = Node { line, ..convert(node, lists, is_text) };
        // `plugin "x" { … }` means the same as `plugin = { x = { … } }`.
        for label in labels.into_iter().rev() {
            node = Node { line, value: Value::Block(BTreeMap::from([(label, node)])) };
        }
        let listed = lists.contains(&key.as_str()) && matches!(node.value, Value::Block(_));
        match block.get_mut(&key) {
            _ if !listed => insert(&mut block, key, node),
            Some(Node { value: Value::List(items), .. }) => items.push(node),
            _ => insert(&mut block, key, Node { line, value: Value::List(vec![node]) }),
        }
    }
    Value::Block(block)
}

fn convert(node: hcl1::Node, lists: &[&str], is_text: bool) -> Node {
    let value = match node.spelling.filter(|_| is_text).map_or(node.value, hcl1::Value::Text) {
        hcl1::Value::Null => Value::Null,
        hcl1::Value::Bool(value) => Value::Bool(value),
        hcl1::Value::Integer(value) => Value::Integer(value),
        hcl1::Value::Float(value) => Value::Float(value),
        hcl1::Value::Text(value) => Value::Text(value),
        hcl1::Value::List(nodes) => {
            Value::List(nodes.into_iter().map(|node| convert(node, lists, is_text)).collect())
        }
        hcl1::Value::Block(items) => block(items, lists, is_text),
    };
    Node { line: node.at.line, value }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_syntax_of_hcl_version_one() {
        let text = r#"
            # comment
            name = "a\"b" // tail
            ports { http = 1 rpc = 0x10, serf = -3 }
            client { /* inner
                        comment */
              options { "driver.raw_exec.enable" = "1" }
              meta { rack.row = 1.5, ok = true }
              host_volume "a" { path = "/a" }
              host_volume "b" { path = "/b" }
              servers = ["x", "y",]
            }
            text = <<-EOF
                one
                  two
                EOF
            raw = <<EOF
  kept
EOF
            expr = "${env("A", {b = "c"})}"
        "#;
        let tree = parse(text).unwrap().into_json();
        assert_eq!(
            tree,
            serde_json::json!({
                "name": "a\"b",
                "ports": {"http": 1, "rpc": 16, "serf": -3},
                "client": {
                    "options": {"driver.raw_exec.enable": "1"},
                    "meta": {"rack.row": 1.5, "ok": true},
                    "host_volume": {"a": {"path": "/a"}, "b": {"path": "/b"}},
                    "servers": ["x", "y"],
                },
                "text": "one\n  two\n",
                "raw": "  kept\n",
                "expr": "${env(\"A\", {b = \"c\"})}",
            })
        );
    }

    #[test]
    fn says_which_line_is_wrong() {
        for (text, line, part) in [
            ("a = 1\nb = x", 2, "needs quotes"),
            ("a {\n b = 1\n", 3, "opened on line 1"),
            ("a = [1 2]", 1, "expected `,`"),
            ("\n\na = \"x\n\"", 3, "ends on its line"),
            ("a = <<EOF\nx\n", 1, "never closed"),
            ("a", 1, "has no value"),
            ("= 1", 1, "expected a key"),
            ("a = \"\\q\"", 1, "unknown escape"),
            ("/* a", 1, "never closed"),
            ("}", 1, "expected a key"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.message.contains(part), "{text:?}: {error}");
            assert_eq!(error.at.line, line, "{text:?}: {error}");
        }
        assert!(parse(&"a {".repeat(1000)).unwrap_err().message.contains("deeper"));
        assert!(parse(&format!("a = {}", "[".repeat(1000))).unwrap_err().message.contains("deeper"));
    }

    #[test]
    fn lines_of_keys_are_kept_across_heredocs() {
        let tree = parse("a = <<E\nx\ny\nE\nb = 1\n").unwrap();
        let Value::Block(map) = tree.value else { panic!("a file is a block") };
        assert_eq!((map["a"].line, map["b"].line), (1, 5));
    }

    #[test]
    fn two_sinks_need_two_names() {
        let with =
            |name| super::parse(&format!("client {{\nlog_sink \"a\" {{}}\nlog_sink \"{name}\" {{}}\n}}"));
        assert!(with("b").is_ok());
        assert_eq!(with("a").unwrap_err().at.line, 3);
    }
}
