//! Keys and blocks of Nomad's that Drover lacks.
//!
//! They are removed from a file's tree before it is decoded. A key that would change the cluster's behaviour is an
//! error, because running without it unnoticed is worse than not running. A key that only tunes something is a warning.

mod clusters;
mod without_effect;

pub use without_effect::{NO_GOSSIP, WITHOUT_EFFECT, WithoutEffect};

use super::ConfigError;
use super::node::{Node, Value};
use std::path::Path;

/// An error when the key has a value that means anything (not empty, `false` or 0).
const REFUSED_WHEN_SET: &[&str] = &[
    "keyring",
    "sentinel",
    "server.upgrade_version",
    "telemetry.circonus_api_token",
    "telemetry.circonus_submission_url",
];

/// Take every key of a feature that is not built out of the tree. Gives one warning for each that had no effect.
pub(crate) fn screen(tree: &mut Node, file: &Path) -> Result<Vec<String>, ConfigError> {
    let refuse = |what: &str| Err(ConfigError::Unsupported { file: file.to_owned(), what: what.to_owned() });
    for path in REFUSED_WHEN_SET {
        if take(tree, path).is_some_and(|node| is_set(&node)) {
            return refuse(path);
        }
    }
    for block in ["consul", "vault"] {
        if let Some(name) = clusters::keep_default(tree, block) {
            return refuse(&format!("{block} cluster {name:?}"));
        }
    }
    let mut warnings = Vec::new();
    for WithoutEffect { keys, reason, is_shown } in WITHOUT_EFFECT {
        for path in *keys {
            let node = if *is_shown { find(tree, path).cloned() } else { take(tree, path) };
            if node.as_ref().is_some_and(is_set) {
                warnings.push(format!("{}: {path} has no effect: {reason}", file.display()));
            }
        }
    }
    clusters::drop_unreadable_vault(tree);
    Ok(warnings)
}

/// Whether a value says anything at all; `false`, 0, `""` and empty blocks do not.
pub(crate) fn is_set(node: &Node) -> bool {
    match &node.value {
        Value::Null => false,
        Value::Bool(b) => *b,
        Value::Integer(i) => *i != 0,
        Value::Float(f) => *f != 0.0,
        Value::Text(t) => !matches!(t.as_str(), "" | "false" | "0"),
        Value::List(items) => items.iter().any(is_set),
        Value::Block(map) => map.values().any(is_set),
    }
}

fn child<'a>(node: &'a mut Node, key: &str) -> Option<&'a mut Node> {
    match &mut node.value {
        Value::Block(map) => {
            map.iter_mut().find_map(|(name, inner)| name.eq_ignore_ascii_case(key).then_some(inner))
        }
        Value::List(items) => items.iter_mut().find_map(|item| child(item, key)),
        _ => None,
    }
}

/// The node at a dotted path.
fn find<'a>(tree: &'a mut Node, path: &str) -> Option<&'a mut Node> {
    match path.split_once('.') {
        Some((first, rest)) => find(child(tree, first)?, rest),
        None => child(tree, path),
    }
}

/// Remove the node at a dotted path.
fn take(tree: &mut Node, path: &str) -> Option<Node> {
    match path.split_once('.') {
        Some((first, rest)) => take(child(tree, first)?, rest),
        None => match &mut tree.value {
            Value::Block(map) => {
                map.remove(&map.keys().find(|name| name.eq_ignore_ascii_case(path))?.clone())
            }
            Value::List(items) => items.iter_mut().find_map(|item| take(item, path)),
            _ => None,
        },
    }
}
