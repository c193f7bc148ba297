//! Decides from the signs of one subject, and from how long they have lasted, which conditions it has.

use std::collections::{BTreeMap, BTreeSet};

use model::condition::{Condition, ConditionKind, Conditions};
use model::injected_faults::{self, Bug};
use scheduler::explain::{Gap, PATIENCE_NS, Sign, Timer};
use sorting::Inserted;

use super::SECOND_NS;
use super::shortfall::Shortfall;
use crate::leader::Now;

/// How long all has to be well before a condition clears, and before the time of a sign begins anew.
const WELL_NS: i64 = 60 * SECOND_NS;
/// Any other change than one of the [`essence`] is written at most this often.
const REWORD_NS: i64 = 10 * SECOND_NS;

/// All times are monotonic ns.
#[derive(Default)]
pub(super) struct Watch {
    pub(super) due_ns: Option<i64>,
    /// For how long a former leader may have watched this job, in any version. The first look uses it up.
    pub(super) inherited_ns: i64,
    spells: BTreeMap<Timer, Spell>,
    shortfall: Shortfall,
    looked_ns: i64,
    reword_from_ns: i64,
}

/// The trouble of one timer. A short time in which all is well does not end it, or a flapping check would hide.
struct Spell {
    /// The sum of the times with a sign.
    lasted_ns: i64,
    well_since_ns: Option<i64>,
}

pub(super) struct Look {
    /// What to store instead of the stored condition.
    pub(super) change: Option<Option<Conditions>>,
    /// `None` if only a change of the subject can change the result.
    pub(super) again_after_ns: Option<i64>,
}

