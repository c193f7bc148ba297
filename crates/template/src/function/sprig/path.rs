//! Sprig's path and URL functions.

use std::collections::BTreeMap;

use gotext::budget;
use sorting::Inserted;

use crate::function::Kind::{Map as AMap, Text};
use crate::function::{Function, Outcome, RenderContext, function, map, string};
use crate::value::{MapKind, Value};

pub(super) const TABLE: &[Function] = &[
    function("sprig_base", &[Text], |given, _| Ok(Value::text(base(&string(given, 0))))),
    function("sprig_osBase", &[Text], |given, _| Ok(Value::text(base(&string(given, 0))))),
    function("sprig_dir", &[Text], |given, _| Ok(Value::text(dir(&string(given, 0))))),
    function("sprig_osDir", &[Text], |given, _| Ok(Value::text(dir(&string(given, 0))))),
    function("sprig_ext", &[Text], |given, _| Ok(Value::text(extension(&string(given, 0))))),
    function("sprig_osExt", &[Text], |given, _| Ok(Value::text(extension(&string(given, 0))))),
    function("sprig_clean", &[Text], |given, _| Ok(Value::text(clean(&string(given, 0))))),
    function("sprig_osClean", &[Text], |given, _| Ok(Value::text(clean(&string(given, 0))))),
    function("sprig_isAbs", &[Text], |given, _| Ok(Value::Bool(string(given, 0).starts_with('/')))),
    function("sprig_osIsAbs", &[Text], |given, _| Ok(Value::Bool(string(given, 0).starts_with('/')))),
    function("sprig_urlParse", &[Text], parse),
    function("sprig_urlJoin", &[AMap], join),
];

fn base(path: &str) -> String {
    match path.trim_end_matches('/') {
        "" if path.is_empty() => ".".to_owned(),
        "" => "/".to_owned(),
        path => path.rsplit('/').next().unwrap_or_default().to_owned(),
    }
}

fn dir(path: &str) -> String {
    clean(path.rfind('/').map_or("", |at| &path[..=at]))
}

fn extension(path: &str) -> String {
    let name = path.rsplit('/').next().unwrap_or_default();
    name.rfind('.').map_or("", |at| &name[at..]).to_owned()
}

/// Normalizes a path, as Go's `path.Clean` does.
fn clean(path: &str) -> String {
    let absolute = path.starts_with('/');
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/').filter(|part| !matches!(*part, "" | ".")) {
        match (part, parts.last()) {
            ("..", Some(last)) if *last != ".." => {
                parts.pop();
            }
            ("..", None) if absolute => {}
            _ => parts.push(part),
        }
    }
    match (absolute, parts.join("/")) {
        (true, path) => format!("/{path}"),
        (false, path) if path.is_empty() => ".".to_owned(),
        (false, path) => path,
    }
}

/// Splits a URL into a map of its parts.
fn parse(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let text = string(given, 0);
    let (rest, fragment) = text.split_once('#').unwrap_or((&text, ""));
    let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (scheme, rest) = rest.split_once("://").unwrap_or(("", rest));
    let (host, path) = match (scheme, rest.find('/')) {
        ("", _) => ("", rest),
        (_, Some(at)) => rest.split_at(at),
        (_, None) => (rest, ""),
    };
    let (user, host) = host.rsplit_once('@').unwrap_or(("", host));
    let name = host.rsplit_once(':').map_or(host, |(name, _)| name);
    let parts = [
        ("scheme", scheme),
        ("userinfo", user),
        ("host", host),
        ("hostname", name),
        ("path", path),
        ("query", query),
        ("fragment", fragment),
        ("opaque", ""),
    ];
    let entries: BTreeMap<String, Value> =
        parts.into_iter().map(|(name, part)| (name.to_owned(), Value::text(part))).inserted();
    Ok(Value::map(entries, MapKind::Any))
}

fn join(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let part = |name: &str, before: &str, after: &str| {
        let part = map(&given[0]).and_then(|map| map.get(name)).and_then(|value| value.as_text());
        let part = part
            .filter(|part| !part.is_empty())
            .map(|part| before.to_owned() + &budget::copy(&part.chars()) + after);
        part.unwrap_or_default()
    };
    let start = [part("scheme", "", "://"), part("userinfo", "", "@"), part("host", "", "")].concat();
    budget::room(start.len() * 2)?;
    Ok(Value::text([start, part("path", "", ""), part("query", "?", ""), part("fragment", "#", "")].concat()))
}
