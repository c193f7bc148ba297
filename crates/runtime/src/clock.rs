//! The only reader of the wall clock.
//!
//! Code that needs the time takes a `Clock`, and tests pass a fixed one. Timestamps in commands come from `now_ns`.
//! Intervals come from `ticks`, which is monotonic.

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// Where monotonic time starts. The value means nothing outside of this process.
static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

/// A source of time. Cheap to clone; clones of a fixed clock move together.
#[derive(Debug, Clone, Default)]
pub struct Clock(Source);

#[derive(Debug, Clone, Default)]
enum Source {
    #[default]
    System,
    AmongPeers(Arc<Bounds>),
    Fixed(Arc<AtomicI64>),
}

/// The earliest and the latest time that no majority of the peers contradicts, at tick 0 and in ns since 1970.
#[derive(Debug)]
struct Bounds {
    earliest_ns: AtomicI64,
    latest_ns: AtomicI64,
    tolerance_ns: u64,
}

impl Clock {
    /// The machine's clock, unless that is off by `tolerance` from the clocks of a majority that it [knows](Self::compare).
    pub fn among_peers(tolerance: Duration) -> Clock {
        let tolerance_ns = u64::try_from(tolerance.as_nanos()).unwrap_or(u64::MAX);
        let (earliest_ns, latest_ns) = (i64::MIN.into(), i64::MAX.into());
        Clock(Source::AmongPeers(Arc::new(Bounds { earliest_ns, latest_ns, tolerance_ns })))
    }

    /// Takes what each peer's clock showed at tick 0. These run on with the ticks, so a jump of this machine's clock is
    /// outvoted at once. One peer alone is no majority.
    pub fn compare(&self, mut peers_ns: Vec<i64>) {
        let Source::AmongPeers(bounds) = &self.0 else { return };
        peers_ns.sort_unstable();
        let majority = peers_ns.len().div_ceil(2) + 1;
        let earliest_ns = peers_ns.len().checked_sub(majority).map_or(i64::MIN, |at| peers_ns[at]);
        bounds.earliest_ns.store(earliest_ns, Ordering::Relaxed);
        bounds.latest_ns.store(peers_ns.get(majority - 1).copied().unwrap_or(i64::MAX), Ordering::Relaxed);
    }

    /// The time without regard to any peer, which is the one to compare with them.
    pub fn machine_ns(&self) -> i64 {
        if matches!(self.0, Source::AmongPeers(_)) { Clock::system().now_ns() } else { self.now_ns() }
    }

    /// The machine's clock.
    pub fn system() -> Clock {
        Clock(Source::System)
    }

    /// A clock that stands at `now_ns` until `advance` moves it.
    pub fn fixed(now_ns: i64) -> Clock {
        Clock(Source::Fixed(Arc::new(AtomicI64::new(now_ns))))
    }

    /// Nanoseconds since 1970-01-01 UTC. Never negative; can step back when the machine's clock is set.
    pub fn now_ns(&self) -> i64 {
        match &self.0 {
            Source::System => match SystemTime::now().duration_since(UNIX_EPOCH) {
                Ok(since) => i64::try_from(since.as_nanos()).unwrap_or(i64::MAX),
                Err(_) => 0,
            },
            Source::AmongPeers(bounds) => {
                let (own_ns, ticks_ns) = (self.machine_ns(), self.ticks().as_ns());
                let now = |bound: &AtomicI64| bound.load(Ordering::Relaxed).saturating_add(ticks_ns);
                let agreed_ns = own_ns.max(now(&bounds.earliest_ns)).min(now(&bounds.latest_ns)).max(0);
                if agreed_ns.abs_diff(own_ns) < bounds.tolerance_ns { own_ns } else { agreed_ns }
            }
            Source::Fixed(now) => now.load(Ordering::SeqCst),
        }
    }

    /// A point in monotonic time, for intervals within this process.
    pub fn ticks(&self) -> Ticks {
        match &self.0 {
            Source::System | Source::AmongPeers(_) => {
                Ticks(u64::try_from(ORIGIN.elapsed().as_nanos()).unwrap_or(u64::MAX))
            }
            Source::Fixed(now) => Ticks(u64::try_from(now.load(Ordering::SeqCst)).unwrap_or(0)),
        }
    }

    /// Move a fixed clock forward. Does nothing to the machine's clock.
    pub fn advance(&self, by: Duration) {
        if let Source::Fixed(now) = &self.0 {
            now.fetch_add(i64::try_from(by.as_nanos()).unwrap_or(i64::MAX), Ordering::SeqCst);
        }
    }
}

/// A point in monotonic time, in nanoseconds since an arbitrary origin of this process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ticks(u64);

impl Ticks {
    /// Time from `earlier` to `self`; zero when `earlier` is later.
    pub fn since(self, earlier: Ticks) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }

    /// The point `by` later.
    pub fn plus(self, by: Duration) -> Ticks {
        Ticks(self.0.saturating_add(u64::try_from(by.as_nanos()).unwrap_or(u64::MAX)))
    }

    /// Nanoseconds since the origin, as a signed number for state machines that take time as an argument.
    pub fn as_ns(self) -> i64 {
        i64::try_from(self.0).unwrap_or(i64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fixed_clock_moves_only_by_hand_and_with_its_clones() {
        let clock = Clock::fixed(5_000);
        let twin = clock.clone();
        let start = clock.ticks();
        twin.advance(Duration::from_secs(2));
        assert_eq!(clock.now_ns(), 2_000_005_000);
        assert_eq!(clock.ticks().since(start), Duration::from_secs(2));
        assert_eq!(start.since(clock.ticks()), Duration::ZERO);
        assert_eq!(start.plus(Duration::from_secs(2)), clock.ticks());
    }

    #[test]
    fn only_a_majority_of_the_peers_outvotes_the_machine() {
        const HOUR_NS: i64 = 3_600_000_000_000;
        let clock = Clock::among_peers(Duration::from_secs(600));
        for (hours_ahead, expected) in [
            (&[][..], 0),
            (&[2], 0),
            (&[2, 0], 0),
            (&[2, 3], 2),
            (&[-2, -3], -2),
            (&[2, -2], 0),
            (&[2, 2, 0], 0),
            (&[2, 2, 2, 0], 2),
        ] {
            let at_tick_0 = clock.machine_ns() - clock.ticks().as_ns();
            clock.compare(hours_ahead.iter().map(|hours| at_tick_0 + hours * HOUR_NS).collect());
            let ahead_ns = clock.now_ns() - clock.machine_ns();
            assert_eq!((ahead_ns + HOUR_NS / 2).div_euclid(HOUR_NS), expected, "{hours_ahead:?}");
        }
    }

    #[test]
    fn the_system_clock_is_after_this_code_was_written() {
        let clock = Clock::system();
        assert!(clock.now_ns() > 1_760_000_000_000_000_000);
        let earlier = clock.ticks();
        assert!(clock.ticks() >= earlier);
    }
}
