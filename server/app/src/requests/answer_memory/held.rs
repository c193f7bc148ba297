//! A reservation, which ends when the last byte that it stands for has left the process.

use std::collections::hash_map::Entry;
use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, Weak};

use bytes::Bytes;

use super::{AnswerMemory, Purpose};
use crate::requests::error::ApiError;
use crate::requests::team::Team;

/// Memory that counts as used until the last clone is dropped.
#[derive(Clone)]
pub struct Held {
    _reservation: Arc<Reservation>,
}

/// The request that has made a reservation.
pub(super) struct Holder {
    pub(super) memory: Arc<AnswerMemory>,
    pub(super) team: Team,
    /// The sum of its reservations. It changes only under the budget's lock.
    pub(super) bytes: AtomicUsize,
}

pub(super) struct Reservation {
    holder: Arc<Holder>,
    purpose: Purpose,
    size: usize,
    /// Keeps the address of a shared body from being used for another.
    body: Bytes,
}

impl Held {
    /// Counts a body, unless another response holds the same one already.
    pub(super) fn shared(holder: &Arc<Holder>, body: &Bytes) -> Result<Held, ApiError> {
        let mut used = holder.memory.used.lock();
        if let Some(shared) = used.bodies.get(&key_of(body)).and_then(Weak::upgrade) {
            return Ok(Held { _reservation: shared });
        }
        holder.memory.resize(&mut used, holder, Purpose::Text, 0, body.len())?;
        let mut reservation = Reservation::empty(holder, Purpose::Text);
        reservation.size = body.len();
        reservation.body = body.clone();
        let reservation = Arc::new(reservation);
        used.bodies.insert(key_of(body), Arc::downgrade(&reservation));
        Ok(Held { _reservation: reservation })
    }
}

impl Reservation {
    pub(super) fn empty(holder: &Arc<Holder>, purpose: Purpose) -> Self {
        Reservation { holder: holder.clone(), purpose, size: 0, body: Bytes::new() }
    }

    pub(super) fn resize(&mut self, size: usize) -> Result<(), ApiError> {
        let memory = &self.holder.memory;
        memory.resize(&mut memory.used.lock(), &self.holder, self.purpose, self.size, size)?;
        self.size = size;
        Ok(())
    }

    pub(super) fn hold(mut self, size: usize) -> Result<Held, ApiError> {
        self.resize(size)?;
        Ok(Held { _reservation: Arc::new(self) })
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        let _cannot_fail = self.resize(0);
        if let Entry::Occupied(known) = self.holder.memory.used.lock().bodies.entry(key_of(&self.body))
            && known.get().strong_count() == 0
        {
            known.remove();
        }
    }
}

fn key_of(body: &Bytes) -> (usize, usize) {
    (body.as_ptr().addr(), body.len())
}

/// The same bytes, which keep `guard` until the connection has written them or is closed.
pub fn keeping(bytes: Bytes, guard: impl Send + 'static) -> Bytes {
    struct Guarded<G>(Bytes, G);
    impl<G> AsRef<[u8]> for Guarded<G> {
        fn as_ref(&self) -> &[u8] {
            &self.0
        }
    }
    Bytes::from_owner(Guarded(bytes, guard))
}
