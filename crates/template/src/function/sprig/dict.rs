//! Sprig's dictionary functions.

use std::collections::{BTreeMap, BTreeSet};

use gotext::budget::{self, Amount};
use sorting::Inserted;

use crate::function::Kind::{Any, Int, Map as AMap, Text};
use crate::function::collection::merged;
use crate::function::{Function, Outcome, RenderContext, function, insert, map, string, variadic, whole};
use crate::value::{MapKind, Value};

pub(super) const TABLE: &[Function] = &[
    variadic("sprig_dict", &[], Any, dict),
    function("sprig_get", &[AMap, Text], |given, _| {
        Ok(map(&given[0]).and_then(|map| map.get(&string(given, 1))).unwrap_or_else(|| Value::text("")))
    }),
    function("sprig_set", &[AMap, Text, Any], |given, _| {
        if let Value::Map(map) = &given[0] {
            insert(map, string(given, 1), &given[2])?;
        }
        Ok(given[0].clone())
    }),
    function("sprig_unset", &[AMap, Text], |given, _| {
        if let Some(map) = map(&given[0]) {
            map.entries.borrow_mut().remove(&string(given, 1));
        }
        Ok(given[0].clone())
    }),
    function("sprig_hasKey", &[AMap, Text], |given, _| {
        Ok(Value::Bool(map(&given[0]).is_some_and(|map| map.get(&string(given, 1)).is_some())))
    }),
    variadic("sprig_keys", &[], AMap, |given, _| {
        Ok(Value::texts(given.iter().filter_map(map).flat_map(|map| map.pairs()).map(|(key, _)| key)))
    }),
    variadic("sprig_values", &[], AMap, |given, _| {
        Ok(Value::list(
            given.iter().filter_map(map).flat_map(|map| map.pairs()).map(|(_, value)| value).collect(),
        ))
    }),
    variadic("sprig_pluck", &[Text], AMap, |given, _| {
        let name = string(given, 0);
        Ok(Value::list(given[1..].iter().filter_map(|value| map(value)?.get(&name)).collect()))
    }),
    variadic("sprig_pick", &[AMap], Text, |given, _| Ok(chosen(given, true))),
    variadic("sprig_omit", &[AMap], Text, |given, _| Ok(chosen(given, false))),
    variadic("sprig_merge", &[AMap], AMap, |given, _| merge(given, false)),
    variadic("sprig_mustMerge", &[AMap], AMap, |given, _| merge(given, false)),
    variadic("sprig_mergeOverwrite", &[AMap], AMap, |given, _| merge(given, true)),
    variadic("sprig_mustMergeOverwrite", &[AMap], AMap, |given, _| merge(given, true)),
    variadic("sprig_dig", &[Text, Any], Any, dig),
    function("sprig_split", &[Text, Text], |given, _| {
        let text = string(given, 1);
        Ok(numbered(text.split(&string(given, 0))))
    }),
    function("sprig_splitn", &[Text, Int, Text], |given, _| {
        let text = string(given, 2);
        Ok(numbered(text.splitn(usize::try_from(whole(given, 1)).unwrap_or(usize::MAX), &string(given, 0))))
    }),
];

fn dict(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let mut entries = BTreeMap::new();
    for pair in given.chunks(2) {
        let key = crate::format::shown(&pair[0])?;
        entries.insert(key, pair.get(1).cloned().unwrap_or_else(|| Value::text("")));
    }
    Ok(Value::map(entries, MapKind::Any))
}

fn chosen(given: &[Value], wanted: bool) -> Value {
    let names: BTreeSet<String> = (1..given.len()).map(|at| string(given, at)).inserted();
    let pairs = map(&given[0]).map(|map| map.pairs()).unwrap_or_default().into_iter();
    Value::map(pairs.filter(|(key, _)| names.contains(key) == wanted).inserted(), MapKind::Any)
}

/// Changes the first map, as sprig does.
fn merge(given: &[Value], overrides: bool) -> Outcome {
    for other in &given[1..] {
        let both = merged(&given[0], other, overrides, 0)?;
        if let (Value::Map(first), Some(both)) = (&given[0], map(&both)) {
            for (key, value) in both.pairs() {
                insert(first, key, &value)?;
            }
        }
    }
    Ok(given[0].clone())
}

/// Looks up a nested key. The last two arguments are the default and the map.
fn dig(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let [names @ .., default, first] = given else {
        return Err("dig needs at least three arguments".to_owned());
    };
    let mut value = first.clone();
    for at in 0..names.len() {
        match map(&value).and_then(|map| map.get(&string(names, at))) {
            Some(inner) => value = inner,
            None => return Ok(default.clone()),
        }
    }
    Ok(value)
}

/// Parts by the names `_0`, `_1` and so on.
fn numbered<'t>(parts: impl Iterator<Item = &'t str>) -> Value {
    let entries = parts
        .take_while(|_| budget::spend(Amount { bytes: 96, steps: 4 }).is_ok())
        .enumerate()
        .map(|(at, part)| (format!("_{at}"), Value::text(part)));
    Value::map(entries.inserted(), MapKind::Texts)
}
