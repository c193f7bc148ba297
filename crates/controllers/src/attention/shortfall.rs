//! Times a job that passes from one fault to the next, of which none lasts long enough by itself.

use std::collections::BTreeSet;

use scheduler::explain::{Gap, Sign, Timer};

use super::SECOND_NS;

/// Leaves time to store the condition within the guaranteed minute.
const PATIENCE_NS: i64 = 50 * SECOND_NS;
/// The reports of one fault's end and of the next one's beginning may be this far apart.
const BREAK_NS: i64 = 3 * SECOND_NS;
/// In a large job, some allocation is always starting. So the time begins again when more timers have taken part.
const TIMERS_MAX: usize = 6;

/// The time for which a job has lacked something without a break. All times are monotonic ns.
#[derive(Default)]
pub(super) struct Shortfall {
    lasted_ns: i64,
    /// The worst that the last look has found.
    gap: Gap,
    whole_since_ns: i64,
    timers: BTreeSet<Timer>,
}

impl Shortfall {
    /// Takes the signs of a look that comes `passed_ns` after the last.
    pub(super) fn count(&mut self, signs: &[Sign<'_>], passed_ns: i64, now_ns: i64) {
        match self.gap {
            Gap::Unplanned => self.lasted_ns += passed_ns,
            Gap::None if now_ns - self.whole_since_ns > BREAK_NS => self.begin_again(),
            Gap::None | Gap::Planned => {}
        }
        if self.gap != Gap::None {
            self.whole_since_ns = now_ns;
        }
        self.gap = signs.iter().map(|sign| sign.gap).max().unwrap_or_default();
        let unplanned = signs.iter().filter(|sign| sign.gap == Gap::Unplanned);
        self.timers.extend(unplanned.map(|sign| sign.timer).take(TIMERS_MAX + 1));
        if self.timers.len() > TIMERS_MAX {
            self.begin_again();
        }
    }

    /// How much longer this sign may last, as far as the faults before it decide.
    pub(super) fn left_for(&self, sign: &Sign<'_>) -> i64 {
        if sign.gap == Gap::Unplanned { PATIENCE_NS - self.lasted_ns } else { i64::MAX }
    }

    fn begin_again(&mut self) {
        self.lasted_ns = 0;
        self.timers.clear();
    }
}
