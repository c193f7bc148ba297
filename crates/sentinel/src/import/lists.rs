//! The import `collection/lists`. No function changes its arguments.

use gotext::budget;

use super::value_set::ValueSet;
use crate::builtin::{Native, integer_of, list_of, wrong_type};
use crate::error::Result;
use crate::heap::{self, Heap};
use crate::machine::Machine;
use crate::value::Value;

pub(super) static FUNCTIONS: [Native; 7] = [
    Native::new("concat", 2..=usize::MAX, |machine, given| {
        machine.heap.new_list(items(machine.heap, given)?)
    }),
    Native::new("diff", 1..=usize::MAX, difference),
    Native::new("difference", 1..=usize::MAX, difference),
    Native::new("intersection", 1..=usize::MAX, |machine, given| {
        let common = of_first(machine.heap, given, true)?;
        distinct(machine.heap, common)
    }),
    Native::new("sort", 2..=2, sort),
    Native::new("sum", 1..=1, sum),
    Native::new("union", 1..=usize::MAX, |machine, given| {
        let all = items(machine.heap, given)?;
        distinct(machine.heap, all)
    }),
];

/// The items of all the lists, in their order.
fn items(heap: &Heap, lists: &[Value]) -> Result<Vec<Value>> {
    let mut all = Vec::new();
    for list in lists {
        let own = heap.list(list_of(*list)?);
        heap::spend(2 * size_of_val(own))?;
        all.extend_from_slice(own);
    }
    Ok(all)
}

/// The items of the first list that are in all others if `shared`, and else those that are in none.
fn of_first(heap: &Heap, lists: &[Value], shared: bool) -> Result<Vec<Value>> {
    let mut kept = items(heap, &lists[..1])?;
    for other in &lists[1..] {
        let mut set = ValueSet::default();
        for item in heap.list(list_of(*other)?) {
            set.insert(heap, *item)?;
        }
        for item in std::mem::take(&mut kept) {
            kept.extend((set.contains(heap, item)? == shared).then_some(item));
        }
    }
    Ok(kept)
}

fn difference(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    machine.heap.new_list(of_first(machine.heap, given, false)?)
}

fn distinct(heap: &mut Heap, items: Vec<Value>) -> Result<Value> {
    let (list, mut seen) = (heap.new_list(Vec::new())?, ValueSet::default());
    for item in items {
        if seen.insert(heap, item)? {
            heap.append(list_of(list)?, item)?;
        }
    }
    Ok(list)
}

fn sum(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    let numbers = machine.heap.list(list_of(given[0])?);
    budget::steps(numbers.len() / 4)?;
    let add = |sum: f64, item: &Value| {
        item.number().map(|number| sum + number).ok_or_else(|| wrong_type("numbers", *item))
    };
    numbers.iter().try_fold(0.0, add).map(Value::Float)
}

/// A stable merge sort. The standard one cannot end at an error, and may panic if a policy's function is no order.
fn sort(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    let (mut sorted, mut width) = (items(machine.heap, &given[..1])?, 1);
    while width < sorted.len() {
        let mut merged = Vec::with_capacity(sorted.len());
        for pair in sorted.chunks(2 * width) {
            let (mut left, mut right) = pair.split_at(width.min(pair.len()));
            while let ([a, ..], [b, ..]) = (left, right) {
                let is_later = integer_of(machine.call_back(given[1], &[*a, *b])?)? > 0;
                let side = if is_later { &mut right } else { &mut left };
                merged.push(side[0]);
                *side = &side[1..];
            }
            merged.extend(left.iter().chain(right));
        }
        (sorted, width) = (merged, 2 * width);
    }
    machine.heap.new_list(sorted)
}
