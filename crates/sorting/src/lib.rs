//! Sorting that is compiled once.
//!
//! The standard library compiles its whole sort again for each type and each closure, about 8 kB every time, and also
//! for each `collect` into a `BTreeMap` or a `BTreeSet`. Code for which the time of a sort counts uses
//! `sort_unstable` instead of this crate.

use std::cmp::Ordering;

/// Stable sorts of a slice, with the results of `sort` and its relatives.
pub trait SliceOrder<T> {
    fn order_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// Computes each key once.
    fn order_by_cached_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K);

    fn order_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.order_by(|one, other| key(one).cmp(&key(other)));
    }

    fn order(&mut self)
    where
        T: Ord,
    {
        self.order_by(T::cmp);
    }
}

impl<T> SliceOrder<T> for [T] {
    fn order_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        let sources = sorted_places(self.len(), &mut |one, other| compare(&self[one], &self[other]));
        arrange(sources, &mut |one, other| self.swap(one, other));
    }

    fn order_by_cached_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K) {
        let keys: Vec<K> = self.iter().map(key).collect();
        let sources = sorted_places(self.len(), &mut |one, other| keys[one].cmp(&keys[other]));
        arrange(sources, &mut |one, other| self.swap(one, other));
    }
}

/// Builds maps and sets from iterators.
pub trait Inserted: Iterator + Sized {
    /// Like `collect`, but inserts one item after the other, where `collect` would sort them first.
    fn inserted<C: Default + Extend<Self::Item> + FromIterator<Self::Item>>(self) -> C {
        let mut all = C::default();
        all.extend(self);
        all
    }
}

impl<I: Iterator> Inserted for I {}

/// For each place, the place of the item that belongs there. Empty, and without an allocation, if none has to move.
#[inline(never)]
fn sorted_places(count: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    if (1..count).all(|place| compare(place - 1, place).is_le()) {
        return Vec::new();
    }
    let mut places: Vec<usize> = (0..count).collect();
    places.sort_by(|one, other| compare(*one, *other));
    places
}

/// Follows each cycle of the permutation once, and marks a place as done by making it its own source.
#[inline(never)]
fn arrange(mut sources: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..sources.len() {
        let mut place = start;
        while sources[place] != start {
            let source = std::mem::replace(&mut sources[place], place);
            swap(place, source);
            place = source;
        }
        sources[place] = place;
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// Few different keys, so that the order of equal items is tested.
        #[test]
        fn the_results_are_those_of_the_standard_library(items in prop::collection::vec((0..6_u8, any::<u8>()), 0..60)) {
            let [mut expected, mut by_key, mut by_cached_key] = [(); 3].map(|()| items.clone());
            expected.sort_by_key(|item| item.0);
            by_key.order_by_key(|item| item.0);
            by_cached_key.order_by_cached_key(|item| item.0);
            prop_assert_eq!((&by_key, &by_cached_key), (&expected, &expected));
            expected.sort();
            by_key.order();
            prop_assert_eq!(by_key, expected);
            prop_assert_eq!(items.iter().copied().inserted::<BTreeMap<_, _>>(), BTreeMap::from_iter(items));
        }
    }
}
