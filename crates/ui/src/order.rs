//! Picks the first few of many items.

/// The first `count` items in the order of `key`, without sorting the others. Equal items keep their order.
pub(crate) fn first_by<T>(
    items: impl IntoIterator<Item = T>,
    count: usize,
    key: impl Fn(&T) -> i64,
) -> Vec<T> {
    let mut items: Vec<_> = items.into_iter().map(Some).collect();
    let places = first_places(items.iter().flatten().map(key).zip(0..).collect(), count);
    places.into_iter().filter_map(|(_, at)| items[at].take()).collect()
}

/// Not generic, so that the program contains this sorting code once.
fn first_places(mut places: Vec<(i64, usize)>, count: usize) -> Vec<(i64, usize)> {
    if places.len() > count {
        places.select_nth_unstable(count);
        places.truncate(count);
    }
    places.sort_unstable();
    places
}

#[cfg(test)]
mod tests {
    #[test]
    fn equal_items_keep_their_order() {
        let first = |count| super::first_by(["ccc", "zz", "d", "aa"], count, |word| word.len() as i64);
        assert_eq!((first(2), first(4)), (vec!["d", "zz"], vec!["d", "zz", "aa", "ccc"]));
    }
}
