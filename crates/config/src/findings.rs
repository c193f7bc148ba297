//! Collects all errors of configuration files. The decoder stops at its first error, so this removes the key
//! that it names, and decodes again.

use super::decode::{DecodeError, DecodeErrorKind, Source};
use super::node::{Node, Value};
use super::{Config, ConfigError, duration, ignored, load, unsupported};
use serde::Deserialize;
use std::path::Path;

/// The most errors reported for one file.
const ERRORS_MAX: usize = 100;

/// What loading has found so far; see [`load::Loaded`].
#[derive(Default)]
pub(super) struct Findings {
    pub(super) errors: Vec<ConfigError>,
    pub(super) warnings: Vec<String>,
}

impl Findings {
    /// Returns the value, or records the error.
    pub(super) fn note<T>(&mut self, result: Result<T, ConfigError>) -> Option<T> {
        result.map_err(|error| self.errors.push(error)).ok()
    }

    /// A file's tree without its wrong keys; none when it cannot be made to decode.
    pub(super) fn sift(&mut self, mut tree: Node, file: &Path) -> Option<Node> {
        let warnings = (0..ERRORS_MAX).find_map(|_| self.note(unsupported::screen(&mut tree, file)))?;
        self.warnings.extend(warnings);
        for _ in 0..ERRORS_MAX {
            let Err(error) = Config::deserialize(Source(&tree)) else {
                if let Some(plugins) = at(&mut tree, &["plugin".to_owned()]) {
                    self.find_bare_durations(plugins, "plugin", file);
                }
                return Some(tree);
            };
            if !self.get_past(error, &mut tree, file) {
                return None;
            }
        }
        self.note(load::decode(&tree, file)).map(|_| tree)
    }

    /// Records an error of the decoder as what it is, and takes its cause out of the tree. False if that is impossible.
    fn get_past(&mut self, error: DecodeError, tree: &mut Node, file: &Path) -> bool {
        if error.kind == DecodeErrorKind::UnknownKey && lower_case(tree, &error.path).is_some() {
            return true;
        }
        let path = error.path.clone();
        let error = load::located(error, file);
        let node = at(tree, &path);
        let is_blank = node.as_ref().is_some_and(|node| node.value == Value::Text(String::new()));
        let removed = remove(tree, &path);
        match &error {
            _ if !removed => self.errors.push(error),
            // Generated files write `""` for every key that their user has not set, whatever its type.
            ConfigError::Invalid { .. } if is_blank => {}
            ConfigError::UnknownKey { block, key, .. } if let Some(why) = ignored::reason(block, key) => {
                self.warnings.push(format!("{}: {} has no effect: {why}", file.display(), path.join(".")));
            }
            _ => self.errors.push(error),
        }
        removed
    }

    /// The drivers read their own keys, and take a number for nanoseconds as they do in jobs.
    fn find_bare_durations(&mut self, node: &Node, key: &str, file: &Path) {
        match &node.value {
            Value::Block(block) => {
                block.iter().for_each(|(name, inner)| {
                    self.find_bare_durations(inner, &format!("{key}.{name}"), file)
                });
            }
            Value::List(items) => items.iter().for_each(|item| self.find_bare_durations(item, key, file)),
            Value::Integer(1..)
                if ["_delay", "_pull_timeout", "_activity_timeout", "_period"]
                    .iter()
                    .any(|end| key.ends_with(end)) =>
            {
                let (file, key, message) = (file.to_owned(), key.to_owned(), duration::NO_UNIT.to_owned());
                self.errors.push(ConfigError::Invalid { file, line: node.line, key, message });
            }
            _ => {}
        }
    }
}

/// Writes the last key of a path in lower case, because Nomad reads a key in any case. `None` if that key is there.
fn lower_case(tree: &mut Node, path: &[String]) -> Option<()> {
    match (&mut tree.value, path) {
        (Value::List(items), _) => items.iter_mut().find_map(|item| lower_case(item, path)),
        (Value::Block(block), [key]) if !block.contains_key(&key.to_lowercase()) => {
            let node = block.remove(key)?;
            block.insert(key.to_lowercase(), node);
            Some(())
        }
        (Value::Block(block), [key, rest @ ..]) => lower_case(block.get_mut(key)?, rest),
        _ => None,
    }
}

/// The value at a path. The last of several blocks decides.
fn at<'a>(node: &'a mut Node, path: &[String]) -> Option<&'a mut Node> {
    let [key, rest @ ..] = path else { return Some(node) };
    match &mut node.value {
        Value::Block(block) => at(block.get_mut(key)?, rest),
        Value::List(items) => items.iter_mut().rev().find_map(|item| at(item, path)),
        _ => None,
    }
}

/// Removes the innermost key on a path; false when there is none.
fn remove(node: &mut Node, path: &[String]) -> bool {
    match (&mut node.value, path) {
        (Value::Block(block), [key, rest @ ..]) => {
            block.get_mut(key).is_some_and(|inner| remove(inner, rest)) || block.remove(key).is_some()
        }
        (Value::List(items), _) => {
            items.iter_mut().filter_map(|item| remove(item, path).then_some(())).count() > 0
        }
        _ => false,
    }
}
