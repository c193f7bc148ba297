//! Status updates on their way to the servers: the newest of each allocation, kept until it is acknowledged.
//!
//! An update holds the whole state of its allocation, so a newer one replaces an older one and nothing queues up.

mod shorten;

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};

use model::codec::encode;
use model::{AllocId, AllocUpdate};
use parking_lot::Mutex;
use proto::parts::parts;
use tokio::sync::Notify;

/// Updates sent in one message.
pub(crate) const BATCH_MAX: usize = 64;

#[derive(Default)]
pub(crate) struct Outbox {
    inner: Mutex<Inner>,
    filled: Notify,
}

#[derive(Default)]
struct Inner {
    /// Unacknowledged updates with their traceparents.
    waiting: BTreeMap<AllocId, (AllocUpdate, String)>,
    /// Where the last batch ended. The next one goes on from there, so that no allocation can keep others waiting.
    last_sent: AllocId,
    /// The last acknowledged update of each allocation.
    acknowledged: BTreeMap<AllocId, AllocUpdate>,
}

impl Outbox {
    /// Queues an update, replacing any older one. Its state must already be saved.
    pub(crate) fn put(&self, mut update: AllocUpdate, traceparent: String) {
        shorten::shorten(&mut update);
        self.inner.lock().waiting.insert(update.id, (update, traceparent));
        self.filled.notify_one();
    }

    /// Drops an allocation's updates.
    pub(crate) fn remove(&self, id: AllocId) {
        let mut inner = self.inner.lock();
        inner.waiting.remove(&id);
        inner.acknowledged.remove(&id);
    }

    /// Restores an acknowledgement from before the agent restarted.
    pub(crate) fn acknowledged_before(&self, update: Option<AllocUpdate>) {
        self.inner.lock().acknowledged.extend(update.map(|update| (update.id, update)));
    }

    /// Sends the newest update of every allocation again.
    pub(crate) fn repeat_all(&self) {
        let mut inner = self.inner.lock();
        for (id, update) in std::mem::take(&mut inner.acknowledged) {
            inner.waiting.entry(id).or_insert((update, String::new()));
        }
        self.filled.notify_one();
    }

    /// The last update of an allocation, whether or not it was acknowledged.
    pub(crate) fn newest(&self, id: AllocId) -> Option<AllocUpdate> {
        let inner = self.inner.lock();
        inner.waiting.get(&id).map(|(update, _)| update).or(inner.acknowledged.get(&id)).cloned()
    }

    /// The next batch, without taking it out.
    pub(crate) fn batch(&self) -> Vec<(AllocUpdate, String)> {
        let mut inner = self.inner.lock();
        let later = inner.waiting.range((Excluded(inner.last_sent), Unbounded));
        let in_turn = later.chain(inner.waiting.range(..=inner.last_sent)).take(BATCH_MAX);
        let sized = in_turn.map(|(_, waiting)| (waiting, encode(&waiting.0).len()));
        let first = parts(sized, |(_, bytes)| *bytes).next().unwrap_or_default();
        let batch = Vec::from_iter(first.into_iter().map(|(waiting, _)| waiting.clone()));
        inner.last_sent = batch.last().map(|(update, _)| update.id).unwrap_or_default();
        batch
    }

    pub(crate) fn len(&self) -> usize {
        self.inner.lock().waiting.len()
    }

    /// Waits until the outbox is not empty.
    pub(crate) async fn filled(&self) {
        loop {
            let notified = self.filled.notified();
            if self.len() > 0 {
                return;
            }
            notified.await;
        }
    }

    /// Removes the sent updates, except those that have been replaced since.
    pub(crate) fn acknowledge(&self, sent: &[AllocUpdate]) {
        let mut inner = self.inner.lock();
        for update in sent {
            if inner.waiting.get(&update.id).is_some_and(|(waiting, _)| waiting == update) {
                inner.waiting.remove(&update.id);
                inner.acknowledged.insert(update.id, update.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn update(number: u128, time: i64) -> AllocUpdate {
        let id = AllocId(uuid::Uuid::from_u128(number));
        AllocUpdate { id, modify_time_ns: time, ..AllocUpdate::default() }
    }

    #[test]
    fn an_update_that_was_replaced_after_it_was_sent_stays() {
        let outbox = Outbox::default();
        outbox.put(update(1, 1), String::new());
        outbox.put(update(2, 1), String::new());
        let sent: Vec<AllocUpdate> = outbox.batch().into_iter().map(|(update, _)| update).collect();
        outbox.put(update(1, 2), String::new());
        outbox.acknowledge(&sent);
        let left: Vec<i64> = outbox.batch().into_iter().map(|(update, _)| update.modify_time_ns).collect();
        assert_eq!(left, [2]);
    }

    #[test]
    fn large_updates_take_turns() {
        let outbox = Outbox::default();
        for number in 1..=5 {
            outbox.put(
                AllocUpdate { client_description: "x".repeat(400_000), ..update(number, 0) },
                String::new(),
            );
        }
        let next = || Vec::from_iter(outbox.batch().iter().map(|(update, _)| update.id.0.as_u128()));
        assert_eq!([next(), next(), next()], [[1, 2], [3, 4], [5, 1]]);
    }

    #[test]
    fn a_batch_is_bounded() {
        let outbox = Outbox::default();
        (0..200).for_each(|number| outbox.put(update(number, 0), String::new()));
        assert_eq!(outbox.batch().len(), BATCH_MAX);
    }
}
