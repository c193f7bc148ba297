//! Wall time of the agent, read in one place.

/// Now, ns since 1970.
pub(crate) fn now_ns() -> i64 {
    #[cfg(test)]
    if let Some(now_ns) = simulated::now_ns() {
        return now_ns;
    }
    runtime::Clock::system().now_ns()
}

/// RFC 3339 with nanoseconds, UTC.
pub(crate) fn rfc3339(ns: i64) -> String {
    let time = jiff::Timestamp::from_nanosecond(i128::from(ns));
    time.map_or_else(|_| String::new(), |time| time.to_string())
}

/// The time of a story. It follows the paused clock of the runtime on this thread, and no two readings are equal.
#[cfg(test)]
pub(crate) mod simulated {
    use std::cell::Cell;

    use tokio::time::Instant;

    thread_local! {
        /// An instant of the runtime, the time at that instant, and the last reading.
        static CLOCK: Cell<Option<(Instant, i64, i64)>> = const { Cell::new(None) };
    }

    /// Call this inside each new runtime.
    pub(crate) fn set(now_ns: i64) {
        CLOCK.set(Some((Instant::now(), now_ns, now_ns)));
    }

    pub(super) fn now_ns() -> Option<i64> {
        let (origin, origin_ns, last_ns) = CLOCK.get()?;
        let now_ns = (origin_ns + origin.elapsed().as_nanos() as i64).max(last_ns + 1);
        CLOCK.set(Some((origin, origin_ns, now_ns)));
        Some(now_ns)
    }
}
