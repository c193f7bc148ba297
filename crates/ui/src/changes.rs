//! The difference between two renderings, as `assets/patch.js` applies it.
//!
//! Markup is cut into parts before each row and section. Text cannot contain a cut, because its `<` is escaped.

use std::collections::BTreeMap;

use serde::Serialize;
use sorting::Inserted;

const PART_TAGS: [&str; 5] = ["<tr", "<section", "<li", "<data", "<samp"];

/// Markup, cut into parts.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Parts(Vec<String>);

#[derive(Serialize)]
#[serde(untagged)]
enum Step<'a> {
    /// Keep the old parts from the first number up to the second.
    Keep(usize, usize),
    New(&'a str),
}

impl Parts {
    pub fn of(markup: &str) -> Parts {
        let tags = markup.match_indices('<').map(|(at, _)| at);
        let cuts = tags.filter(|at| PART_TAGS.iter().any(|tag| markup[*at..].starts_with(tag)));
        let mut from = 0;
        Parts(
            cuts.chain([markup.len()])
                .map(|to| markup[std::mem::replace(&mut from, to)..to].to_owned())
                .collect(),
        )
    }

    /// A JSON list that builds these parts from `old`: a string is a new part, `[from, to]` a range of old ones.
    pub fn patch_from(&self, old: &Parts) -> String {
        let places: BTreeMap<&String, usize> =
            old.0.iter().enumerate().rev().map(|(at, part)| (part, at)).inserted();
        let mut steps = Vec::new();
        for part in &self.0 {
            match steps.last_mut() {
                Some(Step::Keep(_, to)) if old.0.get(*to) == Some(part) => *to += 1,
                _ => steps.push(places.get(part).map_or(Step::New(part), |at| Step::Keep(*at, at + 1))),
            }
        }
        serde_json::to_string(&steps).expect("numbers and strings are JSON")
    }
}
