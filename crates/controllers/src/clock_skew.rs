//! Estimates how far another machine's clock is ahead, from the times in its messages.

use model::condition::CLOCK_OFF_SECONDS;

use crate::leader::Now;

const SECOND_NS: i64 = 1_000_000_000;
/// An estimate needs this long, and this many messages.
const WINDOW_NS: i64 = 5 * SECOND_NS;
const SAMPLES_MIN: u32 = 3;

#[derive(Debug, Clone, Copy, Default)]
pub struct ClockSkew {
    /// `None` until the first estimate; 0 unless the clock is off.
    pub seconds: Option<i64>,
    began_ns: i64,
    samples: u32,
    largest_ns: i64,
}

impl ClockSkew {
    /// Takes the time in a message, ns since 1970, or 0 if it has none. A message that was held up looks like a slow
    /// clock, so only the quickest of several counts.
    pub fn note(&mut self, sent_ns: i64, now: Now) {
        if sent_ns == 0 {
            return;
        }
        if self.samples == 0 {
            (self.began_ns, self.largest_ns) = (now.ticks_ns, i64::MIN);
        }
        self.samples += 1;
        self.largest_ns = self.largest_ns.max(sent_ns.saturating_sub(now.wall_ns));
        if self.samples < SAMPLES_MIN || now.ticks_ns - self.began_ns < WINDOW_NS {
            return;
        }
        self.samples = 0;
        let measured = self.largest_ns.saturating_add(SECOND_NS / 2).div_euclid(SECOND_NS);
        // Each new value is a write, so one that only wavers does not count.
        if self.seconds.is_none_or(|known| (measured - known).abs() > 1) {
            self.seconds = Some(if measured.abs() < CLOCK_OFF_SECONDS { 0 } else { measured });
        }
    }
}
