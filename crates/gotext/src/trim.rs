//! Go's `strings.Trim`.

use sorting::SliceOrder;

/// Removes the characters of `set` from both ends, without searching the whole set for each character.
pub fn trim<'t>(text: &'t str, set: &str) -> &'t str {
    let mut letters: Vec<char> = set.chars().collect();
    letters.order();
    text.trim_matches(|letter| letters.binary_search(&letter).is_ok())
}
