//! The import `collection`, for lists and maps alike. A policy's function gets each value, and its index or key.

use gotext::budget;

use crate::builtin::{Native, wrong_type};
use crate::error::Result;
use crate::heap::{self, Entry, Heap};
use crate::machine::Machine;
use crate::operator::{deeper, equal};
use crate::value::Value;

pub(super) static FUNCTIONS: [Native; 5] = [
    Native::new("filter", 2..=2, |machine, given| select(machine, given, true)),
    Native::new("find", 2..=2, find),
    Native::new("matches", 2..=2, matches),
    Native::new("reduce", 2..=3, reduce),
    Native::new("reject", 2..=2, |machine, given| select(machine, given, false)),
];

/// A copy of the items with their indexes or keys, because a policy's function may change the collection.
pub(super) fn entries(heap: &Heap, collection: Value) -> Result<Vec<Entry>> {
    heap::spend(heap.length(collection).unwrap_or(0) * size_of::<Entry>())?;
    match collection {
        Value::List(list) => Ok((0..).map(Value::Int).zip(heap.list(list).iter().copied()).collect()),
        Value::Map(map) => Ok(heap.map(map).to_vec()),
        _ => Err(wrong_type("a list or a map", collection)),
    }
}

fn holds(machine: &mut Machine<'_>, predicate: Value, (key, value): Entry) -> Result<bool> {
    Ok(machine.call_back(predicate, &[value, key])?.truth() == Some(true))
}

fn select(machine: &mut Machine<'_>, given: &[Value], wanted: bool) -> Result<Value> {
    let mut kept = Vec::new();
    for entry in entries(machine.heap, given[0])? {
        kept.extend((holds(machine, given[1], entry)? == wanted).then_some(entry.1));
    }
    machine.heap.new_list(kept)
}

fn find(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    for entry in entries(machine.heap, given[0])? {
        if holds(machine, given[1], entry)? {
            return Ok(entry.1);
        }
    }
    Ok(Value::Undefined)
}

fn reduce(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    let mut all = entries(machine.heap, given[0])?.into_iter();
    let mut result = given.get(2).copied().or_else(|| Some(all.next()?.1)).unwrap_or(Value::Undefined);
    for (key, value) in all {
        result = machine.call_back(given[1], &[result, value, key])?;
    }
    Ok(result)
}

fn matches(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    let Value::Map(_) = given[1] else { return Err(wrong_type("a map", given[1])) };
    let mut kept = Vec::new();
    for (_, value) in entries(machine.heap, given[0])? {
        kept.extend(includes(machine.heap, value, given[1], 0)?.then_some(value));
    }
    machine.heap.new_list(kept)
}

/// True if the two are equal, except that the maps of `whole` may have more keys.
fn includes(heap: &Heap, whole: Value, part: Value, depth: usize) -> Result<bool> {
    budget::steps(1)?;
    let (Value::Map(whole), Value::Map(part)) = (whole, part) else {
        return Ok(equal(heap, whole, part, depth)? == Some(true));
    };
    for (key, wanted) in heap.map(part) {
        if !includes(heap, heap.get(whole, *key)?.unwrap_or(Value::Undefined), *wanted, deeper(depth)?)? {
            return Ok(false);
        }
    }
    Ok(true)
}
