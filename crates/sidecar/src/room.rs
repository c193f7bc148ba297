//! Shares the connections that a proxy's memory allows, so that no caller takes them all.

use std::collections::BTreeMap;
use std::net::IpAddr;

use parking_lot::Mutex;
use tokio::sync::{Semaphore, SemaphorePermit};

/// A holder may have this many times the connections that are still free. So it gets four fifths of what others leave.
const SHARE: usize = 4;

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
    held: Mutex<BTreeMap<Holder, usize>>,
}

/// The right to one connection, until it is dropped.
pub(crate) struct Slot<'a> {
    room: &'a Room,
    holder: Holder,
    _permit: SemaphorePermit<'a>,
}

impl Room {
    pub(crate) fn new(size: usize) -> Room {
        Room { size, free: Semaphore::new(size), held: Mutex::default() }
    }

    pub(crate) fn take(&self, holder: Holder) -> Option<Slot<'_>> {
        let mut held = self.held.lock();
        if held.get(&holder).is_some_and(|own| *own >= SHARE * self.free.available_permits()) {
            return None;
        }
        let permit = self.free.try_acquire().ok()?;
        *held.entry(holder.clone()).or_default() += 1;
        Some(Slot { room: self, holder, _permit: permit })
    }

    pub(crate) async fn until_empty(&self) {
        // The semaphore is never closed.
        let _ = self.free.acquire_many(self.size as u32).await;
    }
}

impl Drop for Slot<'_> {
    fn drop(&mut self) {
        let mut held = self.room.held.lock();
        match held.get_mut(&self.holder) {
            Some(own @ 2..) => *own -= 1,
            _ => drop(held.remove(&self.holder)),
        }
    }
}
