//! What the operators do with values that have been evaluated.

use std::cmp::Ordering;
use std::ops::Range;

use gotext::budget;

use crate::error::{Result, fail};
use crate::heap::Heap;
use crate::limits::VALUE_DEPTH;
use crate::patterns::Patterns;
use crate::syntax::Unary;
use crate::value::Value;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Arithmetic {
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Comparison {
    Equal,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Contains,
    In,
    Matches,
}

impl Arithmetic {
    const MARKS: [(&str, Arithmetic); 5] = [
        ("+", Self::Add),
        ("-", Self::Subtract),
        ("*", Self::Multiply),
        ("/", Self::Divide),
        ("%", Self::Remainder),
    ];

    pub(crate) fn written(mark: &str) -> Option<Arithmetic> {
        Self::MARKS.into_iter().find(|(known, _)| *known == mark).map(|(_, operator)| operator)
    }

    pub(crate) fn apply(self, heap: &mut Heap, left: Value, right: Value) -> Result<Value> {
        match (left, right) {
            (Value::Undefined, _) | (_, Value::Undefined) => Ok(Value::Undefined),
            (Value::Int(a), Value::Int(b)) => self.of_integers(a, b).map(Value::Int),
            (Value::Text(a), Value::Text(b)) if self == Self::Add => heap.concatenate(a, b),
            (Value::List(a), Value::List(b)) if self == Self::Add => {
                budget::room(size_of_val(heap.list(a)) + size_of_val(heap.list(b)))?;
                heap.new_list([heap.list(a), heap.list(b)].concat())
            }
            _ => match left.number().zip(right.number()) {
                Some((a, b)) => Ok(Value::Float(self.of_floats(a, b))),
                None => {
                    let mark = Self::MARKS[self as usize].0;
                    fail!("\"{mark}\" cannot combine the types {} and {}", left.kind(), right.kind())
                }
            },
        }
    }

    fn of_integers(self, a: i64, b: i64) -> Result<i64> {
        Ok(match self {
            Self::Add => a.wrapping_add(b),
            Self::Subtract => a.wrapping_sub(b),
            Self::Multiply => a.wrapping_mul(b),
            Self::Divide | Self::Remainder if b == 0 => fail!("division by zero"),
            Self::Divide => a.wrapping_div(b),
            Self::Remainder => a.wrapping_rem(b),
        })
    }

    fn of_floats(self, a: f64, b: f64) -> f64 {
        match self {
            Self::Add => a + b,
            Self::Subtract => a - b,
            Self::Multiply => a * b,
            Self::Divide => a / b,
            Self::Remainder => a % b,
        }
    }
}

impl Comparison {
    pub(crate) fn written(mark: &str) -> Option<Comparison> {
        Some(match mark {
            "==" | "is" => Self::Equal,
            "<" => Self::Less,
            "<=" => Self::LessOrEqual,
            ">" => Self::Greater,
            ">=" => Self::GreaterOrEqual,
            "contains" => Self::Contains,
            "in" => Self::In,
            "matches" => Self::Matches,
            _ => return None,
        })
    }

    /// `None` stands for undefined.
    pub(crate) fn holds(
        self,
        heap: &Heap,
        patterns: &Patterns,
        may_compile: bool,
        left: Value,
        right: Value,
    ) -> Result<Option<bool>> {
        if left.is_undefined() || right.is_undefined() {
            return Ok(None);
        }
        match self {
            Self::Equal => equal(heap, left, right, 0),
            Self::Less => ordered(heap, left, right, Ordering::is_lt),
            Self::LessOrEqual => ordered(heap, left, right, Ordering::is_le),
            Self::Greater => ordered(heap, left, right, Ordering::is_gt),
            Self::GreaterOrEqual => ordered(heap, left, right, Ordering::is_ge),
            Self::Contains => contains(heap, left, right).map(Some),
            Self::In => contains(heap, right, left).map(Some),
            Self::Matches => match (left, right) {
                (Value::Text(text), Value::Text(pattern)) => {
                    patterns.is_match(heap.text(pattern), heap.text(text), may_compile).map(Some)
                }
                _ => fail!("\"matches\" needs two strings, and got {} and {}", left.kind(), right.kind()),
            },
        }
    }
}

pub(crate) fn unary(heap: &Heap, operator: Unary, operand: Value) -> Result<Value> {
    Ok(match (operator, operand) {
        (Unary::Defined(wanted), _) => Value::Bool(operand.is_undefined() != wanted),
        (_, Value::Undefined) => Value::Undefined,
        (Unary::Not, _) => Value::of_truth(operand.truth().map(|truth| !truth)),
        (Unary::Empty(wanted), _) => Value::Bool((length(heap, operand)? == 0) == wanted),
        (Unary::Plus, Value::Int(_) | Value::Float(_)) => operand,
        (Unary::Minus, Value::Int(number)) => Value::Int(number.wrapping_neg()),
        (Unary::Minus, Value::Float(number)) => Value::Float(-number),
        (Unary::Plus | Unary::Minus, _) => fail!("a value of type {} cannot have a sign", operand.kind()),
    })
}

pub(crate) fn length(heap: &Heap, value: Value) -> Result<usize> {
    let Some(length) = heap.length(value) else { fail!("a value of type {} has no length", value.kind()) };
    Ok(length)
}

/// `None` if the two cannot be compared. `null` can be compared with every defined value.
pub(crate) fn equal(heap: &Heap, left: Value, right: Value, depth: usize) -> Result<Option<bool>> {
    let same = |a, b| -> Result<bool> {
        budget::steps(1)?;
        Ok(equal(heap, a, b, deeper(depth)?)? == Some(true))
    };
    Ok(Some(match (left, right) {
        (Value::Undefined, _) | (_, Value::Undefined) => return Ok(None),
        (Value::Null, other) | (other, Value::Null) => matches!(other, Value::Null),
        (Value::Bool(a), Value::Bool(b)) => a == b,
        (Value::Text(_), Value::Text(_))
        | (Value::List(_), Value::List(_))
        | (Value::Map(_), Value::Map(_))
            if heap.length(left) != heap.length(right) =>
        {
            false
        }
        (Value::List(a), Value::List(b)) => every(heap.list(a), heap.list(b), same)?,
        (Value::Map(a), Value::Map(b)) => {
            every(heap.map(a), heap.map(b), |a, b| Ok(same(a.0, b.0)? && same(a.1, b.1)?))?
        }
        _ => return ordered(heap, left, right, Ordering::is_eq),
    }))
}

/// The depth of the items of a collection at `depth`. A collection that holds itself also ends here.
pub(crate) fn deeper(depth: usize) -> Result<usize> {
    if depth == VALUE_DEPTH {
        fail!("a value nests more than {VALUE_DEPTH} levels deep");
    }
    Ok(depth + 1)
}

/// `collection[key]`.
pub(crate) fn index(heap: &Heap, collection: Value, key: Value) -> Result<Value> {
    let found = match (collection, key) {
        (Value::Undefined | Value::Null, _) | (_, Value::Undefined) => None,
        (Value::Map(map), _) => heap.get(map, key)?,
        (Value::List(list), Value::Int(index)) => {
            place(index, heap.list(list).len()).map(|at| heap.list(list)[at])
        }
        (Value::Text(text), Value::Int(index)) => {
            place(index, text.len()).map(|at| Value::Text(text.part(at..at + 1)))
        }
        (Value::List(_) | Value::Text(_), _) => {
            fail!(
                "a {} has no fields, and its index must be of type int, not {}",
                collection.kind(),
                key.kind()
            )
        }
        _ => fail!("a value of type {} has no fields or items", collection.kind()),
    };
    Ok(found.unwrap_or(Value::Undefined))
}

/// `collection[key] = value`.
pub(crate) fn assign(heap: &mut Heap, collection: Value, key: Value, value: Value) -> Result<()> {
    match (collection, key) {
        (Value::Map(map), _) => heap.insert(map, key, value),
        (Value::List(list), Value::Int(index)) => match place(index, heap.list(list).len()) {
            Some(at) => heap.replace(list, at, value),
            None => fail!("index {index} is outside of a list of length {}", heap.list(list).len()),
        },
        (Value::List(_), _) => fail!("the index of a list must be of type int, not {}", key.kind()),
        _ => fail!("a value of type {} has no items to assign", collection.kind()),
    }
}

/// `whole[low:high]`.
pub(crate) fn slice(heap: &mut Heap, whole: Value, low: Option<Value>, high: Option<Value>) -> Result<Value> {
    match whole {
        Value::Undefined | Value::Null => Ok(Value::Undefined),
        Value::Text(text) => {
            Ok(bounds(low, high, text.len())?.map_or(Value::Undefined, |range| Value::Text(text.part(range))))
        }
        Value::List(list) => match bounds(low, high, heap.list(list).len())? {
            Some(range) => heap.new_list(heap.list(list)[range].to_vec()),
            None => Ok(Value::Undefined),
        },
        _ => fail!("a value of type {} cannot be sliced", whole.kind()),
    }
}

/// The offset of the first `needle` in `text`, in time linear in their lengths for the valid UTF-8 of real data.
pub(crate) fn search(text: &[u8], needle: &[u8]) -> Result<Option<usize>> {
    budget::steps((text.len() + needle.len()) / 32)?;
    if let (Ok(text), Ok(needle)) = (str::from_utf8(text), str::from_utf8(needle)) {
        return Ok(text.find(needle));
    }
    budget::steps(text.len().saturating_mul(1 + needle.len() / 64) / 8)?;
    Ok((0..=text.len()).find(|at| text[*at..].starts_with(needle)))
}

pub(crate) fn ordered(
    heap: &Heap,
    left: Value,
    right: Value,
    wanted: fn(Ordering) -> bool,
) -> Result<Option<bool>> {
    Ok(match (left, right) {
        (Value::Int(a), Value::Int(b)) => Some(wanted(a.cmp(&b))),
        (Value::Text(a), Value::Text(b)) => {
            budget::steps(a.len().min(b.len()) / 256)?;
            Some(wanted(heap.text(a).cmp(heap.text(b))))
        }
        _ => left.number().zip(right.number()).map(|(a, b)| a.partial_cmp(&b).is_some_and(wanted)),
    })
}

fn every<T: Copy>(a: &[T], b: &[T], same: impl Fn(T, T) -> Result<bool>) -> Result<bool> {
    for (a, b) in a.iter().zip(b) {
        if !same(*a, *b)? {
            return Ok(false);
        }
    }
    Ok(true)
}

pub(crate) fn contains(heap: &Heap, collection: Value, wanted: Value) -> Result<bool> {
    match (collection, wanted) {
        (Value::List(list), _) => {
            for item in heap.list(list) {
                budget::steps(1)?;
                if equal(heap, *item, wanted, 0)? == Some(true) {
                    return Ok(true);
                }
            }
            Ok(false)
        }
        (Value::Map(map), _) => Ok(heap.get(map, wanted)?.is_some()),
        (Value::Text(text), Value::Text(part)) => Ok(search(heap.text(text), heap.text(part))?.is_some()),
        _ => fail!("a value of type {} cannot contain one of type {}", collection.kind(), wanted.kind()),
    }
}

/// A negative index counts from the end.
fn place(index: i64, length: usize) -> Option<usize> {
    let from_start = if index < 0 { index + length as i64 } else { index };
    usize::try_from(from_start).ok().filter(|at| *at < length)
}

/// `None` if a bound is undefined or out of range.
fn bounds(low: Option<Value>, high: Option<Value>, length: usize) -> Result<Option<Range<usize>>> {
    let bound = |given, default| match given {
        None => Ok(Some(default)),
        Some(Value::Int(index)) => Ok(usize::try_from(index).ok()),
        Some(Value::Undefined) => Ok(None),
        Some(other) => fail!("the bound of a slice must be of type int, not {}", other.kind()),
    };
    let both = bound(low, 0)?.zip(bound(high, length)?);
    Ok(both.filter(|(low, high)| low <= high && *high <= length).map(|(low, high)| low..high))
}