impl Watch {
    /// `signs` is `None` for a subject that is gone or has no work to do.
    pub(super) fn look(&mut self, signs: Option<&[Sign<'_>]>, stored: Option<&Conditions>, now: Now) -> Look {
        let Some(signs) = signs else {
            self.spells.clear();
            self.shortfall = Shortfall::default();
            return Look { change: stored.map(|_| None), again_after_ns: stored.map(|_| 0) };
        };
        self.count_time(signs, now.ticks_ns);
        let before = stored.map(Conditions::each).unwrap_or_default();
        let mut timers = Vec::new();
        let mut each = self.lasting(signs, &before, now, &mut timers, None);
        // A new version ends a failure at once, and an operator a maintenance. A gap that outlasts them must stay listed.
        let listed = |kind| {
            before.iter().find(|old| old.kind == kind && old.well_since_ns == 0 && !old.is_acknowledged)
        };
        if each.is_empty() && listed(ConditionKind::DeploymentFailed).is_some() {
            each = self.lasting(signs, &before, now, &mut timers, Some(1));
        }
        if let Some(planned) = listed(ConditionKind::Maintenance).filter(|_| each.is_empty()) {
            let open = signs.iter().find(|sign| sign.timer != Timer::Maintenance);
            each.extend(open.map(|sign| Condition { reason: (sign.reason)(), ..planned.clone() }));
        }
        // Another fault may have begun in the good minute, and a new leader has not watched it for long.
        let has_gap = signs.iter().any(|sign| sign.gap == Gap::Unplanned);
        let well_ns = WELL_NS + if has_gap { PATIENCE_NS } else { 0 };
        for old in before {
            if each.iter().all(|new| new.kind != old.kind) {
                each.extend(in_its_good_minute(old, well_ns, now, &mut timers));
            }
        }
        let wanted = Conditions::of(each, stored);
        if wanted.as_ref() == stored {
            let forgets = self.spells.values().any(|spell| spell.well_since_ns.is_some());
            timers.extend(forgets.then_some(WELL_NS));
            return Look { change: None, again_after_ns: timers.into_iter().min() };
        }
        if wanted.as_ref().map(essence) == stored.map(essence) && now.ticks_ns < self.reword_from_ns {
            timers.push(self.reword_from_ns - now.ticks_ns);
            return Look { change: None, again_after_ns: timers.into_iter().min() };
        }
        self.reword_from_ns = now.ticks_ns.saturating_add(REWORD_NS);
        Look { change: Some(wanted), again_after_ns: Some(0) }
    }

    /// False if a new watch would decide the same.
    pub(super) fn has_times(&self) -> bool {
        !self.spells.is_empty()
    }

    /// A condition for each kind with a sign that has lasted. Adds to `timers` how long the other signs have left.
    ///
    /// `gap_patience_ns` replaces the patience of the signs of places.
    fn lasting(
        &self,
        signs: &[Sign<'_>],
        before: &[Condition],
        now: Now,
        timers: &mut Vec<i64>,
        gap_patience_ns: Option<i64>,
    ) -> Vec<Condition> {
        let mut each: Vec<Condition> = Vec::new();
        for sign in signs {
            if each.iter().any(|found| found.kind == sign.kind) {
                continue;
            }
            let old = before.iter().find(|old| old.kind == sign.kind);
            // A stored condition has used up the usual patience, perhaps under another leader.
            let continues = old.is_some_and(|old| old.well_since_ns == 0 || sign.patience_ns <= PATIENCE_NS);
            let lasted_ns = self.spells[&sign.timer].lasted_ns;
            let is_gap = matches!(sign.timer, Timer::Place(..));
            let patience_ns = gap_patience_ns.filter(|_| is_gap).unwrap_or(sign.patience_ns);
            let left_ns = (patience_ns - lasted_ns).min(self.shortfall.left_for(sign));
            if !continues && left_ns > 0 {
                timers.push(left_ns);
                continue;
            }
            let pause_ns =
                old.filter(|old| old.well_since_ns != 0).map_or(0, |old| now.wall_ns - old.well_since_ns);
            each.push(Condition {
                kind: sign.kind,
                since_ns: match old {
                    Some(old) if old.is_acknowledged && old.occurrence != sign.occurrence => now.wall_ns,
                    Some(old) => old.since_ns,
                    None => now.wall_ns - lasted_ns,
                },
                reason: (sign.reason)(),
                longest_pause_ns: old.map_or(0, |old| old.longest_pause_ns.max(pause_ns)),
                occurrence: sign.occurrence,
                ..Condition::default()
            });
        }
        each
    }

    fn count_time(&mut self, signs: &[Sign<'_>], now_ns: i64) {
        let passed_ns = now_ns - std::mem::replace(&mut self.looked_ns, now_ns);
        self.shortfall.count(signs, passed_ns, now_ns);
        self.spells.retain(|_, spell| {
            if spell.well_since_ns.is_none() {
                spell.lasted_ns += passed_ns;
            }
            now_ns - *spell.well_since_ns.get_or_insert(now_ns) < WELL_NS
        });
        // Readers show an evident fault already. If its time began anew, a new version could end it before it is stored.
        let inherited_ns = std::mem::take(&mut self.inherited_ns).clamp(0, PATIENCE_NS);
        let lasted_ns = if signs.iter().any(|sign| sign.timer == Timer::Job) { inherited_ns } else { 0 };
        for sign in signs {
            let new = Spell { lasted_ns, well_since_ns: None };
            self.spells.entry(sign.timer).or_insert(new).well_since_ns = None;
        }
    }
}

/// What stays of a condition whose signs are gone. Adds to `timers` for how long.
fn in_its_good_minute(old: Condition, well_ns: i64, now: Now, timers: &mut Vec<i64>) -> Option<Condition> {
    if !old.kind.may_recur() || old.is_acknowledged {
        return None;
    }
    let well_since_ns = if old.well_since_ns == 0 { now.wall_ns } else { old.well_since_ns };
    // The leader that wrote this time may have had another clock.
    let rest_ns = well_ns.saturating_sub_unsigned(now.wall_ns.abs_diff(well_since_ns));
    timers.push(rest_ns);
    let stays = rest_ns > 0 || injected_faults::is_active(Bug::ConditionNeverClears);
    stays.then_some(Condition { well_since_ns, ..old })
}

/// What is written at once. In a crash loop, the conditions beside the worst come and go every second.
fn essence(conditions: &Conditions) -> (ConditionKind, i64, BTreeSet<(ConditionKind, u64)>) {
    let kinds = conditions.each().into_iter().map(|own| (own.kind, own.occurrence)).inserted();
    (conditions.kind, conditions.well_since_ns, kinds)
}
