//! Equality and order of values.

use std::cmp::Ordering;

use super::Value;
use super::size::Size;
use gotext::budget::Reading;
use gotext::quote;
use sorting::SliceOrder;

/// Whether two values have the same type and content.
pub(crate) fn equal(left: &Value, right: &Value) -> bool {
    match (left, right) {
        (Value::Null(_), Value::Null(_)) => true,
        (Value::Bool(left), Value::Bool(right)) => left == right,
        (Value::Number(left), Value::Number(right)) => left.reads_as(right),
        (Value::String(left), Value::String(right)) => left == right,
        (Value::List(left), Value::List(right)) | (Value::Set(left), Value::Set(right)) => {
            left.element == right.element && all_equal(&left.items, &right.items)
        }
        (Value::Tuple(left), Value::Tuple(right)) => all_equal(&left.items, &right.items),
        (Value::Map(left), Value::Map(right)) | (Value::Object(left), Value::Object(right)) => {
            let pairs = left.items.iter().zip(right.items.iter());
            left.items.len() == right.items.len()
                && left.element == right.element
                && pairs.into_iter().all(|((a, x), (b, y))| a == b && equal(x, y))
        }
        _ => false,
    }
}

fn all_equal(left: &[Value], right: &[Value]) -> bool {
    left.len() == right.len() && left.iter().zip(right).all(|(left, right)| equal(left, right))
}

/// A total order of values, used for sets.
pub(crate) fn compare(left: &Value, right: &Value) -> Ordering {
    match (left, right) {
        (Value::Bool(left), Value::Bool(right)) => left.cmp(right),
        (Value::Number(left), Value::Number(right)) => left.cmp(right),
        (Value::String(left), Value::String(right)) => left.cmp(right),
        _ => {
            if let (Some(left), Some(right)) = (left.elements(), right.elements()) {
                let mut pairs = left.iter().zip(right).map(|(left, right)| compare(left, right));
                return pairs.find(|one| one.is_ne()).unwrap_or(left.len().cmp(&right.len()));
            }
            if let (Some(left), Some(right)) = (left.entries(), right.entries()) {
                let pairs = left.iter().zip(right);
                let mut orders = pairs.map(|((a, x), (b, y))| a.cmp(b).then_with(|| compare(x, y)));
                return orders.find(|one| one.is_ne()).unwrap_or(left.len().cmp(&right.len()));
            }
            rank(left).cmp(&rank(right))
        }
    }
}

fn rank(value: &Value) -> u8 {
    match value {
        Value::Bool(_) => 0,
        Value::Number(_) => 1,
        Value::String(_) => 2,
        Value::List(_) | Value::Set(_) | Value::Tuple(_) => 3,
        Value::Map(_) | Value::Object(_) => 4,
        Value::Null(_) => 5,
        Value::Unknown => 6,
    }
}

/// Sorts and deduplicates set elements. Nested collections sort by their text, so 10 comes before 2. `None` if the
/// budget refuses.
pub(crate) fn sorted_unique(mut items: Vec<Value>) -> Option<Vec<Value>> {
    let mut size = Size::default();
    items.iter().for_each(|item| size.hold("", item.size()));
    Reading::Piecewise.admit(size.bytes, size.items).ok()?;
    if items.iter().any(|item| item.elements().is_some() || item.entries().is_some()) {
        items.order_by_cached_key(order_text);
    } else {
        items.order_by(compare);
    }
    items.dedup_by(|left, right| equal(left, right));
    Some(items)
}

fn order_text(value: &Value) -> String {
    let mut text = String::new();
    write_order(value, &mut text);
    text
}

fn write_order(value: &Value, text: &mut String) {
    match value {
        Value::Bool(flag) => text.push(if *flag { 'T' } else { 'F' }),
        Value::Number(number) => text.push_str(&number.text()),
        Value::String(inner) => text.push_str(&quote(inner)),
        Value::List(inner) | Value::Set(inner) | Value::Tuple(inner) => {
            text.push('[');
            for item in &inner.items {
                write_order(item, text);
                text.push(';');
            }
            text.push(']');
        }
        Value::Map(inner) | Value::Object(inner) => {
            text.push('{');
            for (name, item) in &inner.items {
                text.push_str(&quote(name));
                write_order(item, text);
                text.push(';');
            }
            text.push('}');
        }
        Value::Null(_) | Value::Unknown => text.push('~'),
    }
}
