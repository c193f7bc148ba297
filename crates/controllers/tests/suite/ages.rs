//! How old a row counts as.

use controllers::gc::Ages;

#[test]
fn a_row_with_a_time_in_the_future_grows_old_too() {
    assert!(Ages::at(100).reached(7_300, 5, 0), "a forced collection takes it");
    let mut ages = Ages::default();
    ages.advance(5, 100, 0);
    ages.advance(9, 160, 60);
    assert!(ages.reached(7_300, 5, 60) && !ages.reached(7_300, 5, 61));
    assert!(!ages.reached(7_300, 6, 60));
    assert!(ages.reached(100, 10, 60));
}

#[test]
fn a_jump_of_the_clock_ages_no_row() {
    let mut ages = Ages::default();
    ages.advance(5, 100, 0);
    ages.advance(5, 7_310, 10);
    assert!(ages.reached(90, 5, 20) && !ages.reached(90, 5, 21));
}
