//! Sprig's list functions.

use sorting::SliceOrder;

use crate::buffer::Buffer;
use crate::format;
use crate::function::Kind::{Any, Int, List as AList, Text};
use crate::function::compare::deep_equal;
use crate::function::{Function, Outcome, RenderContext, function, items, string, variadic, whole};
use crate::value::Value;

/// Declares a function and its `must` variant. Both return errors here.
macro_rules! both {
    ($($plain:literal $must:literal ($($kind:expr),*) $run:expr;)*) => {
        &[$(function($plain, &[$($kind),*], $run), function($must, &[$($kind),*], $run)),*]
    };
}

pub(super) const FIXED: &[Function] = both! {
    "sprig_first" "sprig_mustFirst" (AList) |given, _| Ok(items(&given[0]).first().cloned().unwrap_or(Value::Nil));
    "sprig_last" "sprig_mustLast" (AList) |given, _| Ok(items(&given[0]).last().cloned().unwrap_or(Value::Nil));
    "sprig_rest" "sprig_mustRest" (AList) |given, _| Ok(part(&given[0], 1, usize::MAX));
    "sprig_initial" "sprig_mustInitial" (AList) |given, _| {
        Ok(part(&given[0], 0, items(&given[0]).len().saturating_sub(1)))
    };
    "sprig_append" "sprig_mustAppend" (AList, Any) |given, _| joined([items(&given[0]), &given[1..]]);
    "sprig_push" "sprig_mustPush" (AList, Any) |given, _| joined([items(&given[0]), &given[1..]]);
    "sprig_prepend" "sprig_mustPrepend" (AList, Any) |given, _| joined([&given[1..], items(&given[0])]);
    "sprig_reverse" "sprig_mustReverse" (AList) |given, _| {
        Ok(Value::list(items(&given[0]).iter().rev().cloned().collect()))
    };
    "sprig_uniq" "sprig_mustUniq" (AList) unique;
    "sprig_has" "sprig_mustHas" (Any, AList) |given, _| has(&given[0], items(&given[1])).map(Value::Bool);
    "sprig_compact" "sprig_mustCompact" (AList) |given, _| {
        Ok(Value::list(items(&given[0]).iter().filter(|item| item.truth()).cloned().collect()))
    };
    "sprig_chunk" "sprig_mustChunk" (Int, AList) |given, _| {
        let size = usize::try_from(whole(given, 0)).unwrap_or(0).max(1);
        Ok(Value::list(items(&given[1]).chunks(size).map(|chunk| Value::list(chunk.to_vec())).collect()))
    };
};

pub(super) const OPEN: &[Function] = &[
    variadic("sprig_list", &[], Any, |given, _| Ok(Value::list(given.to_vec()))),
    variadic("sprig_tuple", &[], Any, |given, _| Ok(Value::list(given.to_vec()))),
    variadic("sprig_concat", &[], AList, |given, _| {
        let lists: Vec<&[Value]> = given.iter().map(items).collect();
        joined(lists)
    }),
    variadic("sprig_without", &[AList], Any, without),
    variadic("sprig_mustWithout", &[AList], Any, without),
    variadic("sprig_slice", &[AList], Int, slice),
    variadic("sprig_mustSlice", &[AList], Int, slice),
    function("sprig_join", &[Text, Any], join),
    function("sprig_sortAlpha", &[Any], |given, _| {
        let mut texts = texts(&given[0])?;
        texts.order();
        Ok(Value::texts(texts))
    }),
    function("sprig_toStrings", &[Any], |given, _| texts(&given[0]).map(Value::texts)),
    function("sprig_splitList", &[Text, Text], |given, _| {
        Ok(Value::texts(string(given, 1).split(&string(given, 0))))
    }),
];

fn part(list: &Value, from: usize, to: usize) -> Value {
    let Value::List(whole) = list else { return Value::Nil };
    let to = to.min(whole.items.len());
    let items = whole.items.get(from..to).unwrap_or_default().to_vec();
    Value::list_of(whole.of.clone(), items)
}

fn joined<'v>(lists: impl AsRef<[&'v [Value]]>) -> Outcome {
    Ok(Value::list(lists.as_ref().concat()))
}

fn has(wanted: &Value, items: &[Value]) -> Result<bool, String> {
    for item in items {
        if deep_equal(wanted, item)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn unique(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let mut seen = std::collections::BTreeSet::new();
    let mut kept = Vec::new();
    for item in items(&given[0]) {
        if seen.insert(format::syntax(item)?) {
            kept.push(item.clone());
        }
    }
    Ok(Value::list(kept))
}

fn without(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let mut kept = Vec::new();
    for item in items(&given[0]) {
        if !has(item, &given[1..])? {
            kept.push(item.clone());
        }
    }
    Ok(Value::list(kept))
}

fn slice(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let length = items(&given[0]).len();
    let border = |at: usize, default: usize| match given.get(at) {
        Some(_) => usize::try_from(whole(given, at)).ok().filter(|border| *border <= length),
        None => Some(default),
    };
    match (border(1, 0), border(2, length)) {
        (Some(from), Some(to)) if from <= to => Ok(part(&given[0], from, to)),
        _ => Err(format!("slice bounds out of range with length {length}")),
    }
}

/// Converts items to strings, skipping nil.
fn texts(value: &Value) -> Result<Vec<String>, String> {
    match value {
        Value::List(list) => list.items.iter().filter(|item| !item.is_nothing()).map(format::shown).collect(),
        value if value.is_nothing() => Ok(Vec::new()),
        value => Ok(vec![format::shown(value)?]),
    }
}

fn join(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let mut out = Buffer::default();
    let mark = string(given, 0);
    for (at, text) in texts(&given[1])?.into_iter().enumerate() {
        if at > 0 {
            out.push(&mark)?;
        }
        out.push(text)?;
    }
    Ok(Value::text(out.take()))
}
