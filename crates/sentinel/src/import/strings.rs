//! The import `strings`. Its functions behave as those of Go's package of that name.

use std::ops::Range;

use gotext::budget;

use crate::builtin::{Native, characters, integer_of, text_of, wrong_type};
use crate::error::Result;
use crate::heap::Heap;
use crate::machine::Machine;
use crate::operator::{deeper, search};
use crate::show;
use crate::value::Value;

pub(super) static FUNCTIONS: [Native; 13] = [
    Native::new("has_prefix", 2..=2, |machine, given| has(machine.heap, given, <[u8]>::starts_with)),
    Native::new("has_suffix", 2..=2, |machine, given| has(machine.heap, given, <[u8]>::ends_with)),
    Native::new("join", 2..=2, join),
    Native::new("replace", 3..=4, replace),
    Native::new("split", 2..=2, split),
    Native::new("to_lower", 1..=1, |machine, given| convert(machine.heap, given[0], str::to_lowercase)),
    Native::new("to_upper", 1..=1, |machine, given| convert(machine.heap, given[0], str::to_uppercase)),
    Native::new("trim", 2..=2, |machine, given| {
        trim(machine.heap, given, |text, set| text.trim_matches(|letter| set.contains(letter)))
    }),
    Native::new("trim_left", 2..=2, |machine, given| {
        trim(machine.heap, given, |text, set| text.trim_start_matches(|letter| set.contains(letter)))
    }),
    Native::new("trim_right", 2..=2, |machine, given| {
        trim(machine.heap, given, |text, set| text.trim_end_matches(|letter| set.contains(letter)))
    }),
    Native::new("trim_space", 1..=1, |machine, given| {
        convert(machine.heap, given[0], |text| text.trim().into())
    }),
    Native::new("trim_prefix", 2..=2, |machine, given| {
        without(machine.heap, given, <[u8]>::starts_with, |whole, part| part..whole)
    }),
    Native::new("trim_suffix", 2..=2, |machine, given| {
        without(machine.heap, given, <[u8]>::ends_with, |whole, part| 0..whole - part)
    }),
];

type Test = fn(&[u8], &[u8]) -> bool;

fn has(heap: &Heap, given: &[Value], test: Test) -> Result<Value> {
    let (text, part) = (text_of(given[0])?, text_of(given[1])?);
    budget::steps(part.len() / 256)?;
    Ok(Value::Bool(test(heap.text(text), heap.text(part))))
}

/// `rest` gets the lengths of the string and of the part that it has.
fn without(
    heap: &Heap,
    given: &[Value],
    test: Test,
    rest: fn(usize, usize) -> Range<usize>,
) -> Result<Value> {
    let (text, part) = (text_of(given[0])?, text_of(given[1])?);
    let is_there = has(heap, given, test)?.truth() == Some(true);
    Ok(if is_there { Value::Text(text.part(rest(text.len(), part.len()))) } else { given[0] })
}

fn convert(heap: &mut Heap, text: Value, change: fn(&str) -> String) -> Result<Value> {
    let changed = change(&characters(heap, text_of(text)?)?);
    heap.new_text(changed.as_bytes())
}

fn trim(heap: &mut Heap, given: &[Value], cut: for<'a> fn(&'a str, &str) -> &'a str) -> Result<Value> {
    let (text, set) = (characters(heap, text_of(given[0])?)?, characters(heap, text_of(given[1])?)?);
    budget::steps(text.len().saturating_mul(set.len() / 64))?;
    let trimmed = cut(&text, &set).to_owned();
    heap.new_text(trimmed.as_bytes())
}

fn split(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    if let Value::List(_) = given[0] {
        return Ok(given[0]);
    }
    let heap = &mut *machine.heap;
    let (text, separator) = (text_of(given[0])?, text_of(given[1])?);
    let places = places(heap.text(text), heap.text(separator), usize::MAX)?;
    let starts = std::iter::once(0).chain(places.iter().map(|at| at + separator.len()));
    let ends = places.iter().copied().chain([text.len()]);
    // An empty separator is also found before the first character and after the last.
    let parts = starts.zip(ends).filter(|(start, end)| separator.len() > 0 || start < end);
    heap.new_list(parts.map(|(start, end)| Value::Text(text.part(start..end))).collect())
}

fn replace(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    let heap = &mut *machine.heap;
    let [text, old, new] =
        [text_of(given[0])?, text_of(given[1])?, text_of(given[2])?].map(|text| heap.text(text));
    let times = given.get(3).map_or(Ok(-1), |times| integer_of(*times))?;
    let places = places(text, old, usize::try_from(times).unwrap_or(usize::MAX))?;
    budget::room(places.len().saturating_mul(new.len()).saturating_add(text.len()))?;
    let (mut replaced, mut end) = (Vec::new(), 0);
    for at in places {
        replaced.extend_from_slice(&text[end..at]);
        replaced.extend_from_slice(new);
        end = at + old.len();
    }
    replaced.extend_from_slice(&text[end..]);
    heap.new_text(&replaced)
}

/// The offsets of at most `most` occurrences that do not overlap.
fn places(text: &[u8], needle: &[u8], most: usize) -> Result<Vec<usize>> {
    budget::steps((text.len() + needle.len()) / 32)?;
    let mut found = Vec::new();
    if let (Ok(text), Ok(needle)) = (str::from_utf8(text), str::from_utf8(needle)) {
        for (at, _) in text.match_indices(needle).take(most) {
            budget::steps(4)?;
            found.push(at);
        }
        return Ok(found);
    }
    let mut from = 0;
    while found.len() < most
        && let Some(rest) = text.get(from..)
        && let Some(at) = search(rest, needle)?
    {
        found.push(from + at);
        from += at + needle.len().max(1);
    }
    Ok(found)
}

fn join(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    let Value::List(_) = given[0] else { return Err(wrong_type("a list", given[0])) };
    let separator = machine.heap.text(text_of(given[1])?);
    let mut joined = Vec::new();
    flatten(machine.heap, given[0], separator, &mut joined, 0)?;
    let length = joined.len().saturating_sub(separator.len());
    machine.heap.new_text(&joined[..length])
}

/// Appends each item with a separator after it.
fn flatten(heap: &Heap, item: Value, separator: &[u8], out: &mut Vec<u8>, depth: usize) -> Result<()> {
    budget::steps(2)?;
    budget::room(2 * (out.len() + separator.len() + heap.length(item).unwrap_or(0)))?;
    match item {
        Value::List(list) => {
            for item in heap.list(list) {
                flatten(heap, *item, separator, out, deeper(depth)?)?;
            }
            return Ok(());
        }
        Value::Text(text) => out.extend_from_slice(heap.text(text)),
        Value::Bool(_) | Value::Int(_) | Value::Float(_) => out.extend(show::brief(heap, item).bytes()),
        _ => return Err(wrong_type("strings, numbers, booleans or lists of them", item)),
    }
    out.extend_from_slice(separator);
    Ok(())
}
