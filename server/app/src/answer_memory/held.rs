//! A reservation, which ends when the last byte that it stands for has left the process.

use std::collections::hash_map::Entry;
use std::sync::Arc;

use bytes::Bytes;

use super::{AnswerMemory, key_of};
use crate::access::Team;

/// Memory that counts as used until the last clone is dropped.
#[derive(Clone)]
pub struct Held(pub(super) Arc<Reservation>);

pub(super) struct Reservation {
    pub(super) memory: Arc<AnswerMemory>,
    /// `None` for the answer that runs alone.
    pub(super) team: Option<Team>,
    pub(super) size: usize,
    /// Keeps the address from being used for another body.
    pub(super) body: Bytes,
}

impl Drop for Reservation {
    fn drop(&mut self) {
        let mut used = self.memory.used.lock();
        if let Entry::Occupied(known) = used.bodies.entry(key_of(&self.body))
            && known.get().strong_count() == 0
        {
            known.remove();
        }
        match self.team.take().map(|team| used.by_team.entry(team)) {
            Some(Entry::Occupied(mut of_team)) => {
                *of_team.get_mut() -= self.size;
                if *of_team.get() == 0 {
                    of_team.remove();
                }
                used.in_all -= self.size;
            }
            Some(Entry::Vacant(_)) => {}
            None => used.alone = 0,
        }
        drop(used);
        self.memory.freed.notify_waiters();
    }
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
