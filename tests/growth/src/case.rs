//! The ways to grow an input. In each of them, ten times the size is at most ten times the bytes.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::{Value, json};

use crate::site::{Kind, Site, Step, parsed};
use crate::subject::Subject;

/// A text grows by this many bytes where a list grows by one entry.
const BYTES_PER_ENTRY: usize = 100;

#[derive(Clone, Copy)]
pub(crate) struct Case<'a> {
    pub(crate) subject: &'a Subject,
    pub(crate) shape: Shape<'a>,
}

#[derive(Clone, Copy)]
pub(crate) enum Shape<'a> {
    One(&'a Site),
    /// The first grows, and each of its entries has the second.
    Each(&'a Site, &'a Site),
    /// Both grow. If the first holds the second, only one of its entries does.
    Pair(&'a Site, &'a Site),
}

/// Each site alone. Of two fields, the first sites are taken: any two collections or counts, and a text with those
/// that could each get a copy of it.
pub(crate) fn all(subject: &Subject) -> Vec<Case<'_>> {
    let mut shapes: Vec<_> = subject.sites.iter().map(Shape::One).collect();
    let mut seen = BTreeSet::new();
    let repeats = |site: &Site| site.is_collection() || site.kind == Kind::Count;
    for first in subject.sites.iter().filter(|site| repeats(site)) {
        for second in subject.sites.iter().filter(|site| site.name != first.name && !site.holds(first)) {
            let fields = ((&first.field).min(&second.field), (&first.field).max(&second.field));
            if first.holds(second) && !second.is_collection() && seen.insert((fields, "each")) {
                shapes.push(Shape::Each(first, second));
            }
            if (repeats(second) || second.is_above(first)) && seen.insert((fields, "pair")) {
                shapes.push(Shape::Pair(first, second));
            }
        }
    }
    shapes.into_iter().map(|shape| Case { subject, shape }).collect()
}

impl Case<'_> {
    /// The input as JSON.
    pub(crate) fn input(&self, size: usize) -> String {
        let mut input = self.subject.base.clone();
        match self.shape {
            Shape::One(site) => grow(&mut input, site, size),
            Shape::Pair(first, second) => {
                [second, first].into_iter().for_each(|site| grow(&mut input, site, size))
            }
            Shape::Each(outer, inner) => {
                grow(&mut input, inner, 1);
                let whole = first_entry(reach(&mut input, outer)).clone();
                grow(&mut input, &Site { kind: Kind::Collection(whole), ..outer.clone() }, size);
            }
        }
        numbered(&input.to_string(), 0)
    }
}

impl fmt::Display for Case<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let subject = self.subject.name;
        match self.shape {
            Shape::One(site) => write!(f, "{subject} {}", site.name),
            Shape::Each(outer, inner) => write!(f, "{subject} {} with {}", outer.name, inner.name),
            Shape::Pair(first, second) => write!(f, "{subject} {} and {}", first.name, second.name),
        }
    }
}

/// New entries come before the one that other blocks refer to, so that a search has to pass them.
fn grow(input: &mut Value, site: &Site, size: usize) {
    let (place, padding) = (reach(input, site), "a".repeat((size - 1) * BYTES_PER_ENTRY));
    match (&site.kind, place) {
        (Kind::Count, place) => *place = json!(size),
        (Kind::Text, Value::String(text)) => text.push_str(&padding),
        (Kind::Key(sample), Value::Object(map)) => {
            let (key, value) =
                map.iter().next().map_or(("v#", sample.clone()), |(key, value)| (key, value.clone()));
            map.insert(format!("{key}{padding}"), value);
        }
        (Kind::Collection(sample), place) => {
            fill(first_entry(place), sample);
            let sample = sample.to_string();
            let entries = (1..size).map(|number| parsed(&numbered(&sample, number)));
            if let Some(list) = place.as_array_mut() {
                list.splice(0..0, entries);
            } else if let Some(map) = place.as_object_mut() {
                let key = map.keys().find(|key| key.contains('#') && key.len() < BYTES_PER_ENTRY);
                let key = key.map_or("v#", String::as_str).to_owned();
                map.extend((1..).map(|number| numbered(&key, number)).zip(entries));
            }
        }
        (Kind::Text | Kind::Key(_), _) => unreachable!("`reach` has put a value of the site's type there"),
    }
}

fn reach<'a>(input: &'a mut Value, site: &Site) -> &'a mut Value {
    site.path.iter().fold(input, |value, (step, sample)| match step {
        Step::Field(key) => fill(&mut value[key], sample),
        Step::Entry => fill(first_entry(value), sample),
    })
}

fn fill<'a>(place: &'a mut Value, sample: &Value) -> &'a mut Value {
    if std::mem::discriminant(place) != std::mem::discriminant(sample) {
        place.clone_from(sample);
    }
    place
}

fn first_entry(collection: &mut Value) -> &mut Value {
    if let Some(list) = collection.as_array_mut() {
        list.resize(list.len().max(1), Value::Null);
        return &mut collection[0];
    }
    let key =
        collection.as_object().and_then(|map| map.keys().next()).map_or("v#", String::as_str).to_owned();
    &mut collection[key]
}

/// Replaces the marks of a sample.
pub(crate) fn numbered(text: &str, number: usize) -> String {
    let port = (1_024 + number).to_string();
    // All numbers have five digits, so that names do not get longer.
    let digits = |number: usize| (10_000 + number).to_string();
    text.replace('#', &digits(number + 1)).replace('~', &digits(number)).replace("\"@\"", &port)
}
