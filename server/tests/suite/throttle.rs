//! The limit on how often a caller may ask.

use std::time::{Duration, Instant};

use server::http::pipeline::throttle::{Key, SWEEP_MIN, Throttle};

#[test]
fn the_allowance_returns_evenly_and_idle_callers_are_forgotten() {
    let (throttle, start, ms) = (Throttle::default(), Instant::now(), Duration::from_millis);
    let take =
        |caller: u64, at| throttle.take(Key::Token(caller.to_string()), 2, ms(1000), start + ms(at)).err();
    assert_eq!([0, 0, 100, 500, 500].map(|at| take(0, at)), [None, None, Some(ms(400)), None, Some(ms(500))]);
    assert!((1..10_000).all(|caller| take(caller, caller * 10).is_none()));
    assert!(throttle.caller_count() <= SWEEP_MIN);
}
