//! List and map functions: membership, merging and splitting.

use std::collections::BTreeMap;

use gotext::budget;
use sorting::Inserted;

use super::Kind::{Any, List as AList, Map as AMap, Text};
use super::{Function, Outcome, RenderContext, function, insert, items, map, string, variadic};
use crate::format;
use crate::limits;
use crate::value::{Map, MapKind, Value};

pub(super) const TABLE: &[Function] = &[
    function("in", &[Any, Any], |given, _| Ok(Value::Bool(is_in(&given[0], &given[1])))),
    function("contains", &[Any, Any], |given, _| Ok(Value::Bool(is_in(&given[1], &given[0])))),
    function("containsAll", &[AList, Any], |given, _| {
        Ok(Value::Bool(items(&given[0]).iter().all(|item| is_in(&given[1], item))))
    }),
    function("containsAny", &[AList, Any], |given, _| {
        Ok(Value::Bool(items(&given[0]).iter().any(|item| is_in(&given[1], item))))
    }),
    function("containsNone", &[AList, Any], |given, _| {
        Ok(Value::Bool(!items(&given[0]).iter().any(|item| is_in(&given[1], item))))
    }),
    function("containsNotAll", &[AList, Any], |given, _| {
        Ok(Value::Bool(!items(&given[0]).iter().all(|item| is_in(&given[1], item))))
    }),
    variadic("loop", &[], Any, count),
    function("splitToMap", &[Text, Text, Text], split_to_map),
    function("explode", &[AList], explode),
    function("explodeMap", &[AMap], |given, _| {
        let pairs = map(&given[0]).map(|map| map.pairs()).unwrap_or_default();
        exploded(pairs).map_err(|problem| format!("explodeMap: {problem}"))
    }),
    variadic("mergeMap", &[AMap, AMap], Any, |given, _| merged(&given[0], &given[1], false, 0)),
    variadic("mergeMapWithOverride", &[AMap, AMap], Any, |given, _| merged(&given[0], &given[1], true, 0)),
];

/// Whether a list contains an item or a string contains a substring.
pub(super) fn is_in(whole: &Value, part: &Value) -> bool {
    if let (Some(whole), Some(part)) = (whole.as_text(), part.as_text()) {
        return whole.chars().contains(&*part.chars());
    }
    if budget::steps(1 + items(whole).len() / 4).is_err() {
        return false;
    }
    items(whole).iter().any(|item| match (item, part) {
        (Value::Float(left), Value::Float(right)) => left == right,
        (Value::Bool(left), Value::Bool(right)) => left == right,
        _ => match (item.as_text(), part.as_text()) {
            (None, None) => item.as_whole().is_some() && item.as_whole() == part.as_whole(),
            (left, right) => left == right,
        },
    })
}

fn count(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let number = |value: &Value| match (value.as_whole(), value.as_text()) {
        (Some(number), _) => Ok(number),
        (None, Some(text)) => gotext::strconv::parse_int(&text.chars()).map_err(|error| error.to_string()),
        _ => Err(format!("loop: bad argument type: {}", value.type_name())),
    };
    match given {
        [to] => Ok(Value::Loop(0, number(to)?)),
        [from, to] => Ok(Value::Loop(number(from)?, number(to)?)),
        _ => Err(format!("loop: wrong number of arguments, expected 1 or 2, but got {}", given.len())),
    }
}

fn split_to_map(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let (mark, between, whole) = (string(given, 0), string(given, 1), string(given, 2));
    let pairs = super::text::split(&mark, &whole)
        .take_while(|_| budget::steps(2 + between.len() / 32).is_ok())
        .map(|pair| {
            let (key, value) = pair.split_once(&between).unwrap_or((pair, ""));
            (key.to_owned(), Value::text(value))
        });
    Ok(Value::map(pairs.inserted(), MapKind::Texts))
}

/// The pairs that `ls` and `tree` give, as maps within maps.
fn explode(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let pairs = items(&given[0]).iter().filter_map(|item| match item {
        Value::Record(pair) => Some((budget::copy(&pair.get("Key")?.as_text()?.chars()), pair.get("Value")?)),
        _ => None,
    });
    exploded(pairs.collect()).map_err(|problem| format!("explode: {problem}"))
}

/// Splits keys at slashes into nested maps.
fn exploded(pairs: Vec<(String, Value)>) -> Outcome {
    let root = Map::new(BTreeMap::new(), MapKind::Any);
    for (key, value) in pairs {
        let parts: Vec<&str> = key.split('/').take(limits::VALUE_DEPTH_MAX + 1).collect();
        limits::visit(parts.len())?;
        let (last, before) = parts.split_last().unwrap_or((&"", &[]));
        let mut inner = root.clone();
        for part in before {
            let next = match inner.get(part) {
                Some(Value::Map(next)) => next,
                Some(other) => {
                    let known = format::printf(&"%q".into(), std::slice::from_ref(&other))?;
                    let (key, part) = (gotext::quote(&key), gotext::quote(part));
                    return Err(format!(
                        "not a map: {key}: {part} already has value {}",
                        format::shown(&known)?
                    ));
                }
                None => {
                    let next = Map::new(BTreeMap::new(), MapKind::Any);
                    inner.set((*part).to_owned(), Value::Map(next.clone()))?;
                    next
                }
            };
            inner = next;
        }
        if !last.is_empty() {
            insert(&inner, (*last).to_owned(), &value)?;
        }
    }
    Ok(Value::Map(root))
}

/// Merges two maps into a new one. On a conflict the first wins, or the second with `overrides`.
pub(super) fn merged(first: &Value, second: &Value, overrides: bool, depth: usize) -> Outcome {
    limits::visit(depth)?;
    let (Some(left), Some(right)) = (map(first), map(second)) else {
        return Ok(first.clone());
    };
    let mut entries: BTreeMap<String, Value> = left.pairs().into_iter().inserted();
    for (key, value) in right.pairs() {
        let value = match entries.get(&key) {
            Some(known @ Value::Map(_)) if matches!(value, Value::Map(_)) => {
                merged(known, &value, overrides, depth + 1)?
            }
            // An empty value never replaces another and is always replaced.
            Some(known) if (known.truth() && !overrides) || !value.truth() => known.clone(),
            _ => value,
        };
        entries.insert(key, value);
    }
    Ok(Value::map(entries, MapKind::Any))
}
