//! The estimate of another machine's clock.

use controllers::clock_skew::ClockSkew;
use controllers::leader::Now;

/// One message each two seconds, whose time is this many seconds ahead when it arrives.
fn estimate(aheads: &[i64]) -> Option<i64> {
    let mut skew = ClockSkew::default();
    for (second, ahead) in (1_000_000_i64..).step_by(2).zip(aheads) {
        let now_ns = second * 1_000_000_000;
        skew.note(now_ns + ahead * 1_000_000_000, Now { ticks_ns: now_ns, wall_ns: now_ns });
    }
    skew.seconds
}

#[test]
fn only_a_lasting_difference_counts() {
    assert_eq!(estimate(&[7_200; 2]), None);
    assert_eq!(estimate(&[7_200; 4]), Some(7_200));
    assert_eq!(estimate(&[-30, -20, -10, 0]), Some(0), "messages that were held up");
    assert_eq!(estimate(&[-9, -9, -9, -9, -8, -8, -8, -8]), Some(-9), "a value that wavers");
    assert_eq!(estimate(&[60, 60, 60, 60, 2, 2, 2, 2]), Some(0), "a clock that was set");
}
