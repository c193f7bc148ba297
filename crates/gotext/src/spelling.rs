//! Finds the name that a user has probably meant.

use strsim::osa_distance;

/// The name that the fewest edits make of `typed`, if they change at most a third of it. Swapping two neighbouring
/// letters is one edit, and case does not count. The first of equally close names wins.
pub fn closest<'a>(typed: &str, names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let (typed, edits_max) = (typed.to_lowercase(), typed.chars().count() / 3);
    let length = typed.chars().count();
    let candidates = names.into_iter().filter(|name| name.chars().count().abs_diff(length) <= edits_max);
    let distances = candidates.map(|name| (osa_distance(&typed, &name.to_lowercase()), name));
    distances.filter(|(edits, _)| *edits <= edits_max).min_by_key(|(edits, _)| *edits).map(|(_, name)| name)
}
