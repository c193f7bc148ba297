//! The allocations that a sink has put off with a 429. Loki gives that for one stream too many, or for one that is too
//! fast, and does not say which in a form for programs. So each allocation of such a request is retried by itself.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use model::AllocId;
use runtime::Backoff;
use tokio::time::Instant;

use crate::batch::Part;
use crate::sender::backoff;

/// Between a refusal and the next retry of any allocation, in case the sink is busy as a whole.
const RETRY_GAP: Duration = Duration::from_millis(250);
/// A rate limit lets an allocation through sooner than this.
const SINGLED_OUT_AFTER: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct Refusals {
    put_off: BTreeMap<AllocId, PutOff>,
    /// The sink has taken lines of these.
    known: BTreeSet<AllocId>,
    last_taken: Option<Instant>,
    last_refused: Option<Instant>,
}

struct PutOff {
    since: Instant,
    until: Instant,
    why: String,
    backoff: Backoff,
    is_singled_out: bool,
}

/// Allocations share a request only with those of the same standing, and the requests go in this order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Standing {
    Known,
    New,
    PutOff,
}

impl Refusals {
    pub(crate) fn requests(&self, batch: Vec<Part>) -> Vec<Vec<Part>> {
        let mut requests = BTreeMap::<Standing, Vec<Part>>::new();
        for part in batch {
            let standing = match part.stream.task.alloc {
                alloc if self.is_put_off(alloc) => Standing::PutOff,
                alloc if self.known.contains(&alloc) => Standing::Known,
                _ => Standing::New,
            };
            requests.entry(standing).or_default().push(part);
        }
        requests.into_values().collect()
    }

    pub(crate) fn note_taken(&mut self, request: &[Part]) {
        self.last_taken = Some(Instant::now());
        for part in request {
            self.put_off.remove(&part.stream.task.alloc);
            self.known.insert(part.stream.task.alloc);
        }
    }

    pub(crate) fn put_off(&mut self, alloc: AllocId, why: &str, asked_pause: Duration) {
        let now = Instant::now();
        self.last_refused = Some(now);
        let entry = self.put_off.entry(alloc).or_insert_with(|| PutOff {
            since: now,
            until: now,
            why: why.to_owned(),
            backoff: backoff(),
            is_singled_out: false,
        });
        entry.until = now + entry.backoff.next_delay().max(asked_pause);
        let takes_others = self.last_taken > Some(entry.since);
        entry.is_singled_out =
            now - entry.since > SINGLED_OUT_AFTER && (takes_others || !self.known.contains(&alloc));
    }

    pub(crate) fn is_put_off(&self, alloc: AllocId) -> bool {
        self.put_off.contains_key(&alloc)
    }

    /// True if the refusal is about this allocation, so that the rest of its job should not wait for it.
    pub(crate) fn is_singled_out(&self, alloc: AllocId) -> bool {
        self.put_off.get(&alloc).is_some_and(|entry| entry.is_singled_out)
    }

    /// The one of these that is to be retried now.
    pub(crate) fn next_retry(&self, allocs: impl Iterator<Item = AllocId>) -> Option<AllocId> {
        let now = Instant::now();
        if self.last_refused.is_some_and(|at| now < at + RETRY_GAP) {
            return None;
        }
        let waiting = allocs.filter_map(|alloc| Some((alloc, self.put_off.get(&alloc)?.until)));
        let due = waiting.filter(|(_, until)| *until <= now);
        due.min_by_key(|(alloc, until)| (!self.known.contains(alloc), *until)).map(|(alloc, _)| alloc)
    }

    /// Returns when a retry may be due.
    pub(crate) async fn pause(&self) {
        if self.put_off.is_empty() {
            std::future::pending().await
        } else {
            tokio::time::sleep(RETRY_GAP).await
        }
    }

    /// Since when an allocation has been put off at the longest, and why.
    pub(crate) fn longest(&self) -> Option<(Instant, &str)> {
        self.put_off.values().map(|entry| (entry.since, entry.why.as_str())).min()
    }

    pub(crate) fn forget(&mut self, alloc: AllocId) {
        self.put_off.remove(&alloc);
        self.known.remove(&alloc);
    }
}
