//! The longest pause between acknowledged writes.

use std::time::{Duration, Instant};

use tests::chaos::pulse::longest_pause;

#[test]
fn a_pause_counts_from_the_last_acknowledgement_and_up_to_the_end() {
    let start = Instant::now();
    let at = |seconds| start + Duration::from_secs(seconds);
    let pause = |times: &[Instant], from, until| longest_pause(times, at(from), at(until)).as_secs();
    let times = [at(0), at(9), at(13), at(14)];
    assert_eq!(pause(&times, 10, 15), 4);
    assert_eq!(pause(&times, 10, 20), 6);
    assert_eq!(pause(&[], 10, 12), 2);
}
