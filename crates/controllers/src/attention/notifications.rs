//! Decides which beginnings and ends of conditions a webhook has not heard of yet.
//!
//! It compares what is listed with what was delivered. So a storm is one message, a failed message needs no queue, and a
//! new leader repeats all that is open.

mod failure;

use std::collections::{BTreeMap, BTreeSet};

use model::JobKey;
use model::condition::{Condition, ConditionKind, Subject, SubjectType, Urgency};
use state::State;

use super::SECOND_NS;
use crate::leader::Now;

const PLANNED_NS: i64 = 3_600 * SECOND_NS;
/// The most ends that wait for a receiver that is away.
const ENDS_MAX: usize = 5_000;
/// The most sentences that are remembered for one condition.
const PARTS_MAX: usize = 100;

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
    /// Further names of a job's failure, which are no news of their own.
    pub beside: Vec<&'a Notice>,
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
    /// The former leader has probably delivered its beginning, so this one owes its end.
    Inherited,
    /// It is one more name of a failure that is posted under another.
    Folded,
    Ended,
    /// It has ended, and another name stands for its failure. Only its acknowledgment is news.
    Faded,
}

impl Stage {
    /// True if the receiver has its beginning, or is about to get it.
    fn is_posted(self) -> bool {
        matches!(self, Stage::Begun | Stage::Delivered | Stage::Inherited)
    }
}

type Key = (SubjectKey, ConditionKind);

struct Known {
    notice: Notice,
    stage: Stage,
    /// When it began for the receiver, monotonic ns.
    begun_ns: i64,
    /// The sentences that it has had, if each of them is about another disk, certificate or path.
    parts: BTreeSet<String>,
}

impl Known {
    /// Returns true if the notice has a part that is new.
    fn update(&mut self, notice: &Notice) -> bool {
        use ConditionKind::{CertificateExpires, DiskFilling, HostRefused, VolumeMissing};
        self.notice.clone_from(notice);
        let before = self.parts.len();
        if matches!(notice.condition.kind, CertificateExpires | DiskFilling | HostRefused | VolumeMissing) {
            let parts = notice.condition.reason.split(". ").flat_map(|sentence| sentence.split(": "));
            self.parts
                .extend(parts.map(|part| part.trim_end_matches('.').to_owned()).take(PARTS_MAX - before));
        }
        self.parts.len() > before
    }

    fn is_acknowledged_event(&self) -> bool {
        self.notice.condition.is_acknowledged && !self.notice.condition.kind.may_recur()
    }
}

#[derive(Default)]
pub struct Notifications {
    known: BTreeMap<Key, Known>,
    has_looked: bool,
    /// False for a receiver that routes by kind, and groups what it gets by itself.
    folds: bool,
}

impl Notifications {
    /// For people to read: a job's failure has one beginning and one end, whatever names it goes by.
    pub fn for_chat() -> Notifications {
        Notifications { folds: true, ..Notifications::default() }
    }

    /// A condition begins for the receiver when it has lasted for `delay_ns`, and ends when it is no longer listed.
    pub fn note(&mut self, listed: &Listed, delay_ns: i64, now: Now) {
        let mut present = BTreeSet::new();
        // One fault of a job passes through several kinds again and again, so these end together.
        let mut failing_jobs = BTreeSet::new();
        for notice in &listed.notices {
            let Condition { kind, since_ns, well_since_ns, .. } = notice.condition;
            let subject = (notice.subject, notice.namespace.clone(), notice.id.clone());
            if notice.subject == SubjectType::Job && kind.may_recur() {
                failing_jobs.insert(subject.clone());
            }
            present.insert((subject.clone(), kind));
            let is_planned = kind.policy().urgency == Urgency::Planned;
            let delay_ns = if is_planned { delay_ns.max(PLANNED_NS) } else { delay_ns };
            let key = (subject, kind);
            let is_covered = self.folds && self.covers(&key, now.ticks_ns);
            let known = self.known.entry(key).or_insert_with(|| {
                let age_ns = if since_ns == 0 { 0 } else { (now.wall_ns - since_ns).max(0) };
                let is_inherited =
                    !self.has_looked && well_since_ns != 0 && well_since_ns - since_ns >= delay_ns;
                let stage = match (is_inherited, is_covered) {
                    (true, true) => Stage::Folded,
                    (true, false) => Stage::Inherited,
                    (false, _) => Stage::Young(now.ticks_ns - age_ns),
                };
                Known { notice: Notice::default(), stage, begun_ns: now.ticks_ns, parts: BTreeSet::new() }
            });
            let has_grown = known.update(notice);
            let begins = match known.stage {
                Stage::Young(from_ns) => now.ticks_ns - from_ns >= delay_ns && notice.is_shown,
                Stage::Inherited => notice.is_shown,
                Stage::Delivered => has_grown,
                Stage::Begun | Stage::Folded => false,
                Stage::Ended | Stage::Faded => true,
            };
            if begins {
                known.stage = if is_covered { Stage::Folded } else { Stage::Begun };
                known.begun_ns = now.ticks_ns;
            }
        }
        self.has_looked = true;
        let mut ends = 0;
        let mut ended = Vec::new();
        self.known.retain(|key @ (subject, kind), known| match known.stage {
            _ if present.contains(key) || listed.omitted.contains(subject) => true,
            Stage::Young(_) => false,
            Stage::Faded => known.is_acknowledged_event(),
            _ if kind.may_recur() && failing_jobs.contains(subject) => true,
            Stage::Folded => {
                known.stage = Stage::Faded;
                true
            }
            stage => {
                ended.extend(stage.is_posted().then(|| (key.clone(), stage)));
                known.stage = Stage::Ended;
                ends += 1;
                ends <= ENDS_MAX
            }
        });
        for (key, stage) in ended {
            self.hand_over(&key, stage);
        }
    }

    /// Marks the ends that an operator has caused with `job acknowledge`, and that are therefore no recoveries.
    pub fn note_acknowledgments(&mut self, state: &State) {
        for (((subject, namespace, id), kind), known) in &mut self.known {
            if *subject != SubjectType::Job || !matches!(known.stage, Stage::Ended | Stage::Faded) {
                continue;
            }
            let stored = state.condition(&Subject::Job(JobKey::new(namespace, id)));
            // The kinds through which one fault has passed end together.
            let covers = |own: &Condition| own.kind == *kind || (own.kind.may_recur() && kind.may_recur());
            known.notice.condition.is_acknowledged |= stored
                .is_some_and(|stored| stored.each().iter().any(|own| own.is_acknowledged && covers(own)));
        }
    }

    pub fn news(&self) -> News<'_> {
        let mut news = News::default();
        for known @ Known { notice, stage, .. } in self.known.values() {
            match stage {
                Stage::Faded if known.is_acknowledged_event() => news.ended.push(notice),
                Stage::Young(_) | Stage::Faded => {}
                Stage::Folded => news.beside.push(notice),
                Stage::Begun => news.begun.push(notice),
                Stage::Delivered | Stage::Inherited => news.lasting.push(notice),
                Stage::Ended => news.ended.push(notice),
            }
        }
        news
    }

    /// The receiver has accepted the news.
    pub fn delivered(&mut self) {
        self.known.retain(|_, Known { stage, .. }| {
            if *stage == Stage::Begun {
                *stage = Stage::Delivered;
            }
            !matches!(stage, Stage::Ended | Stage::Faded)
        });
    }
}
