//! The state's rows in sled, written in the background. They only make a start fast.
//!
//! Each batch holds the changed rows and the applied position, so the tables always hold one consistent, possibly
//! older, state. They are never the only copy: doubtful tables are set aside and rebuilt.

mod changes;
mod codec;
#[cfg(test)]
#[path = "../../../tests/suites/fuzz/database.rs"]
mod fuzz_database;
#[cfg(test)]
#[path = "../../../tests/suites/fuzz/harness.rs"]
mod fuzz_harness;
mod open;
mod pack;
mod read;
mod rows;
#[cfg(test)]
mod tests;
mod writer;

use std::path::PathBuf;
use std::sync::Arc;
use std::thread::JoinHandle;

use parking_lot::{Condvar, Mutex};
use serde::Serialize;
use serde::de::DeserializeOwned;
use state::State;

pub use self::open::{Loaded, open};
pub use self::rows::Rows;

/// The most queued changes, about 400 MiB of keys. Beyond it the tables are rebuilt. That costs more than any backlog,
/// so only a hanging disk should reach the limit.
const MAX_WAITING: usize = 4 << 20;
/// This many queued changes start a batch early.
const BATCH_CHANGES: usize = 1 << 20;

/// The place in the replicated log that a state belongs to. The tables store it with the rows.
pub trait Position: Serialize + DeserializeOwned + Clone + Default + Send + 'static {
    /// The state's index, which must equal the counter in the rows.
    fn index(&self) -> u64;
}

/// A state to write, with its position.
#[derive(Debug, Clone)]
struct Target<P> {
    state: Arc<State>,
    applied: P,
}

#[derive(Debug, Default)]
struct Waiting<P> {
    dirty: Rows,
    newest: Option<Target<P>>,
    /// The newest state is not written yet.
    due: bool,
    /// How often the state has changed.
    changes: u64,
    /// The rows on disk are unusable, so the whole state must be written.
    stale: bool,
    rebuilding: bool,
    closing: bool,
}

#[derive(Default)]
struct Shared<P> {
    waiting: Mutex<Waiting<P>>,
    wake: Condvar,
}

/// The tables' writer.
pub struct Tables<P: Position> {
    shared: Arc<Shared<P>>,
    thread: Mutex<Option<JoinHandle<()>>>,
    dir: PathBuf,
}

impl<P: Position> Tables<P> {
    /// Starts the writer. Call [`Tables::replace`] if the tables do not hold the current state.
    pub fn start(database: Loaded<P>, dir: PathBuf) -> std::io::Result<Self> {
        let waiting = Waiting { stale: database.stale, ..Waiting::default() };
        let shared = Arc::new(Shared { waiting: Mutex::new(waiting), wake: Condvar::new() });
        let (theirs, place) = (Arc::clone(&shared), dir.clone());
        let thread =
            runtime::task::vital_thread("tables-writer", move || writer::run(database, &place, &theirs))?;
        Ok(Tables { shared, thread: Mutex::new(Some(thread)), dir })
    }

    /// Tables that store nothing. Every start then builds the state from snapshot and log.
    #[cfg(feature = "simulation")]
    pub fn absent() -> Self {
        Tables { shared: Arc::default(), thread: Mutex::new(None), dir: PathBuf::new() }
    }

    pub fn dir(&self) -> &PathBuf {
        &self.dir
    }

    fn is_absent(&self) -> bool {
        cfg!(feature = "simulation") && self.thread.lock().is_none()
    }

    /// Notes that `dirty` rows changed on the way to `state`.
    pub fn follow(&self, state: &Arc<State>, applied: P, dirty: Rows) {
        if self.is_absent() {
            return;
        }
        let mut waiting = self.shared.waiting.lock();
        // A rebuild needs no keys, and may wait hours for disk space.
        if !waiting.stale {
            waiting.dirty.append(dirty);
        }
        waiting.newest = Some(Target { state: Arc::clone(state), applied });
        // A writer that has pending work wakes by its timer, or for a full batch.
        let wake = !waiting.due || waiting.dirty.len() >= BATCH_CHANGES;
        waiting.due = true;
        waiting.changes += 1;
        if waiting.dirty.len() > MAX_WAITING && !waiting.stale && !waiting.rebuilding {
            tracing::warn!(
                changes = waiting.dirty.len(),
                "the tables on disk lag too far behind; rebuilding them"
            );
            waiting.stale = true;
            waiting.dirty = Rows::default();
        }
        drop(waiting);
        if wake {
            self.shared.wake.notify_one();
        }
    }

    /// Rebuilds the tables from `state`.
    pub fn replace(&self, state: &Arc<State>, applied: P) {
        if self.is_absent() {
            return;
        }
        let mut waiting = self.shared.waiting.lock();
        waiting.dirty = Rows::default();
        waiting.due = true;
        waiting.newest = Some(Target { state: Arc::clone(state), applied });
        waiting.stale = true;
        drop(waiting);
        self.shared.wake.notify_one();
    }

    /// Writes what waits and ends the thread. Blocks; at most a batch and a flush.
    pub fn close(&self) {
        self.shared.waiting.lock().closing = true;
        self.shared.wake.notify_one();
        if let Some(thread) = self.thread.lock().take()
            && thread.join().is_err()
        {
            tracing::error!(dir = %self.dir.display(), "the writer of the tables panicked");
        }
    }
}

impl<P: Position> Drop for Tables<P> {
    fn drop(&mut self) {
        self.close();
    }
}

impl<P: Position> Loaded<P> {
    /// Writes one batch on this thread, for measurements that must not depend on the writer's timers.
    ///
    /// # Errors
    /// The tables cannot be read or written.
    pub fn write(&mut self, state: &Arc<State>, applied: P, dirty: &Rows) -> std::io::Result<()> {
        let target = Target { state: Arc::clone(state), applied };
        writer::write_rows(&self.database, &mut self.known, dirty, &target, usize::MAX)
            .and_then(|()| writer::compact_if_due(&self.database, &mut self.known, state, || false))
            .map_err(std::io::Error::other)
    }
}
