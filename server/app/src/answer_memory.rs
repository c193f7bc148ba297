//! The memory that all answers under way may hold together. See docs/internals/answers.md.

mod buffer;
mod held;

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use parking_lot::Mutex;
use runtime::metrics::Events;
use tokio::sync::Notify;

use crate::access::Team;
use crate::error::ApiError;
pub use buffer::CountedBuffer;
use held::Reservation;
pub use held::{Held, keeping};

/// The kernel takes a body of up to this many bytes at once, so it is not counted and never refused.
pub const SMALL: usize = 64 << 10;
/// The bytes of a stream from another agent that may wait here: HTTP/2's window, and a few frames in queues.
pub const RELAYED: usize = transport::STREAM_WINDOW as usize + (512 << 10);
/// So much of the budget, but half at most, is never handed out. It is for answers that are being built and not yet counted.
const FOR_BUILDING: usize = 128 << 20;
/// The rest has this many parts. One is for management tokens, and no two teams can take all the others.
const PARTS: usize = 4;

static REFUSALS: Events = Events::new("nomad.http.answers.refused");

/// The budget of one server. All sizes are in bytes.
pub struct AnswerMemory {
    total: usize,
    /// What all teams may hold together.
    shared: usize,
    part: usize,
    used: Mutex<Used>,
    freed: Notify,
}

#[derive(Default)]
struct Used {
    in_all: usize,
    by_team: HashMap<Team, usize>,
    /// The size of the one answer that no part could hold, and which therefore runs beside the parts; or 0.
    alone: usize,
    /// By address and length. A body that many callers are sent counts once.
    bodies: HashMap<(usize, usize), Weak<Reservation>>,
}

impl AnswerMemory {
    /// Without ACLs all requests have the same team, which therefore gets all parts that are handed out.
    pub fn new(total: usize, acls_enabled: bool) -> Arc<Self> {
        let rest = total - FOR_BUILDING.min(total / 2);
        let (shared, part) = if acls_enabled { (rest - rest / PARTS, rest / PARTS) } else { (rest, rest) };
        Arc::new(AnswerMemory { total, shared, part, used: Mutex::default(), freed: Notify::new() })
    }

    pub fn total(&self) -> usize {
        self.total
    }

    /// The most that one team may hold.
    pub fn part(&self) -> usize {
        self.part
    }

    pub fn used(&self) -> usize {
        let used = self.used.lock();
        used.in_all + used.alone
    }

    /// Reserves memory for a computation.
    ///
    /// # Errors
    /// 429 if there is no room.
    pub fn reserve(self: &Arc<Self>, team: &Team, size: usize) -> Result<Held, ApiError> {
        self.take(&mut self.used.lock(), team, size, 0, Bytes::new()).ok_or_else(|| self.refusal())
    }

    /// Reserves the buffers of a stream. Streams may stay open for days, so they leave a quarter of a part to other answers
    /// and to their own large pieces.
    ///
    /// # Errors
    /// 429 if there is no room.
    pub fn reserve_for_stream(self: &Arc<Self>, team: &Team, size: usize) -> Result<Held, ApiError> {
        self.take(&mut self.used.lock(), team, size, self.part / 4, Bytes::new())
            .ok_or_else(|| self.refusal())
    }

    /// Counts a body, unless another answer holds the same one already. `None` if there is no room.
    pub fn hold(self: &Arc<Self>, team: &Team, body: &Bytes) -> Option<Held> {
        let (mut used, key) = (self.used.lock(), key_of(body));
        if let Some(shared) = used.bodies.get(&key).and_then(Weak::upgrade) {
            return Some(Held(shared));
        }
        let held = self.take(&mut used, team, body.len(), 0, body.clone())?;
        used.bodies.insert(key, Arc::downgrade(&held.0));
        Some(held)
    }

    /// Waits until a body of this size would fit. It reserves nothing.
    pub async fn room_for(&self, team: &Team, size: usize) {
        loop {
            let freed = self.freed.notified();
            if self.fits(&self.used.lock(), team, size) {
                return;
            }
            freed.await;
        }
    }

    /// The answer to a request for which there is no room.
    pub fn refusal(&self) -> ApiError {
        REFUSALS.add(1);
        ApiError::try_later(format!(
            "too many large answers and streams are under way: this server has {} MiB for them, and {} MiB for one team; \
             try again, or raise limits.http_answer_memory_mb",
            self.total >> 20,
            self.part >> 20
        ))
    }

    fn fits(&self, used: &Used, team: &Team, size: usize) -> bool {
        if size > self.part {
            return used.alone == 0;
        }
        // Operators must still be able to look when the teams have taken all.
        (used.in_all + size <= self.shared || *team == Team::Management)
            && used.by_team.get(team).unwrap_or(&0) + size <= self.part
    }

    fn take(
        self: &Arc<Self>,
        used: &mut Used,
        team: &Team,
        size: usize,
        spare: usize,
        body: Bytes,
    ) -> Option<Held> {
        if !self.fits(used, team, size + spare) {
            return None;
        }
        let team = (size + spare <= self.part).then(|| team.clone());
        match &team {
            Some(team) => {
                used.in_all += size;
                *used.by_team.entry(team.clone()).or_default() += size;
            }
            None => used.alone = size,
        }
        Some(Held(Arc::new(Reservation { memory: self.clone(), team, size, body })))
    }
}

fn key_of(body: &Bytes) -> (usize, usize) {
    (body.as_ptr().addr(), body.len())
}
