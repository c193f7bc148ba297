//! Consul's keys, answered from variables: the key `a/b` is the item `b` of the variable `a`.

use super::Kind::Text;
use super::{Function, Outcome, RenderContext, function, string};
use crate::value::Value;

pub(super) const TABLE: &[Function] = &[
    function("key", &[Text], |given, context| {
        let path = string(given, 0);
        let value = lookup(&path, context)?.flatten();
        if value.is_none() && !path.is_empty() {
            context.missing.insert(format!("kv.block({path})"));
        }
        Ok(Value::text(value.unwrap_or_default()))
    }),
    function("keyExists", &[Text], |given, context| Ok(Value::Bool(get(given, context)?.is_some()))),
    function("keyOrDefault", &[Text, Text], |given, context| {
        Ok(Value::text(get(given, context)?.unwrap_or_else(|| string(given, 1))))
    }),
    function("keyExistsGet", &[Text], |given, context| {
        let path = string(given, 0);
        let value = get(given, context)?;
        Ok(pair(&path, &path, value))
    }),
    function("ls", &[Text], |given, context| list(given, context, false, false)),
    function("safeLs", &[Text], |given, context| list(given, context, false, true)),
    function("tree", &[Text], |given, context| list(given, context, true, false)),
    function("safeTree", &[Text], |given, context| list(given, context, true, true)),
];

/// The path without the datacenter that may follow it.
fn plain(written: &str) -> String {
    written.split('@').next().unwrap_or_default().trim_matches('/').to_owned()
}

/// A key's value: `None` while the query is pending, `Some(None)` if the key does not exist.
fn lookup(written: &str, context: &mut RenderContext<'_>) -> Result<Option<Option<String>>, String> {
    let path = plain(written);
    if path.is_empty() {
        return Ok(Some(None));
    }
    let Some((variable, item)) = path.rsplit_once('/') else {
        // A key without a slash would be an item of a variable without a name.
        return Ok(if context.source.is_some() { Some(None) } else { None });
    };
    let namespace = context.namespace;
    let found = context.variable(namespace, variable);
    Ok(found.map(|variable| variable.and_then(|mut variable| variable.items.remove(item))))
}

fn get(given: &[Value], context: &mut RenderContext<'_>) -> Result<Option<String>, String> {
    let path = string(given, 0);
    let value = lookup(&path, context)?;
    if value.is_none() {
        context.missing.insert(format!("kv.get({path})"));
    }
    Ok(value.flatten())
}

fn pair(path: &str, key: &str, value: Option<String>) -> Value {
    let exists = value.is_some();
    Value::record(
        "*dependency.KeyPair",
        vec![
            ("Path", Value::text(path)),
            ("Key", Value::text(key)),
            ("Value", Value::text(value.unwrap_or_default())),
            ("Exists", Value::Bool(exists)),
        ],
    )
}

/// The keys right below a path, or all of them if `deep`. A `safe` list waits until there is one.
fn list(given: &[Value], context: &mut RenderContext<'_>, deep: bool, safe: bool) -> Outcome {
    let prefix = plain(&string(given, 0));
    let namespace = context.namespace;
    let mut paths = vec![prefix.clone()];
    let mut answered = true;
    if deep {
        let below = context.variables(namespace, &prefix);
        answered = below.is_some();
        let start = if prefix.is_empty() { String::new() } else { format!("{prefix}/") };
        let below = below.unwrap_or_default().into_iter().map(|variable| variable.path);
        paths.extend(below.filter(|path| path.starts_with(&start)));
    }
    let mut pairs = Vec::new();
    for path in paths.into_iter().filter(|path| !path.is_empty()) {
        let variable = context.variable(namespace, &path);
        answered &= variable.is_some();
        let inner = path.strip_prefix(&prefix).unwrap_or(&path).trim_matches('/');
        for (item, value) in variable.flatten().map(|variable| variable.items).unwrap_or_default() {
            let key = if inner.is_empty() { item.clone() } else { format!("{inner}/{item}") };
            pairs.push((format!("{path}/{item}"), key, value));
        }
    }
    if !answered || (safe && pairs.is_empty()) {
        context.missing.insert(format!("kv.list({prefix})"));
    }
    pairs.sort();
    Ok(Value::list(pairs.into_iter().map(|(path, key, value)| pair(&path, &key, Some(value))).collect()))
}
