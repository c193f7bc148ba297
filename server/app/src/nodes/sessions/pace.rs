//! Bounds the work that this server spends on sending nodes their desired sets.
//!
//! Each set makes its own request, report and commit, and is compared with the whole set before it. While sessions wait
//! their turn here, changes add up and share all that.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The time that one allocation in a set is charged on one processor. It is many times the real cost.
const PER_ALLOC: Duration = Duration::from_micros(40);
/// The messages that follow from a set cost as much as this many allocations.
const PER_SET: u32 = 300;
/// No session waits until the charges are this far ahead of the clock.
const BURST: Duration = Duration::from_secs(2);
/// A node whose last set is this old gets the next at once, because no changes add up for it.
pub const QUIET: Duration = Duration::from_secs(1);

pub struct Pace {
    per_alloc: Duration,
    /// Until when the sets so far are charged.
    charged_until: Mutex<Instant>,
}

impl Default for Pace {
    fn default() -> Self {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        Pace::new(PER_ALLOC / u32::try_from(processors).unwrap_or(u32::MAX))
    }
}

impl Pace {
    /// A pace that charges this time for each allocation in a set.
    pub fn new(per_alloc: Duration) -> Self {
        Pace { per_alloc, charged_until: Mutex::new(Instant::now()) }
    }

    /// Waits until a set of about this many allocations may be sent. Sessions get their turns in the order of asking.
    pub async fn turn(&self, allocs: usize, last_set: Instant) {
        if last_set.elapsed() >= QUIET {
            return;
        }
        let units = u32::try_from(allocs).unwrap_or(u32::MAX).saturating_add(PER_SET);
        let wait = {
            let mut until = self.charged_until.lock();
            let now = Instant::now();
            let ahead = until.saturating_duration_since(now);
            *until = now + ahead + self.per_alloc * units;
            ahead.saturating_sub(BURST)
        };
        if !wait.is_zero() {
            tokio::time::sleep(wait).await;
        }
    }
}
