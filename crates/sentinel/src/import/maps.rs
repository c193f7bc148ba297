//! The import `collection/maps`. No function changes its arguments.
//!
//! A path has keys and indexes with dots between them. `*` stands for each item of a list.

use gotext::budget;

use super::collection::entries;
use crate::builtin::{Native, list_of, text_of, wrong_type};
use crate::error::{Result, fail};
use crate::heap::{self, Entry, Heap};
use crate::machine::Machine;
use crate::operator::deeper;
use crate::value::{Text, Value};

pub(super) static FUNCTIONS: [Native; 6] = [
    Native::new("get", 2..=3, |machine, given| {
        Ok(lookup(machine.heap, given)?.or(given.get(2).copied()).unwrap_or(Value::Undefined))
    })
    .with_undefined(),
    Native::new("has", 2..=2, |machine, given| Ok(Value::Bool(lookup(machine.heap, given)?.is_some()))),
    Native::new("omit", 2..=2, |machine, given| of_paths(machine, given, Selection::Omit)),
    Native::new("pick", 2..=2, |machine, given| of_paths(machine, given, Selection::Pick)),
    Native::new("set", 3..=3, |machine, given| {
        let path = split(machine.heap, given[1])?;
        set(machine.heap, map_of(given[0])?, &path, given[2])
    }),
    Native::new("unset", 2..=3, |machine, given| {
        let path = split(machine.heap, given[1])?;
        select(machine.heap, map_of(given[0])?, &[&path], Selection::Unset)
    }),
];

#[derive(Clone, Copy, PartialEq)]
enum Selection {
    /// Only what the paths name.
    Pick,
    /// All but that.
    Unset,
    /// Like `Unset`, and without the collections that have lost their last item.
    Omit,
}

fn map_of(value: Value) -> Result<Value> {
    if let Value::Map(_) = value { Ok(value) } else { Err(wrong_type("a map", value)) }
}

/// The parts of a path. The limit on their number bounds every recursion here.
fn split(heap: &Heap, path: Value) -> Result<Vec<Text>> {
    let (text, mut parts, mut start) = (text_of(path)?, Vec::new(), 0);
    budget::steps(1 + text.len() / 8)?;
    for part in heap.text(text).split(|byte| *byte == b'.') {
        deeper(parts.len())?;
        heap::spend(4 * size_of::<Text>())?;
        parts.push(text.part(start..start + part.len()));
        start += part.len() + 1;
    }
    Ok(parts)
}

/// Whether a part of a path names the item with this key or index.
fn names(heap: &Heap, part: Text, key: Value) -> Result<bool> {
    budget::steps(1 + part.len() / 32)?;
    let part = heap.text(part);
    Ok(match key {
        Value::Text(key) => heap.text(key) == part,
        Value::Int(key) => part == b"*" || str::from_utf8(part).is_ok_and(|part| part.parse() == Ok(key)),
        _ => false,
    })
}

fn lookup(heap: &mut Heap, given: &[Value]) -> Result<Option<Value>> {
    if given[1].is_undefined() {
        return Ok(None);
    }
    let path = split(heap, given[1])?;
    get(heap, given[0], &path)
}

/// After `*`, the items that lack the rest of the path are left out.
fn get(heap: &mut Heap, from: Value, path: &[Text]) -> Result<Option<Value>> {
    let [part, rest @ ..] = path else { return Ok(Some(from).filter(|value| !value.is_undefined())) };
    budget::steps(1 + part.len() / 32)?;
    let inner = match from {
        Value::Map(map) => heap.get(map, Value::Text(*part))?,
        Value::List(list) if heap.text(*part) == b"*" => {
            let mut found = Vec::new();
            for (_, item) in entries(heap, from)? {
                found.extend(get(heap, item, rest)?);
            }
            return (!found.is_empty() || heap.list(list).is_empty())
                .then(|| heap.new_list(found))
                .transpose();
        }
        Value::List(list) => {
            let index = str::from_utf8(heap.text(*part)).ok().and_then(|part| part.parse::<usize>().ok());
            index.and_then(|index| heap.list(list).get(index).copied())
        }
        _ => None,
    };
    inner.map_or(Ok(None), |inner| get(heap, inner, rest))
}

fn set(heap: &mut Heap, within: Value, path: &[Text], value: Value) -> Result<Value> {
    let [part, rest @ ..] = path else { return Ok(value) };
    let mut all = if is_collection(within) { entries(heap, within)? } else { Vec::new() };
    let mut is_found = false;
    for (key, item) in &mut all {
        if names(heap, *part, *key)? {
            (*item, is_found) = (set(heap, *item, rest, value)?, true);
        }
    }
    match (rebuilt(heap, within, all)?, is_found) {
        (copy @ Value::Map(map), false) => {
            let item = set(heap, Value::Undefined, rest, value)?;
            heap.insert(map, Value::Text(*part), item).map(|()| copy)
        }
        (_, false) if heap.text(*part) != b"*" => fail!("the path names no item of a list"),
        (copy, _) => Ok(copy),
    }
}

fn of_paths(machine: &mut Machine<'_>, given: &[Value], selection: Selection) -> Result<Value> {
    let paths = machine.heap.list(list_of(given[1])?).iter().map(|path| split(machine.heap, *path));
    let paths = paths.collect::<Result<Vec<_>>>()?;
    select(machine.heap, map_of(given[0])?, &Vec::from_iter(paths.iter().map(Vec::as_slice)), selection)
}

/// Applies all paths together, so that no removal moves the item of another path. No path is empty.
fn select(heap: &mut Heap, from: Value, paths: &[&[Text]], selection: Selection) -> Result<Value> {
    let (mut kept, picks) = (Vec::new(), selection == Selection::Pick);
    for (key, item) in entries(heap, from)? {
        let mut rests = Vec::new();
        for path in paths {
            rests.extend(names(heap, path[0], key)?.then_some(&path[1..]));
        }
        let is_named = rests.iter().any(|rest| rest.is_empty());
        if is_named || rests.is_empty() || !is_collection(item) || heap.length(item) == Some(0) {
            kept.extend((is_named == picks).then_some((key, item)));
        } else {
            let left = select(heap, item, &rests, selection)?;
            kept.extend(
                (selection == Selection::Unset || heap.length(left) > Some(0)).then_some((key, left)),
            );
        }
    }
    rebuilt(heap, from, kept)
}

fn is_collection(value: Value) -> bool {
    matches!(value, Value::List(_) | Value::Map(_))
}

/// A list if `original` is one, and else a map.
fn rebuilt(heap: &mut Heap, original: Value, entries: Vec<Entry>) -> Result<Value> {
    match original {
        Value::List(_) => heap.new_list(entries.iter().map(|(_, item)| *item).collect()),
        _ => heap.new_sorted_map(entries),
    }
}
