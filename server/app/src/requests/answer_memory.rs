//! The memory that all responses under way may hold together. See docs/internals/answers.md.

mod account;
mod buffer;
mod held;
mod lazy_json;

use std::collections::HashMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use runtime::metrics::Events;

use super::error::ApiError;
use super::team::Team;
pub use account::Account;
pub use buffer::{CountedBuffer, CountedText};
pub use held::{Held, keeping};
use held::{Holder, Reservation};
pub use lazy_json::{JsonCursor, LazyJson};

/// The kernel takes a body of up to this many bytes at once, so it is not counted and never refused.
pub const SMALL: usize = 64 << 10;
/// The bytes of a stream from another agent that may wait here: HTTP/2's window, and a few frames in queues.
pub const RELAYED: usize = transport::STREAM_WINDOW as usize + (512 << 10);

/// The most that a server sets aside for its caches of encoded jobs and events.
const FOR_CACHES_MAX: usize = 40 << 20;

static REFUSALS: Events = Events::new("nomad.http.answers.refused");

/// The budget of one agent. All sizes are in bytes.
#[derive(Debug)]
pub struct AnswerMemory {
    total: usize,
    /// The part of the total that no request can reserve.
    for_caches: usize,
    used: Mutex<Used>,
}

/// What memory is reserved for. The longer a caller can keep it, the less of it a team gets.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// The buffers of a stream, which may stay open for days.
    Stream,
    /// The buffers of a response that is sent in pieces, and has an end.
    Document,
    /// Text that is being built or sent.
    Text,
    /// A plan or a simulation while it computes.
    Computation,
}

#[derive(Debug, Default)]
struct Used {
    in_all: usize,
    by_team: HashMap<Team, usize>,
    /// By address and length. A body that many callers are sent counts once.
    bodies: HashMap<(usize, usize), Weak<Reservation>>,
}

impl AnswerMemory {
    pub fn new(total: usize) -> Arc<Self> {
        Arc::new(AnswerMemory { total, for_caches: 0, used: Mutex::default() })
    }

    /// The budget of a server, which keeps some texts after they were sent.
    pub fn with_caches(total: usize) -> Arc<Self> {
        Arc::new(AnswerMemory { total, for_caches: (total / 8).min(FOR_CACHES_MAX), used: Mutex::default() })
    }

    pub fn for_caches(&self) -> usize {
        self.for_caches
    }

    pub fn total(&self) -> usize {
        self.total
    }

    pub fn used(&self) -> usize {
        self.used.lock().in_all
    }

    /// The most that a team may hold while the others hold so much. It is a fraction of what they leave, so the next team
    /// always finds room.
    fn share(&self, team: &Team, purpose: Purpose, of_others: usize) -> usize {
        // Operators must still be able to look, however many teams there are.
        let kept_back = if *team == Team::Management { 0 } else { self.total / 8 };
        let sixteenths = match purpose {
            Purpose::Stream => 6,
            Purpose::Document => 7,
            Purpose::Text => 8,
            Purpose::Computation => 12,
        };
        // Without ACLs there is no next team.
        let sixteenths = if *team == Team::Everyone { (2 * sixteenths).min(16) } else { sixteenths };
        (self.total - self.for_caches - kept_back).saturating_sub(of_others) / 16 * sixteenths
    }

    /// The largest single reservation. Even without ACLs, one text leaves room for a second.
    fn largest(&self, team: &Team, purpose: Purpose) -> usize {
        let share = self.share(team, purpose, 0);
        if purpose == Purpose::Text { share.min((self.total - self.for_caches) / 2) } else { share }
    }

    /// Changes one reservation of a request from `old` bytes to `new`. Only a growth can fail.
    fn resize(
        &self,
        used: &mut Used,
        holder: &Holder,
        purpose: Purpose,
        old: usize,
        new: usize,
    ) -> Result<(), ApiError> {
        let team = &holder.team;
        let of_request = holder.bytes.load(Ordering::Relaxed) - old + new;
        let of_team = used.by_team.get(team).copied().unwrap_or(0);
        let largest = self.largest(team, purpose);
        // Waiting does not help a request that is in its own way.
        if new > old && (new > largest || of_request > self.share(team, purpose, 0)) {
            return Err(too_large(largest));
        }
        let afterwards = of_team - old + new;
        if new > old && afterwards > self.share(team, purpose, used.in_all - of_team) {
            return Err(self.no_room());
        }
        holder.bytes.store(of_request, Ordering::Relaxed);
        used.in_all = used.in_all - old + new;
        if afterwards == 0 {
            used.by_team.remove(team);
        } else {
            used.by_team.insert(team.clone(), afterwards);
        }
        Ok(())
    }

    /// The text fits into the 123 bytes with which a WebSocket closes.
    fn no_room(&self) -> ApiError {
        REFUSALS.add(1);
        ApiError::try_later(format!(
            "too many large responses and streams; try again, or raise limits.http_answer_memory_mb (now {})",
            self.total >> 20
        ))
    }
}

fn too_large(largest: usize) -> ApiError {
    REFUSALS.add(1);
    ApiError::BadRequest(format!(
        "the response would take more than {} MiB of memory; ask for less, or raise limits.http_answer_memory_mb",
        largest >> 20
    ))
}
