//! What needs attention: a job, a node or a server that does not do its work. See `docs/internals/attention.md`.

mod kind;

use serde::{Deserialize, Serialize};
use sorting::SliceOrder;

pub use self::kind::{Clears, ConditionKind, Delay, Policy, SubjectType, Urgency};
use crate::{JobKey, NodeId};

/// A clock that differs by this many seconds or more is off.
pub const CLOCK_OFF_SECONDS: i64 = 5;

/// What the leader stores conditions for.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Subject {
    Job(JobKey),
    Node(NodeId),
    /// By its name.
    Server(String),
}

/// Something that is wrong at this moment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    pub kind: ConditionKind,
    pub reason: String,
}

/// A fault with its history.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Condition {
    pub kind: ConditionKind,
    /// When it began, ns since 1970. 0 until the leader has stored it.
    pub since_ns: i64,
    /// Whole sentences.
    pub reason: String,
    /// Since when the fault has been gone, ns since 1970; 0 while it lasts.
    pub well_since_ns: i64,
    /// The longest time for which it was gone and then came back, ns.
    pub longest_pause_ns: i64,
    /// Tells one past event from the next, such as two failed runs. 0 if the condition is not about an event.
    pub occurrence: u64,
    /// An operator has taken note of this occurrence.
    pub is_acknowledged: bool,
}

impl Condition {
    /// True if the fault is gone, and has been for longer than a flapping one would pause. `now_ns` is since 1970.
    pub fn is_ending(&self, now_ns: i64) -> bool {
        self.well_since_ns != 0
            && now_ns.abs_diff(self.well_since_ns) / 2 >= self.longest_pause_ns.unsigned_abs()
    }
}

impl From<Fault> for Condition {
    fn from(Fault { kind, reason }: Fault) -> Condition {
        Condition { kind, reason, ..Condition::default() }
    }
}

/// All conditions of one subject. The public fields sum them up, and are all that feature level 6 stores.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Conditions {
    /// The worst.
    pub kind: ConditionKind,
    /// Since when anything has been wrong, ns since 1970. 0 until the leader has stored a condition.
    pub since_ns: i64,
    pub reason: String,
    /// Since when nothing has been wrong any more, ns since 1970; 0 while something is.
    pub well_since_ns: i64,
    /// Nothing reads this, but `apply` computes it, so stored rows have it.
    may_recur: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    each: Vec<Condition>,
}

impl From<Fault> for Conditions {
    fn from(Fault { kind, reason }: Fault) -> Conditions {
        Conditions { kind, reason, ..Conditions::default() }
    }
}

impl Conditions {
    /// `None` for an empty list. The subject's time and its acknowledgments go on from `before`.
    pub fn of(mut each: Vec<Condition>, before: Option<&Conditions>) -> Option<Conditions> {
        for own in &mut each {
            let mut earlier = before.iter().flat_map(|before| &before.each);
            own.is_acknowledged |= earlier
                .any(|old| old.is_acknowledged && old.kind == own.kind && old.occurrence == own.occurrence);
        }
        each.order_by_key(|own| (own.is_acknowledged, own.well_since_ns != 0, own.kind));
        let worst = each.first()?;
        let open = || each.iter().filter(|own| own.is_acknowledged == worst.is_acknowledged);
        let earlier_ns = before.filter(|before| before.needs_attention()).map(|before| before.since_ns);
        let began_ns = open().map(|own| own.since_ns).filter(|since_ns| *since_ns != 0).min();
        let ended_ns = open().map(|own| own.well_since_ns).max().filter(|_| worst.well_since_ns != 0);
        Some(Conditions {
            kind: worst.kind,
            since_ns: earlier_ns.filter(|_| !worst.is_acknowledged).or(began_ns).unwrap_or(0),
            reason: worst.reason.clone(),
            well_since_ns: ended_ns.unwrap_or(0),
            may_recur: each.iter().any(|own| own.kind.may_recur()),
            each,
        })
    }

    /// What a reader shows: the stored conditions and the faults that are evident now, without warnings and without
    /// what is acknowledged.
    pub fn present(
        stored: Option<&Conditions>,
        evident: impl IntoIterator<Item = Fault>,
    ) -> Option<Conditions> {
        let mut each = stored.map(Conditions::each).unwrap_or_default();
        for fault in evident.into_iter().filter(|fault| !fault.kind.is_warning()) {
            match each.iter_mut().find(|own| own.kind == fault.kind) {
                Some(own) => {
                    own.reason = fault.reason;
                    own.well_since_ns = 0;
                }
                None => each.push(fault.into()),
            }
        }
        each.retain(|own| !own.is_acknowledged);
        Conditions::of(each, stored)
    }

    /// The worst comes first, and those that have ended or are acknowledged come last.
    pub fn each(&self) -> Vec<Condition> {
        if !self.each.is_empty() {
            return self.each.clone();
        }
        let Conditions { kind, since_ns, reason, well_since_ns, .. } = self.clone();
        vec![Condition { kind, since_ns, reason, well_since_ns, ..Condition::default() }]
    }

    /// Those beside the worst that last. That an instance does not run adds nothing to its cause.
    pub fn others(&self) -> impl Iterator<Item = &Condition> {
        let lasting = self.each.iter().skip(1).filter(|own| own.well_since_ns == 0 && !own.is_acknowledged);
        lasting.filter(|own| own.kind != ConditionKind::NotRunning)
    }

    /// False if all are acknowledged.
    pub fn needs_attention(&self) -> bool {
        self.each.first().is_none_or(|worst| !worst.is_acknowledged)
    }

    /// True if no alert should begin any more. `now_ns` is since 1970.
    pub fn is_ending(&self, now_ns: i64) -> bool {
        self.well_since_ns != 0 && self.each.iter().all(|own| own.is_acknowledged || own.is_ending(now_ns))
    }

    /// The same with the acknowledgments that were stored after the leader had made it.
    pub fn after(&self, stored: Option<&Conditions>) -> Option<Conditions> {
        if stored.is_some_and(|stored| stored.each.iter().any(|own| own.is_acknowledged)) {
            Conditions::of(self.each(), stored)
        } else {
            Some(self.clone())
        }
    }
}

/// Such as `2h0m0s ahead of` or `7s behind`.
pub fn skew_in_words(seconds: i64) -> String {
    let amount = crate::go_duration::format(seconds.saturating_abs().saturating_mul(1_000_000_000));
    format!("{amount} {}", if seconds > 0 { "ahead of" } else { "behind" })
}
