//! The reads below `kv/`: the key `a/b` is the item `b` of the variable `a`.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use model::Variable;
use serde_json::{Value, json};
use sorting::Inserted;
use state::State;

use crate::{ConsulResponse, Query};

/// The variables that may hold `key`, or keys below it if the query asks for those.
pub fn candidates<'a>(state: &'a State, namespace: &str, key: &'a str, query: &Query) -> Vec<&'a Variable> {
    let parent = key.rsplit_once('/').and_then(|(path, _)| state.variable(namespace, path));
    let below = is_prefix(query).then(|| state.variables_with_prefix(Some(namespace), key));
    parent.into_iter().chain(below.into_iter().flatten()).map(|variable| &**variable).collect()
}

/// The answer from those of the [`candidates`] that the caller may read, each with its items.
pub fn answer(opened: &[(&Variable, BTreeMap<String, String>)], key: &str, query: &Query) -> ConsulResponse {
    let all = opened.iter().flat_map(|(variable, items)| {
        items.iter().map(move |(item, value)| (format!("{}/{item}", variable.path), (*variable, value)))
    });
    let found: BTreeMap<_, _> =
        all.filter(|(path, _)| path == key || is_prefix(query) && path.starts_with(key)).inserted();
    let Some((_, first)) = found.values().next() else { return ConsulResponse::text(404, "") };
    if query.has("keys") {
        let end = |path: &str, separator: &str| {
            Some(key.len() + path[key.len()..].find(separator)? + separator.len())
        };
        let length = |path: &str| {
            query.get("separator").and_then(|separator| end(path, separator)).unwrap_or(path.len())
        };
        return ConsulResponse::json(json!(
            found.keys().map(|path| &path[..length(path)]).inserted::<BTreeSet<_>>()
        ));
    }
    if query.has("raw") && !is_prefix(query) {
        return ConsulResponse::text(200, *first);
    }
    let entries = found.iter().map(|(key, (variable, value))| {
        json!({
            "Key": key, "Value": (!value.is_empty()).then(|| STANDARD.encode(value)), "Flags": 0, "LockIndex": 0,
            "CreateIndex": variable.create_index, "ModifyIndex": variable.modify_index,
        })
    });
    ConsulResponse::json(entries.collect::<Value>())
}

fn is_prefix(query: &Query) -> bool {
    query.has("recurse") || query.has("keys")
}
