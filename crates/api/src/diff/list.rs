//! Diffs of lists: the ways to match old elements with new ones.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde_json::Value;
use sorting::{Inserted, SliceOrder};

use super::block::Block;
use super::{ADDED, DELETED, EDITED, FieldDiff, NONE, ObjectDiff, object};

type Pair<'a> = (Option<&'a Value>, Option<&'a Value>);

fn items(value: Option<&Value>) -> &[Value] {
    value.and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

/// Pairs the elements that have the same value under `key`, in the order of those values. Several with one value are
/// paired in their own order.
fn by_key<'a>(sides: [Vec<&'a Value>; 2], key: &str) -> Vec<(String, Pair<'a>)> {
    let mut groups = BTreeMap::<String, [Vec<&Value>; 2]>::new();
    for (side, items) in sides.into_iter().enumerate() {
        items.into_iter().for_each(|item| groups.entry(text(&item[key])).or_default()[side].push(item));
    }
    let pairs = groups.iter().flat_map(|(value, [old, new])| {
        (0..old.len().max(new.len())).map(|at| (value.clone(), (old.get(at).copied(), new.get(at).copied())))
    });
    pairs.collect()
}

/// The elements of each side that the other side lacks.
fn unmatched<'a>(old: Option<&'a Value>, new: Option<&'a Value>) -> [Vec<&'a Value>; 2] {
    [(old, new), (new, old)].map(|(side, other)| {
        let others: BTreeSet<_> = items(other).iter().map(Value::to_string).inserted();
        items(side).iter().filter(|item| !others.contains(&item.to_string())).collect()
    })
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Matches groups or tasks by name.
pub(super) fn by_name<'a>(
    old: Option<&'a Value>,
    new: Option<&'a Value>,
    member: &str,
) -> Vec<(String, Option<&'a Value>, Option<&'a Value>)> {
    let list = |value: Option<&'a Value>| items(value.and_then(|value| value.get(member))).iter().collect();
    by_key([list(old), list(new)], "Name").into_iter().map(|(name, (old, new))| (name, old, new)).collect()
}

/// Diffs a set of strings, shown as an object with one field per string. `context` also shows an unchanged set.
pub(super) fn texts(
    name: &str,
    old: Option<&Value>,
    new: Option<&Value>,
    context: bool,
) -> Option<ObjectDiff> {
    let set = |value: Option<&Value>| items(value).iter().map(text).inserted::<BTreeSet<_>>();
    let (old, new) = (set(old), set(new));
    if old == new && (old.is_empty() || !context) {
        return None;
    }
    let line = |old: &str, new: &str, kind: &str| FieldDiff {
        name: name.to_owned(),
        old: old.to_owned(),
        new: new.to_owned(),
        kind: kind.to_owned(),
        annotations: None,
    };
    let (mut added, mut deleted) = (false, false);
    let mut fields: Vec<_> =
        new.difference(&old).inspect(|_| added = true).map(|text| line("", text, ADDED)).collect();
    for text in &old {
        if new.contains(text) {
            fields.push(line(text, text, NONE));
        } else {
            deleted = true;
            fields.push(line(text, "", DELETED));
        }
    }
    let kind = match (added, deleted) {
        (true, true) => EDITED,
        (true, false) => ADDED,
        (false, true) => DELETED,
        (false, false) => NONE,
    };
    let (name, kind) = (name.to_owned(), kind.to_owned());
    Some(ObjectDiff { name, kind, fields: Some(fields), objects: None })
}

fn all(name: &str, block: &Block, pairs: Vec<Pair<'_>>) -> Vec<ObjectDiff> {
    pairs.into_iter().filter_map(|(old, new)| object(name, block, old, new, true)).collect()
}

/// Matches elements by equality, so an edit appears as one deletion and one addition.
pub(super) fn set(name: &str, block: &Block, old: Option<&Value>, new: Option<&Value>) -> Vec<ObjectDiff> {
    let [deleted, added] = unmatched(old, new);
    let added = added.into_iter().map(|item| (None, Some(item)));
    let deleted = deleted.into_iter().map(|item| (Some(item), None));
    let sorted = |pairs: Vec<Pair<'_>>| {
        let mut found = all(name, block, pairs);
        found.order_by_cached_key(|object| format!("{:?}", object.fields));
        found
    };
    let mut found = sorted(added.collect());
    found.extend(sorted(deleted.collect()));
    found
}

/// Matches elements by a key field.
pub(super) fn keyed(
    name: &str,
    block: &Block,
    key: &str,
    old: Option<&Value>,
    new: Option<&Value>,
) -> Vec<ObjectDiff> {
    let mut found =
        all(name, block, by_key(unmatched(old, new), key).into_iter().map(|(_, pair)| pair).collect());
    if block.added_first {
        found.order_by(|a, b| a.kind.cmp(&b.kind));
    }
    found
}

/// Matches elements whose name may change: first by name, then the rest by position.
pub(super) fn paired(
    name: &str,
    block: &Block,
    key: &str,
    old: Option<&Value>,
    new: Option<&Value>,
) -> Vec<ObjectDiff> {
    let (old, new) = (items(old), items(new));
    let mut pairs: Vec<Pair<'_>> = Vec::new();
    let mut places = BTreeMap::<String, VecDeque<usize>>::new();
    old.iter().enumerate().for_each(|(at, item)| places.entry(text(&item[key])).or_default().push_back(at));
    let mut left: Vec<Option<&Value>> = old.iter().map(Some).collect();
    let mut unmatched = Vec::new();
    for item in new {
        match places.get_mut(&text(&item[key])).and_then(VecDeque::pop_front) {
            Some(at) => pairs.push((left[at].take(), Some(item))),
            None => unmatched.push(item),
        }
    }
    let mut left = left.into_iter().flatten();
    for item in unmatched {
        pairs.push((left.next(), Some(item)));
    }
    pairs.extend(left.map(|item| (Some(item), None)));
    all(name, block, pairs)
}

/// Diffs a map of objects.
pub(super) fn named(name: &str, block: &Block, old: Option<&Value>, new: Option<&Value>) -> Vec<ObjectDiff> {
    let map = |value: Option<&'_ Value>| value.and_then(Value::as_object).cloned().unwrap_or_default();
    let (old, new) = (map(old), map(new));
    let mut keys: Vec<&String> = old.keys().chain(new.keys()).collect();
    keys.order();
    keys.dedup();
    keys.into_iter().filter_map(|key| object(name, block, old.get(key), new.get(key), true)).collect()
}
