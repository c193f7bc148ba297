//! Consul's keys. Without a real Consul, the key `a/b` is the item `b` of the variable `a`.

use sorting::SliceOrder;

use super::Kind::Text;
use super::{Function, Outcome, RenderContext, function, refused, string};
use crate::value::Value;

pub(super) const TABLE: &[Function] = &[
    function("key", &[Text], |given, context| {
        let path = string(given, 0);
        let value = lookup(&path, context)?.flatten();
        if value.is_none() && !path.is_empty() {
            context.miss(format!("kv.block({path})"));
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
fn plain(written: &str) -> Result<String, String> {
    if refused::names_scope(written) {
        return Err(refused::NO_SCOPES.to_owned());
    }
    Ok(written.split('@').next().unwrap_or_default().trim_matches('/').to_owned())
}

/// A key's value: `None` while the query is pending, `Some(None)` if the key does not exist.
fn lookup(written: &str, context: &mut RenderContext<'_>) -> Result<Option<Option<String>>, String> {
    let path = plain(written)?;
    if path.is_empty() {
        return Ok(Some(None));
    }
    if context.backends().consul {
        return Ok(context.consul_keys(written, false)?.map(|mut found| found.pop().map(|(_, value)| value)));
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
        context.miss(format!("kv.get({path})"));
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
    let written = string(given, 0);
    let prefix = plain(&written)?;
    let start = if prefix.is_empty() { String::new() } else { format!("{prefix}/") };
    let found = match context.backends().consul {
        true => context.consul_keys(&written, true)?,
        false => from_variables(&start, deep, context),
    };
    let pairs = found.iter().flatten().filter_map(|(path, value)| {
        let key =
            path.strip_prefix(&start).filter(|key| !path.ends_with('/') && (deep || !key.contains('/')))?;
        Some(pair(path, key, Some(value.clone())))
    });
    let pairs: Vec<Value> = pairs.collect();
    if found.is_none() || (safe && pairs.is_empty()) {
        context.miss(format!("kv.list({prefix})"));
    }
    Ok(Value::list(pairs))
}

/// The keys that begin with `start`, sorted, with their values. `None` until all variables have arrived.
fn from_variables(start: &str, deep: bool, context: &mut RenderContext<'_>) -> Option<Vec<(String, String)>> {
    let (namespace, prefix) = (context.namespace, start.trim_end_matches('/'));
    let below = if deep { context.variables(namespace, prefix) } else { Some(Vec::new()) };
    let (mut pairs, mut answered) = (Vec::new(), below.is_some());
    let paths =
        below.iter().flatten().map(|variable| variable.path.as_str()).filter(|path| path.starts_with(start));
    for path in paths.chain([prefix]).filter(|path| !path.is_empty()) {
        let variable = context.variable(namespace, path);
        answered &= variable.is_some();
        let items = variable.flatten().into_iter().flat_map(|variable| variable.items);
        pairs.extend(items.map(|(item, value)| (format!("{path}/{item}"), value)));
    }
    pairs.order();
    answered.then_some(pairs)
}
