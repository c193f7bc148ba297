//! The strings, lists and maps of a subject and of the evaluation that runs on it.
//!
//! Nothing is freed before the evaluation ends, and then everything at once. With reference counts, a list that holds
//! itself would leak and a deep one would overflow the stack when it is dropped.

use std::cell::Cell;
use std::cmp::Ordering;
use std::collections::BTreeMap;

use gotext::budget::{self, Amount};
use sorting::SliceOrder;

use crate::error::{Result, fail};
use crate::value::{ListId, MapId, Text, Value};

/// A map with at most this many entries is searched from its start, because the lengths tell most keys apart.
const SCANNED_MAX: usize = 16;

/// A key and its value.
pub(crate) type Entry = (Value, Value);

#[derive(Debug, Default)]
pub(crate) struct Heap {
    bytes: Vec<u8>,
    /// How many of the bytes are the subject's.
    kept_bytes: usize,
    lists: Collections<Value>,
    /// Each is sorted by key.
    maps: Collections<Entry>,
    has_lacked_fields: Cell<bool>,
}

#[derive(Debug)]
struct Collections<T> {
    all: Vec<Vec<T>>,
    /// How many of them are the subject's.
    kept: usize,
    /// What those of the subject held before the policy changed them.
    originals: BTreeMap<usize, Vec<T>>,
}

impl Heap {
    /// A heap with room for a small job, which spares its conversion most reallocations.
    pub(crate) fn new() -> Heap {
        let mut heap = Heap { bytes: Vec::with_capacity(4096), ..Heap::default() };
        heap.lists.all.reserve(64);
        heap.maps.all.reserve(64);
        heap
    }

    /// Marks the present contents as those to which [`Heap::undo`] returns.
    pub(crate) fn keep(&mut self) {
        self.kept_bytes = self.bytes.len();
        self.lists.kept = self.lists.all.len();
        self.maps.kept = self.maps.all.len();
    }

    /// Takes back all that an evaluation has made or changed, so that no policy sees the work of another.
    pub(crate) fn undo(&mut self) {
        self.bytes.truncate(self.kept_bytes);
        self.lists.undo();
        self.maps.undo();
    }

    pub(crate) fn text(&self, text: Text) -> &[u8] {
        &self.bytes[text.range()]
    }

    pub(crate) fn list(&self, id: ListId) -> &[Value] {
        &self.lists.all[id.0]
    }

    /// Every use of a map comes through here or through [`Heap::field`], so these two notice each use of a partial map
    /// that might go differently on the whole one.
    pub(crate) fn map(&self, id: MapId) -> &[Entry] {
        if id.is_partial() {
            self.has_lacked_fields.set(true);
        }
        &self.maps.all[id.index()]
    }

    /// True if the result of an evaluation may depend on a field that was not converted.
    pub(crate) fn has_lacked_fields(&self) -> bool {
        self.has_lacked_fields.get()
    }

    /// The bytes of a string, or the items of a collection.
    pub(crate) fn length(&self, value: Value) -> Option<usize> {
        match value {
            Value::Text(text) => Some(text.len()),
            Value::List(id) => Some(self.list(id).len()),
            Value::Map(id) => Some(self.map(id).len()),
            _ => None,
        }
    }

    pub(crate) fn new_text(&mut self, bytes: &[u8]) -> Result<Value> {
        spend(bytes.len())?;
        Ok(Value::Text(self.write(|all| all.extend_from_slice(bytes))))
    }

    /// Makes a string of the bytes that `append` adds. The budget is the caller's concern.
    pub(crate) fn write(&mut self, append: impl FnOnce(&mut Vec<u8>)) -> Text {
        let start = self.bytes.len();
        append(&mut self.bytes);
        Text::new(start, self.bytes.len() - start)
    }

    pub(crate) fn concatenate(&mut self, left: Text, right: Text) -> Result<Value> {
        // A string that is built piece by piece is often the last, and then need not be copied.
        let copied = if left.range().end == self.bytes.len() { 0..0 } else { left.range() };
        spend(copied.len() + right.len())?;
        self.bytes.extend_from_within(copied);
        self.bytes.extend_from_within(right.range());
        let length = left.len() + right.len();
        Ok(Value::Text(Text::new(self.bytes.len() - length, length)))
    }

    pub(crate) fn new_list(&mut self, items: Vec<Value>) -> Result<Value> {
        self.lists.add(items).map(|index| Value::List(ListId(index)))
    }

    /// Of entries with equal keys, the last one counts.
    pub(crate) fn new_map(&mut self, mut entries: Vec<Entry>) -> Result<Value> {
        if !entries.is_sorted_by(|a, b| self.order(a.0, b.0).is_lt()) {
            entries.order_by(|a, b| self.order(a.0, b.0));
            entries.dedup_by(|later, earlier| {
                let is_same = self.order(later.0, earlier.0).is_eq();
                if is_same {
                    *earlier = *later;
                }
                is_same
            });
        }
        self.new_sorted_map(entries)
    }

    /// Like [`Heap::new_map`], for entries that come from one map in its order.
    pub(crate) fn new_sorted_map(&mut self, entries: Vec<Entry>) -> Result<Value> {
        self.maps.add(entries).map(|index| Value::Map(MapId::new(index, false)))
    }

    pub(crate) fn append(&mut self, list: ListId, item: Value) -> Result<()> {
        spend(2 * size_of::<Value>())?;
        self.lists.change(list.0)?.push(item);
        Ok(())
    }

