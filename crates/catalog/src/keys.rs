//! The reads below `kv/`: the key `a/b` is the item `b` of the variable `a`.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use model::Variable;
use serde_json::json;
use state::State;

use crate::{ConsulResponse, Encoder, Items, Query};

/// The variables that may hold `key`, or keys below it if the query asks for those.
pub fn candidates<'a>(state: &'a State, namespace: &str, key: &'a str, query: &Query) -> Vec<&'a Variable> {
    let parent = key.rsplit_once('/').and_then(|(path, _)| state.variable(namespace, path));
    let below = is_prefix(query).then(|| state.variables_with_prefix(Some(namespace), key));
    parent.into_iter().chain(below.into_iter().flatten()).map(|variable| &**variable).collect()
}

/// A variable with its items.
pub type Opened<'a> = (&'a Variable, BTreeMap<String, String>);

/// The response from those of the [`candidates`] that the caller may read. It takes them one by one.
///
/// # Errors
/// The encoder has failed.
pub fn answer(
    opened: &mut dyn Iterator<Item = Opened<'_>>,
    key: &str,
    query: &Query,
    encoder: Encoder<'_>,
) -> Result<ConsulResponse, ConsulResponse> {
    let mut found = by_key(opened)
        .filter(|(path, _)| path == key || is_prefix(query) && path.starts_with(key))
        .peekable();
    let Some((_, (_, first))) = found.peek() else { return Ok(ConsulResponse::text(404, "")) };
    if query.has("keys") {
        let mut last = None;
        let paths = found.filter_map(|(mut path, _)| {
            let end =
                |separator: &str| Some(key.len() + path[key.len()..].find(separator)? + separator.len());
            let length = query.get("separator").and_then(end).unwrap_or(path.len());
            path.truncate(length);
            (last.replace(path.clone()).as_ref() != Some(&path)).then_some(path)
        });
        return encoder.write(&Items::new(paths));
    }
    if query.has("raw") && !is_prefix(query) {
        return Ok(ConsulResponse::text(200, first));
    }
    encoder.write(&Items::new(found.map(|(key, (variable, value))| {
        json!({
            "Key": key, "Value": (!value.is_empty()).then(|| STANDARD.encode(value)), "Flags": 0, "LockIndex": 0,
            "CreateIndex": variable.create_index, "ModifyIndex": variable.modify_index,
        })
    })))
}

/// The keys in order, from variables in the order of their paths. The two differ: `a/x` comes after `a-b/x`.
fn by_key<'a>(
    opened: impl Iterator<Item = Opened<'a>>,
) -> impl Iterator<Item = (String, (&'a Variable, String))> {
    let mut opened = opened.peekable();
    let mut waiting = BTreeMap::<String, _>::new();
    std::iter::from_fn(move || {
        // Every key of a later variable comes after that variable's path.
        while let Some((variable, items)) =
            opened.next_if(|(next, _)| waiting.keys().next().is_none_or(|first| *first > next.path))
        {
            for (item, value) in items {
                waiting.insert(format!("{}/{item}", variable.path), (variable, value));
            }
        }
        waiting.pop_first()
    })
}

fn is_prefix(query: &Query) -> bool {
    query.has("recurse") || query.has("keys")
}
