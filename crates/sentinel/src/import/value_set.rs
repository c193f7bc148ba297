//! A set of values, so that the functions on two lists take steps in proportion to their length.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use gotext::budget;

use crate::error::Result;
use crate::heap::{self, Heap};
use crate::operator::{deeper, equal};
use crate::value::Value;

/// The values by their hash.
#[derive(Default)]
pub(super) struct ValueSet(BTreeMap<u64, Vec<Value>>);

impl ValueSet {
    pub(super) fn contains(&self, heap: &Heap, wanted: Value) -> Result<bool> {
        has_equal(heap, self.0.get(&hash(heap, wanted, 0)?).map_or(&[], Vec::as_slice), wanted)
    }

    /// Returns whether the value is new.
    pub(super) fn insert(&mut self, heap: &Heap, value: Value) -> Result<bool> {
        let similar = self.0.entry(hash(heap, value, 0)?).or_default();
        if has_equal(heap, similar, value)? {
            return Ok(false);
        }
        heap::spend(8 * size_of::<Value>())?;
        similar.push(value);
        Ok(true)
    }
}

fn has_equal(heap: &Heap, values: &[Value], wanted: Value) -> Result<bool> {
    for value in values {
        budget::steps(1)?;
        if equal(heap, *value, wanted, 0)? == Some(true) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Equal values have the same hash, also 1 and 1.0. The hasher has fixed keys, so the steps depend only on the policy.
fn hash(heap: &Heap, value: Value, depth: usize) -> Result<u64> {
    budget::steps(2)?;
    let mut hasher = DefaultHasher::new();
    match value {
        Value::Bool(truth) => truth.hash(&mut hasher),
        Value::Text(text) => {
            budget::steps(heap.text(text).len() / 64)?;
            heap.text(text).hash(&mut hasher);
        }
        Value::List(list) => {
            for item in heap.list(list) {
                hasher.write_u64(hash(heap, *item, deeper(depth)?)?);
            }
        }
        Value::Map(map) => {
            for part in heap.map(map).iter().flat_map(|entry| [entry.0, entry.1]) {
                hasher.write_u64(hash(heap, part, deeper(depth)?)?);
            }
        }
        // Adding zero turns -0.0 into 0.0.
        other => other.number().map(|number| (number + 0.0).to_bits()).hash(&mut hasher),
    }
    Ok(hasher.finish())
}
