//! Decides which of many things to probe next, and when failures have become a fault. It is pure.

use std::collections::BTreeMap;

use model::ingress::Finding;

/// The least seconds between two probes of one thing that is well, and of one that fails.
const PAUSE_SECONDS: u64 = 10;
const PAUSE_AFTER_FAILURE_SECONDS: u64 = 5;
/// A proxy takes a moment to load a change, and an instance that ends refuses connections before its check fails.
const FAILURES_FOR_FAULT: u32 = 4;

/// Things that are new, have changed or fail are urgent, and get every second turn. So they do not wait for a whole
/// round, and many of them do not end the round of the others. Its times are seconds of a monotonic clock.
#[derive(Default)]
pub(super) struct Round {
    entries: BTreeMap<String, Entry>,
    was_urgent: bool,
}

struct Entry {
    /// A hash of what the probe expects.
    version: u64,
    /// `None` while its probe runs.
    due: Option<u64>,
    is_urgent: bool,
}

impl Round {
    /// Replaces the things, each with its version.
    pub(super) fn follow(&mut self, things: impl Iterator<Item = (String, u64)>, now: u64) {
        let mut before = std::mem::take(&mut self.entries);
        for (name, version) in things {
            let entry = match before.remove(&name) {
                Some(old) if old.version == version => old,
                Some(old) => Entry { version, due: old.due.map(|due| due.min(now)), is_urgent: true },
                None => Entry { version, due: Some(now), is_urgent: true },
            };
            self.entries.entry(name).or_insert(entry);
        }
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.entries.contains_key(name)
    }

    pub(super) fn next(&mut self, now: u64) -> Option<String> {
        let due = self.entries.iter_mut().filter(|(_, entry)| entry.due.is_some_and(|due| due <= now));
        let (name, entry) = due.min_by_key(|(_, entry)| (entry.is_urgent == self.was_urgent, entry.due))?;
        (self.was_urgent, entry.due) = (entry.is_urgent, None);
        Some(name.clone())
    }

    pub(super) fn end(&mut self, name: &str, has_failed: bool, now: u64) {
        if let Some(entry) = self.entries.get_mut(name) {
            entry.is_urgent = has_failed;
            entry.due = Some(now + if has_failed { PAUSE_AFTER_FAILURE_SECONDS } else { PAUSE_SECONDS });
        }
    }
}

/// The failures of one thing in a row.
#[derive(Default)]
pub(super) struct Streak {
    failures: u32,
    last: Finding,
}

impl Streak {
    /// Returns true if its finding has changed. `now` is in seconds since 1970.
    pub(super) fn note(&mut self, failure: Option<String>, now: i64) -> bool {
        let before = self.finding().cloned();
        *self = match failure {
            None => Streak::default(),
            Some(text) => {
                let since = if self.failures == 0 { now } else { self.last.since };
                Streak { failures: self.failures.saturating_add(1), last: Finding { since, text } }
            }
        };
        before.as_ref() != self.finding()
    }

    pub(super) fn finding(&self) -> Option<&Finding> {
        (self.failures >= FAILURES_FOR_FAULT).then_some(&self.last)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_probed_again_soon_and_many_failures_do_not_end_the_round() {
        let mut round = Round::default();
        round.follow((0..1_000).map(|at| (format!("{at:03}"), 0)), 0);
        let mut probe = |now, fails: &dyn Fn(&str) -> bool| {
            round.next(now).inspect(|name| round.end(name, fails(name), now)).unwrap()
        };
        (0..2_000).for_each(|now| drop(probe(now, &|_| false)));
        let names = Vec::from_iter((2_000..4_000).map(|now| probe(now, &|name| name == "500")));
        let first = names.iter().position(|name| name == "500").unwrap();
        assert!(names[first..first + 20].iter().filter(|name| *name == "500").count() >= 4);
        let names = Vec::from_iter((4_000..10_000).map(|now| probe(now, &|name| name != "007")));
        assert!(names[4_000..].iter().any(|name| name == "007"));
    }

    #[test]
    fn only_failures_in_a_row_are_a_finding() {
        let mut streak = Streak::default();
        for (now, fails) in (1..).zip([true, true, true, false, true, true, true]) {
            assert!(!streak.note(fails.then(|| "fails".to_owned()), now));
        }
        assert!(streak.note(Some("fails".to_owned()), 8));
        assert_eq!(streak.finding().unwrap().since, 5);
        assert!(streak.note(None, 9) && streak.finding().is_none());
    }
}
