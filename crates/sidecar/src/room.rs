//! Shares the connections that a proxy's memory allows, so that no caller takes them all.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore, SemaphorePermit};
use tokio::time::Instant;

/// A holder may have this many times the connections that are still free. So it gets four fifths of what others leave.
const SHARE: usize = 4;
/// A client that has lost a connection to another gets no new one for this long, or it would take the place back.
const GIVES_WAY: Duration = Duration::from_secs(5);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Holder {
    /// A service of the mesh that calls this one.
    Service(String),
    /// A task of the group, or a gateway's client, and the upstream that it calls.
    Client(IpAddr, String),
}

pub(crate) struct Room {
    size: usize,
    free: Semaphore,
    held: Mutex<BTreeMap<Holder, Held>>,
}

#[derive(Default)]
struct Held {
    count: usize,
    gives_way_until: Option<Instant>,
    evictions: Arc<Notify>,
}

/// The right to one connection, until it is dropped.
pub(crate) struct Slot<'a> {
    room: &'a Room,
    pub(crate) holder: Holder,
    evictions: Arc<Notify>,
    _permit: SemaphorePermit<'a>,
}

impl Room {
    pub(crate) fn new(size: usize) -> Room {
        Room { size, free: Semaphore::new(size), held: Mutex::default() }
    }

    pub(crate) fn take(&self, holder: Holder) -> Option<Slot<'_>> {
        let mut held = self.held.lock();
        let has_enough = |own: &Held| {
            own.count >= SHARE * self.free.available_permits()
                || own.gives_way_until.is_some_and(|until| Instant::now() < until)
        };
        if held.get(&holder).is_some_and(has_enough) {
            return None;
        }
        let permit = self.free.try_acquire().ok()?;
        let own = held.entry(holder.clone()).or_default();
        own.count += 1;
        Some(Slot { room: self, holder, evictions: own.evictions.clone(), _permit: permit })
    }

    pub(crate) async fn until_empty(&self) {
        // The semaphore is never closed.
        let _ = self.free.acquire_many(self.size as u32).await;
    }
}

impl Slot<'_> {
    /// For a call that finds its upstream full. That takes all clients of a gateway for one caller, so only the gateway can
    /// share among them: it ends the newest connection of a client that has far more than this one.
    pub(crate) fn make_room(&self) {
        let Holder::Client(_, upstream) = &self.holder else { return };
        let mut held = self.room.held.lock();
        let own = held.get(&self.holder).map_or(1, |own| own.count);
        let clients =
            held.iter_mut().filter(|(holder, _)| matches!(holder, Holder::Client(_, to) if to == upstream));
        if let Some((_, most)) =
            clients.max_by_key(|(_, other)| other.count).filter(|(_, most)| most.count > SHARE * own)
        {
            most.gives_way_until = Some(Instant::now() + GIVES_WAY);
            most.evictions.notify_last();
        }
    }

    pub(crate) async fn evicted(&self) {
        self.evictions.notified().await;
    }
}

impl Drop for Slot<'_> {
    fn drop(&mut self) {
        let mut held = self.room.held.lock();
        match held.get_mut(&self.holder) {
            Some(own) if own.count > 1 => own.count -= 1,
            _ => drop(held.remove(&self.holder)),
        }
    }
}
