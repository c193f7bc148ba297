//! Decides which beginnings and ends of conditions a webhook has not heard of yet.
//!
//! It compares what is listed with what was delivered. So a storm is one message, a failed message needs no queue, and a
//! new leader repeats all that is open.

use std::collections::{BTreeMap, BTreeSet};

use model::condition::{Condition, ConditionKind, SubjectType, Urgency};

use super::SECOND_NS;
use crate::leader::Now;

const PLANNED_NS: i64 = 3_600 * SECOND_NS;
/// The most ends that wait for a receiver that is away.
const ENDS_MAX: usize = 5_000;

/// A subject's type, namespace and id.
pub type SubjectKey = (SubjectType, String, String);

/// What needs attention at one moment.
#[derive(Debug, Default)]
pub struct Listed {
    pub notices: Vec<Notice>,
    /// These subjects are beyond the list's limit. Their conditions neither begin nor end.
    pub omitted: BTreeSet<SubjectKey>,
}

/// One condition of one subject.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Notice {
    pub subject: SubjectType,
    pub namespace: String,
    pub id: String,
    pub condition: Condition,
    /// False in its good minute, and if it only repeats a worse one. It then does not begin, and does not end either.
    pub is_shown: bool,
}

#[derive(Debug, Default)]
pub struct News<'a> {
    pub begun: Vec<&'a Notice>,
    pub ended: Vec<&'a Notice>,
    /// These are open, and were delivered before.
    pub lasting: Vec<&'a Notice>,
}

impl News<'_> {
    pub fn has_changes(&self) -> bool {
        !self.begun.is_empty() || !self.ended.is_empty()
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// It has been listed since this time, monotonic ns.
    Young(i64),
    Begun,
    Delivered,
    Ended,
}

#[derive(Default)]
pub struct Notifications {
    known: BTreeMap<(SubjectKey, ConditionKind), (Notice, Stage)>,
    has_looked: bool,
}

impl Notifications {
    /// A condition begins for the receiver when it has lasted for `delay_ns`, and ends when it is no longer listed.
    pub fn note(&mut self, listed: &Listed, delay_ns: i64, now: Now) {
        let mut present = BTreeSet::new();
        for notice in &listed.notices {
            let Condition { kind, since_ns, well_since_ns, .. } = notice.condition;
            let key = ((notice.subject, notice.namespace.clone(), notice.id.clone()), kind);
            let is_planned = kind.policy().urgency == Urgency::Planned;
            let delay_ns = if is_planned { delay_ns.max(PLANNED_NS) } else { delay_ns };
            let age_ns = if since_ns == 0 { 0 } else { (now.wall_ns - since_ns).max(0) };
            let stage = match self.known.get(&key) {
                Some((_, stage)) => *stage,
                // The former leader has delivered its beginning, so this one owes its end.
                None if !self.has_looked && well_since_ns != 0 && well_since_ns - since_ns >= delay_ns => {
                    Stage::Delivered
                }
                None => Stage::Young(now.ticks_ns - age_ns),
            };
            let stage = match stage {
                Stage::Young(from_ns) if now.ticks_ns - from_ns >= delay_ns && notice.is_shown => {
                    Stage::Begun
                }
                Stage::Ended => Stage::Begun,
                other => other,
            };
            present.insert(key.clone());
            self.known.insert(key, (notice.clone(), stage));
        }
        self.has_looked = true;
        let mut ends = 0;
        self.known.retain(|key, (_, stage)| match stage {
            _ if present.contains(key) || listed.omitted.contains(&key.0) => true,
            Stage::Young(_) => false,
            _ => {
                *stage = Stage::Ended;
                ends += 1;
                ends <= ENDS_MAX
            }
        });
    }

    pub fn news(&self) -> News<'_> {
        let mut news = News::default();
        for (notice, stage) in self.known.values() {
            match stage {
                Stage::Young(_) => {}
                Stage::Begun => news.begun.push(notice),
                Stage::Delivered => news.lasting.push(notice),
                Stage::Ended => news.ended.push(notice),
            }
        }
        news
    }

    /// The receiver has accepted the news.
    pub fn delivered(&mut self) {
        self.known.retain(|_, (_, stage)| {
            if *stage == Stage::Begun {
                *stage = Stage::Delivered;
            }
            *stage != Stage::Ended
        });
    }
}
