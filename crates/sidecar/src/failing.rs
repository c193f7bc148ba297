//! Finds the upstreams whose calls keep failing, and tells the agent of each change.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use tokio::io::{AsyncWriteExt, Interest};
use tokio::net::UnixStream;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use crate::refusal::Refusal;
use crate::settings::FailingUpstreams;

/// How long all calls must have failed. The replacement of a service's only instance usually takes less.
const LASTING: Duration = Duration::from_secs(30);
const CALLS_MIN: u64 = 3;
/// After this time without a call, nothing is known about an upstream.
const FORGOTTEN: Duration = Duration::from_mins(2);

/// The streaks by the name of their upstream. Receivers wake only when a reason changes.
#[derive(Default)]
pub(crate) struct Failing(watch::Sender<BTreeMap<String, Streak>>);

/// The failed calls since the last one that worked.
struct Streak {
    calls: u64,
    last: Instant,
    /// No reason is given before this time. Each one is a write on the servers, so a change of it waits too.
    tell_from: Instant,
    told: Option<(Refusal, String)>,
}

impl Failing {
    pub(crate) fn worked(&self, upstream: &str) {
        self.0.send_if_modified(|all| all.remove(upstream).is_some_and(|streak| streak.told.is_some()));
    }

    pub(crate) fn failed(&self, upstream: &str, refusal: Refusal, detail: &str, now: Instant) {
        self.0.send_if_modified(|all| {
            all.retain(|_, streak| now < streak.last + FORGOTTEN);
            let new = Streak { calls: 0, last: now, tell_from: now + LASTING, told: None };
            let streak = all.entry(upstream.to_owned()).or_insert(new);
            (streak.calls, streak.last) = (streak.calls + 1, now);
            let is_news = streak.calls >= CALLS_MIN
                && now >= streak.tell_from
                && streak.told.as_ref().is_none_or(|(told, _)| *told != refusal);
            if is_news {
                (streak.told, streak.tell_from) = (Some((refusal, refusal.with(detail))), now + LASTING);
            }
            is_news
        });
    }

    /// Writes a line now and after each change, until the agent has gone.
    pub(crate) async fn tell(&self, mut agent: UnixStream) -> io::Result<()> {
        let mut changes = self.0.subscribe();
        loop {
            let (reasons, until) = self.at(Instant::now());
            agent.write_all((serde_json::to_string(&reasons)? + "\n").as_bytes()).await?;
            tokio::select! {
                _ = timeout_at(until, changes.changed()) => {}
                // A check reads only the first byte, and the kernel reports its close as an error.
                closed = agent.ready(Interest::ERROR) => return closed.map(drop),
            }
        }
    }

    /// The reasons, and a time before which none of them is forgotten.
    fn at(&self, now: Instant) -> (FailingUpstreams, Instant) {
        let (mut reasons, mut until) = (FailingUpstreams::new(), now + FORGOTTEN);
        for (upstream, streak) in self.0.borrow().iter().filter(|(_, streak)| now < streak.last + FORGOTTEN) {
            if let Some((_, reason)) = &streak.told {
                reasons.insert(upstream.clone(), reason.clone());
                until = until.min(streak.last + FORGOTTEN);
            }
        }
        (reasons, until)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lasting_streak_counts_until_a_call_works_or_none_is_made() {
        let (failing, start) = (Failing::default(), Instant::now());
        let time = |second| start + Duration::from_secs(second);
        let fail = |second| {
            failing.failed("db", Refusal::Denied, "", time(second));
            failing.at(time(second)).0.len()
        };
        assert_eq!([0, 1, 2, 29, 30].map(fail), [0, 0, 0, 0, 1]);
        failing.worked("db");
        assert_eq!([31, 91, 151].map(fail), [0, 0, 1]);
        assert_eq!(failing.at(time(200)).1, time(271));
        assert!(failing.at(time(271)).0.is_empty());
        assert_eq!(fail(272), 0);
    }
}