    pub(crate) fn replace(&mut self, list: ListId, index: usize, item: Value) -> Result<()> {
        self.lists.change(list.0)?[index] = item;
        Ok(())
    }

    /// The value of a key. A value that cannot be a key has none.
    #[inline]
    pub(crate) fn get(&self, map: MapId, key: Value) -> Result<Option<Value>> {
        if let Value::Text(text) = key {
            return spend_on_key(text).map(|()| self.field(map, self.text(text)));
        }
        let Some(key) = normal_key(key) else { return Ok(None) };
        Ok(self.find(map, key)?.ok().map(|index| self.map(map)[index].1))
    }

    /// The value of a key that is a string. The budget is the caller's concern.
    pub(crate) fn field(&self, map: MapId, name: &[u8]) -> Option<Value> {
        let entries = &self.maps.all[map.index()];
        let found = if entries.len() <= SCANNED_MAX {
            entries.iter().position(
                |(key, _)| matches!(key, Value::Text(key) if key.len() == name.len() && self.text(*key) == name),
            )
        } else {
            let order = |(key, _): &Entry| match key {
                Value::Text(key) => order_texts(self.text(*key), name),
                _ => Ordering::Less,
            };
            entries.binary_search_by(order).ok()
        };
        if found.is_none() && map.is_partial() {
            self.has_lacked_fields.set(true);
        }
        found.map(|index| entries[index].1)
    }

    pub(crate) fn insert(&mut self, map: MapId, key: Value, value: Value) -> Result<()> {
        let key = as_key(key)?;
        match self.find(map, key)? {
            Ok(index) => self.maps.change(map.index())?[index].1 = value,
            Err(index) => {
                let moved = self.map(map).len() - index;
                budget::spend(Amount { bytes: 2 * size_of::<Entry>(), steps: moved / 32 })?;
                self.maps.change(map.index())?.insert(index, (key, value));
            }
        }
        Ok(())
    }

    pub(crate) fn remove(&mut self, map: MapId, key: Value) -> Result<()> {
        if let Ok(index) = self.find(map, as_key(key)?)? {
            budget::steps((self.map(map).len() - index) / 32)?;
            self.maps.change(map.index())?.remove(index);
        }
        Ok(())
    }

    fn find(&self, map: MapId, key: Value) -> Result<Result<usize, usize>> {
        if let Value::Text(text) = key {
            spend_on_key(text)?;
        }
        Ok(self.map(map).binary_search_by(|entry| self.order(entry.0, key)))
    }

    /// The order of keys: booleans, integers, other numbers, strings.
    fn order(&self, a: Value, b: Value) -> Ordering {
        let rank = |key| match key {
            Value::Bool(truth) => u8::from(truth),
            Value::Int(_) => 2,
            Value::Float(_) => 3,
            _ => 4,
        };
        match (a, b) {
            (Value::Text(a), Value::Text(b)) => order_texts(self.text(a), self.text(b)),
            (Value::Int(a), Value::Int(b)) => a.cmp(&b),
            (Value::Float(a), Value::Float(b)) => a.total_cmp(&b),
            _ => rank(a).cmp(&rank(b)),
        }
    }
}

/// A value in the form in which maps hold it as a key.
pub(crate) fn as_key(value: Value) -> Result<Value> {
    let Some(key) = normal_key(value) else { fail!("a value of type {} cannot be a key", value.kind()) };
    Ok(key)
}

/// `1.0` and `1` are equal, so they are one key.
fn normal_key(value: Value) -> Option<Value> {
    match value {
        Value::Float(number) if number as i64 as f64 == number => Some(Value::Int(number as i64)),
        Value::Bool(_) | Value::Int(_) | Value::Float(_) | Value::Text(_) => Some(value),
        _ => None,
    }
}

/// Most names of fields differ in their first letter, which spares the call of `memcmp`.
fn order_texts(a: &[u8], b: &[u8]) -> Ordering {
    a.first().cmp(&b.first()).then_with(|| a.cmp(b))
}

fn spend_on_key(key: Text) -> Result<()> {
    if key.len() < 64 { Ok(()) } else { Ok(budget::steps(key.len() / 64)?) }
}

/// Asks the budget for memory, and for the steps to fill it.
pub(crate) fn spend(bytes: usize) -> Result<()> {
    Ok(budget::spend(Amount { bytes, steps: bytes / 256 })?)
}

impl<T> Default for Collections<T> {
    fn default() -> Self {
        Collections { all: Vec::new(), kept: 0, originals: BTreeMap::new() }
    }
}

impl<T: Clone> Collections<T> {
    fn add(&mut self, items: Vec<T>) -> Result<usize> {
        spend(2 * size_of::<Vec<T>>() + items.capacity() * size_of::<T>())?;
        self.all.push(items);
        Ok(self.all.len() - 1)
    }

    fn change(&mut self, index: usize) -> Result<&mut Vec<T>> {
        if index < self.kept && !self.originals.contains_key(&index) {
            spend(size_of_val(self.all[index].as_slice()))?;
            self.originals.insert(index, self.all[index].clone());
        }
        Ok(&mut self.all[index])
    }

    fn undo(&mut self) {
        self.all.truncate(self.kept);
        while let Some((index, original)) = self.originals.pop_first() {
            self.all[index] = original;
        }
    }
}
