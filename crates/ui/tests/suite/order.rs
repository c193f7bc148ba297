//! The operations on ordered lists.

use std::sync::Arc;

use ui::order::{first_by, replace};

#[test]
fn equal_items_keep_their_order() {
    let first = |count| first_by(["ccc", "zz", "d", "aa"], count, |word| word.len() as i64);
    assert_eq!((first(2), first(4)), (vec!["d", "zz"], vec!["d", "zz", "aa", "ccc"]));
}

#[test]
fn any_set_of_rows_becomes_any_other_and_readers_keep_theirs() {
    let members = |set: u8| (0..5).filter(|bit| set >> bit & 1 == 1).collect::<Vec<u8>>();
    let rows = |set| Arc::new(members(set).into_iter().map(Arc::new).collect::<Vec<_>>());
    for (from, to) in (0..32).flat_map(|from| (0..32).map(move |to| (from, to))) {
        let (read, changed) = (rows(from), members((from ^ to) | 0b100));
        let mut moved = read.clone();
        replace(
            &mut moved,
            changed.iter().collect(),
            |row| row,
            |key| members(to).contains(key).then_some(*key),
        );
        assert_eq!((read, moved), (rows(from), rows(to)));
    }
}
