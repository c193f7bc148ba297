//! Decides from the signs of one subject, and from how long they have lasted, whether it needs attention.

use std::collections::BTreeMap;

use model::condition::{Condition, ConditionKind};
use model::injected_faults::{self, Bug};
use scheduler::explain::{PATIENCE_NS, PlaceKey, Sign};

use super::SECOND_NS;
use crate::leader::Now;

/// How long all has to be well before a condition clears, and before the time of a sign begins anew.
const WELL_NS: i64 = 60 * SECOND_NS;
/// A condition whose reason keeps changing is written at most this often.
const REWORD_NS: i64 = 10 * SECOND_NS;

/// All times are monotonic ns.
#[derive(Default)]
pub(super) struct Watch {
    pub(super) due_ns: Option<i64>,
    spells: BTreeMap<Option<PlaceKey>, Spell>,
    looked_ns: i64,
    reword_from_ns: i64,
    /// Since when only a start is missing of what the stored condition has named a cause for.
    starting_since_ns: Option<i64>,
}

/// The trouble of one place. A short time in which all is well does not end it, or a flapping check would hide.
struct Spell {
    /// The sum of the times with a sign.
    lasted_ns: i64,
    well_since_ns: Option<i64>,
}

pub(super) struct Look {
    /// What to store instead of the stored condition.
    pub(super) change: Option<Option<Condition>>,
    /// `None` if only a change of the subject can change the result.
    pub(super) again_after_ns: Option<i64>,
}

impl Watch {
    /// `signs` is `None` for a subject that is gone or has no work to do.
    pub(super) fn look(&mut self, signs: Option<&[Sign<'_>]>, stored: Option<&Condition>, now: Now) -> Look {
        let Some(signs) = signs else {
            return Look { change: stored.map(|_| None), again_after_ns: stored.map(|_| 0) };
        };
        self.count_time(signs, now.ticks_ns);
        // A stored condition has used up the patience, perhaps under another leader.
        let left_ns = |sign: &Sign<'_>| match stored {
            Some(stored) if stored.kind == sign.kind && stored.well_since_ns == 0 => 0,
            Some(stored) if stored.may_recur && sign.patience_ns <= PATIENCE_NS => 0,
            _ => sign.patience_ns - self.spells[&sign.place].lasted_ns,
        };
        let mut timers: Vec<_> = signs.iter().map(left_ns).filter(|left_ns| *left_ns > 0).collect();
        let lasting = || signs.iter().filter(|sign| left_ns(sign) <= 0);
        let wanted = match (lasting().min_by_key(|sign| sign.kind), stored) {
            (Some(worst), _) => {
                let began_ns = now.wall_ns - self.spells[&worst.place].lasted_ns;
                let since_ns = stored.map_or(began_ns, |stored| stored.since_ns);
                let may_recur = stored.is_some_and(|stored| stored.may_recur)
                    || lasting().any(|sign| sign.kind.may_recur());
                Some(Condition {
                    may_recur,
                    kind: worst.kind,
                    since_ns,
                    reason: (worst.reason)(),
                    well_since_ns: 0,
                })
            }
            (None, Some(stored)) if stored.may_recur => {
                let well_since_ns =
                    if stored.well_since_ns == 0 { now.wall_ns } else { stored.well_since_ns };
                // The leader that wrote this time may have had another clock.
                let rest_ns = WELL_NS.saturating_sub_unsigned(now.wall_ns.abs_diff(well_since_ns));
                timers.push(rest_ns);
                let stays = rest_ns > 0 || injected_faults::is_active(Bug::ConditionNeverClears);
                stays.then(|| Condition { well_since_ns, ..stored.clone() })
            }
            (None, _) => None,
        };
        // Each recovery passes through a start, which must not replace the cause in the reason.
        let is_start = |condition: &Condition| condition.kind == ConditionKind::NotRunning;
        let recovers = wanted.as_ref().is_some_and(is_start)
            && stored
                .is_some_and(|stored| !is_start(stored) && stored.may_recur && stored.well_since_ns == 0);
        self.starting_since_ns = recovers.then(|| self.starting_since_ns.unwrap_or(now.ticks_ns));
        if self.starting_since_ns.is_some_and(|since_ns| now.ticks_ns - since_ns < PATIENCE_NS) {
            return Look { change: None, again_after_ns: Some(REWORD_NS) };
        }
        if wanted.as_ref() == stored {
            let forgets = self.spells.values().any(|spell| spell.well_since_ns.is_some());
            timers.extend((forgets || now.ticks_ns < self.reword_from_ns).then_some(WELL_NS));
            return Look { change: None, again_after_ns: timers.into_iter().min() };
        }
        let essence = |condition: &Condition| (condition.kind, condition.well_since_ns, condition.may_recur);
        if wanted.as_ref().map(essence) == stored.map(essence) && now.ticks_ns < self.reword_from_ns {
            return Look { change: None, again_after_ns: Some(self.reword_from_ns - now.ticks_ns) };
        }
        self.reword_from_ns = now.ticks_ns.saturating_add(REWORD_NS);
        Look { change: Some(wanted), again_after_ns: Some(0) }
    }

    fn count_time(&mut self, signs: &[Sign<'_>], now_ns: i64) {
        let passed_ns = now_ns - std::mem::replace(&mut self.looked_ns, now_ns);
        self.spells.retain(|_, spell| {
            if spell.well_since_ns.is_none() {
                spell.lasted_ns += passed_ns;
            }
            now_ns - *spell.well_since_ns.get_or_insert(now_ns) < WELL_NS
        });
        for sign in signs {
            let new = Spell { lasted_ns: 0, well_since_ns: None };
            self.spells.entry(sign.place).or_insert(new).well_since_ns = None;
        }
    }
}
