//! Which refusals of client agents are logged.

use server::rpc::agent::refusals::{QUIET, RefusalLog};

#[test]
fn only_a_repeat_within_a_minute_is_left_out() {
    let (log, start) = (RefusalLog::default(), runtime::Clock::fixed(0).ticks());
    assert!(log.is_due("a", "wrong cluster", start));
    assert!(!log.is_due("a", "wrong cluster", start.plus(QUIET / 2)));
    assert!(log.is_due("b", "wrong cluster", start) && log.is_due("a", "wrong secret", start));
    assert!(log.is_due("a", "wrong cluster", start.plus(QUIET)));
}
