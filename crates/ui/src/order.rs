//! Ordered lists: picks the first few of many items, and replaces some rows of many.

use std::sync::Arc;

/// The first `count` items in the order of `key`, without sorting the others. Equal items keep their order.
pub fn first_by<T>(items: impl IntoIterator<Item = T>, count: usize, key: impl Fn(&T) -> i64) -> Vec<T> {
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

/// Replaces, adds or removes the rows with these keys. Rows and keys are in the same order.
pub fn replace<K: Ord, R>(
    rows: &mut Arc<Vec<Arc<R>>>,
    keys: Vec<&K>,
    key_of: fn(&R) -> &K,
    make: impl Fn(&K) -> Option<R>,
) {
    if keys.is_empty() {
        return;
    }
    let mut new = Vec::with_capacity(rows.len() + keys.len());
    let mut old = Arc::unwrap_or_clone(std::mem::take(rows)).into_iter();
    for key in keys {
        let found = old.as_slice().binary_search_by_key(&key, |row| key_of(row));
        let (Ok(before) | Err(before)) = found;
        new.extend(old.by_ref().take(before));
        if found.is_ok() {
            old.next();
        }
        new.extend(make(key).map(Arc::new));
    }
    new.extend(old);
    *rows = Arc::new(new);
}
