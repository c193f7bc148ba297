//! Tells which of a job's conditions are names of one failure.
//!
//! A task that crashes is `restarting`, then in a `crash loop`, its job is `degraded` or `failed`, and ten minutes later
//! its deployment has failed. The first name is posted, and the others are folded into it.

use model::condition::{ConditionKind, SubjectType};

use super::{Key, Known, Notifications, SECOND_NS, Stage};

/// For this long after a fault that lasts has begun, a further name belongs to it. A job that gets worse later is news.
const AFTER_FAULT_NS: i64 = 1_800 * SECOND_NS;
/// The same after a past event, which stays listed while the job works and so must not hide its next failure.
const AFTER_EVENT_NS: i64 = 120 * SECOND_NS;

impl Notifications {
    /// True if this condition would only repeat a failure that is posted.
    pub(super) fn covers(&self, key: &Key, now_ns: i64) -> bool {
        let names = || self.others_of_job(key).filter(|((_, kind), _)| explains(*kind, key.1));
        let is_recent = |((_, kind), known): (&Key, &Known)| {
            let window_ns = if kind.may_recur() { AFTER_FAULT_NS } else { AFTER_EVENT_NS };
            (known.stage.is_posted() || known.stage == Stage::Folded) && now_ns - known.begun_ns <= window_ns
        };
        names().any(|(_, known)| known.stage.is_posted()) && names().any(is_recent)
    }

    /// A failure is over when all its names are. So one that is left takes the place and the `stage` of this one.
    pub(super) fn hand_over(&mut self, ended: &Key, stage: Stage) {
        let mut others = self.others_of_job(ended);
        let heir = others.find(|((_, kind), known)| known.stage == Stage::Folded && explains(ended.1, *kind));
        let Some(heir) = heir.map(|(key, _)| key.clone()) else { return };
        drop(others);
        for (key, stage) in [(&heir, stage), (ended, Stage::Faded)] {
            if let Some(known) = self.known.get_mut(key) {
                known.stage = stage;
            }
        }
    }

    /// The other conditions of the same job; none for another type of subject.
    fn others_of_job<'a>(&'a self, key: &'a Key) -> impl Iterator<Item = (&'a Key, &'a Known)> {
        let (subject, kind) = key;
        let from_first = self.known.range((subject.clone(), ConditionKind::ALL[0])..);
        let own =
            from_first.take_while(move |((other, _), _)| other == subject && subject.0 == SubjectType::Job);
        own.filter(move |((_, other), _)| other != kind)
    }
}

/// True if a job's condition `later` adds nothing to `first`. A kind that is not named here is always news.
fn explains(first: ConditionKind, later: ConditionKind) -> bool {
    use ConditionKind::{
        CannotStart, CrashLoop, Degraded, DeploymentFailed, Failed, NotRunning, OutOfMemory, Restarting,
        Unhealthy, Unplaced, WaitsForVolume,
    };
    let is_effect = |kind| matches!(kind, NotRunning | DeploymentFailed);
    let is_crash = |kind| {
        is_effect(kind)
            || matches!(kind, Failed | Degraded | CrashLoop | Restarting | Unhealthy | OutOfMemory)
    };
    is_crash(first) && is_crash(later)
        || matches!(first, CannotStart | Unplaced | WaitsForVolume) && is_effect(later)
}
