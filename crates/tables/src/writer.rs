//! The thread that writes rows. It may be slow or fail, because no request waits for it.

use std::mem;
use std::path::Path;
use std::time::{Duration, Instant};

use model::injected_faults::{self, Bug};
use runtime::metrics::Events;
use sled::Db;
use state::{RowKey, State};

use super::changes::{Changes, Contents};
use super::codec;
use super::open::{self, encode_applied};
use super::pack::RowChange;
use super::{BATCH_CHANGES, Loaded, Position, Rows, Shared, Target, Waiting};

/// Interval between batches. A row that changes twice within it is written once.
const EVERY: Duration = Duration::from_secs(2);
/// After a long batch the writer pauses this many times as long, up to [`PAUSE_MAX`] or until the changes stop. Under
/// lasting load it would otherwise never rest, and would write each allocation once for each of its states.
const PAUSE_FACTOR: u32 = 4;
/// With a minute, the batches of a million allocations took a sixth more memory, and a restart had more to replay.
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// Delay of the first batch after an idle period, so that a burst of requests is served first. A start replays that
/// much more log.
const BURST: Duration = Duration::from_secs(10);
/// After this many values the writer sleeps twice as long as it worked, up to [`REST`] per batch, to leave processors
/// for requests.
const AT_ONCE: usize = 8;
const REST: Duration = Duration::from_secs(1);
/// Delay after a failure such as a full disk. The log needs free space first.
const RETRY: Duration = Duration::from_secs(5);
/// An atomic batch may take one of this many parts of the server's memory.
const MEMORY_PARTS: u64 = 64;
/// The bytes of memory for each batch of a rebuild or a compaction, which gain nothing from large ones.
const REBUILD_MEMORY: usize = 4 << 20;

static ROWS_WRITTEN: Events = Events::new("nomad.raft.tables.rows_written");

enum Work<P> {
    Some(Rows, Target<P>),
    Everything(Target<P>),
    Stop,
}

/// Keeps the tables in `dir` current until they are closed.
pub(crate) fn run<P: Position>(loaded: Loaded<P>, dir: &Path, shared: &Shared<P>) {
    runtime::background::lower_priority();
    let Loaded { mut database, mut known, .. } = loaded;
    let mut last = Instant::now();
    let memory = usize::try_from(runtime::machine::own_memory() / MEMORY_PARTS).unwrap_or(usize::MAX);
    loop {
        let work = next(shared, last);
        last = Instant::now();
        let result = match work {
            Work::Some(dirty, target) => {
                write_rows(&database, &mut known, &dirty, &target, memory).and_then(|()| {
                    compact_if_due(&database, &mut known, &target.state, || shared.waiting.lock().closing)
                })
            }
            Work::Everything(target) => rewrite(&database, &mut known, &target),
            Work::Stop => break,
        };
        let mut waiting = shared.waiting.lock();
        waiting.rebuilding = false;
        waiting.stale |= result.is_err();
        drop(waiting);
        if let Err(why) = result {
            tracing::error!(why, "cannot write the tables; they will be rebuilt");
            let Some(empty) = renew(database, dir, shared) else { return };
            (database, known) = (empty, Contents::default());
        } else {
            // The writer's own rests do not count as work.
            pause(shared, (last.elapsed().saturating_sub(REST) * PAUSE_FACTOR).min(PAUSE_MAX));
        }
    }
    if let Err(error) = database.flush() {
        tracing::warn!(%error, "the tables could not be flushed; the log has everything");
    }
}

/// Waits until empty tables can be created, because sled writes nothing after its first failure. Returns `None` if the
/// tables are closed first.
fn renew<P: Position>(failed: Db, dir: &Path, shared: &Shared<P>) -> Option<Db> {
    drop(failed);
    loop {
        let mut waiting = shared.waiting.lock();
        shared.wake.wait_while_for(&mut waiting, |waiting| !waiting.closing, RETRY);
        if waiting.closing {
            return None;
        }
        drop(waiting);
        match open::empty::<P>(dir) {
            Ok(database) => return Some(database),
            Err(why) => tracing::debug!(why, "there are no new tables yet"),
        }
    }
}

/// Waits for `time`, but only while the state keeps changing and nothing has to be written at once.
fn pause<P: Position>(shared: &Shared<P>, time: Duration) {
    let (start, mut waiting, mut seen) = (Instant::now(), shared.waiting.lock(), None);
    while start.elapsed() < time
        && !is_urgent(&waiting)
        && seen.replace(waiting.changes) != Some(waiting.changes)
    {
        shared.wake.wait_while_for(&mut waiting, |waiting| !is_urgent(waiting), EVERY.min(time));
    }
}

fn is_urgent<P>(waiting: &Waiting<P>) -> bool {
    waiting.closing || waiting.stale || waiting.dirty.len() >= BATCH_CHANGES
}

/// Waits for something to do, and long enough for it to be worth a batch.
fn next<P: Position>(shared: &Shared<P>, last: Instant) -> Work<P> {
    let mut waiting = shared.waiting.lock();
    let mut due = last + EVERY;
    loop {
        let now = Instant::now();
        let has_work = waiting.newest.is_some() && (waiting.stale || waiting.due);
        match waiting.newest.clone() {
            Some(target) if has_work && (now >= due || is_urgent(&waiting)) => {
                waiting.due = false;
                let dirty = mem::take(&mut waiting.dirty);
                if mem::take(&mut waiting.stale) {
                    waiting.rebuilding = true;
                    return Work::Everything(target);
                }
                return Work::Some(dirty, target);
            }
            _ if waiting.closing => return Work::Stop,
            _ => {}
        }
        let pause = if has_work { due.saturating_duration_since(now) } else { Duration::from_secs(60) };
        shared.wake.wait_for(&mut waiting, pause.max(Duration::from_millis(1)));
        if !has_work {
            // The planted bug shows while rows are written, and servers are killed every few seconds to find it.
            let burst = if injected_faults::is_active(Bug::AppliedOutsideBatch) { EVERY } else { BURST };
            due = Instant::now() + burst;
        }
    }
}

/// Writes rows and position in one atomic batch, or in several if one would take more than `memory` bytes.
pub(crate) fn write_rows<P: Position>(
    database: &Db,
    known: &mut Contents,
    dirty: &Rows,
    target: &Target<P>,
    memory: usize,
) -> Result<(), String> {
    if injected_faults::is_active(Bug::AppliedOutsideBatch) {
        position_first(database, known, target)?;
    }
    let mut rest = Throttle { since: Instant::now(), values: 0, left: REST };
    let changes = put_rows(database, known, dirty.iter(), &target.state, memory, || rest.take())?;
    apply(database, changes, known, target)
}

/// How long the writer has worked and may still rest.
struct Throttle {
    since: Instant,
    values: usize,
    left: Duration,
}

impl Throttle {
    /// Counts a value and sleeps when due.
    fn take(&mut self) {
        self.values += 1;
        if self.values.is_multiple_of(AT_ONCE) {
            let rest = (2 * self.since.elapsed()).min(self.left);
            std::thread::sleep(rest);
            self.left -= rest;
            self.since = Instant::now();
        }
    }
}

/// For [`Bug::AppliedOutsideBatch`]: the position and the counter that has to equal it, a while before the rows.
fn position_first<P: Position>(
    database: &Db,
    known: &mut Contents,
    target: &Target<P>,
) -> Result<(), String> {
    // The counter is the first of all rows.
    let counter = target.state.row_keys().next();
    let changes = put_rows(database, known, &counter, &target.state, usize::MAX, || {})?;
    apply(database, changes, known, target)?;
    std::thread::sleep(EVERY);
    Ok(())
}

/// Writes the whole state.
fn rewrite<P: Position>(database: &Db, known: &mut Contents, target: &Target<P>) -> Result<(), String> {
    rebuild(database, known, &target.state)?;
    apply(database, Changes::default(), known, target)
}

/// Replaces all stored rows with those of `state`.
pub(crate) fn rebuild(database: &Db, known: &mut Contents, state: &State) -> Result<(), String> {
    let fail = |error: sled::Error| error.to_string();
    database.remove(codec::APPLIED).map_err(fail)?;
    database.clear().map_err(fail)?;
    *known = Contents::default();
    compact(database, known, state, REBUILD_MEMORY, || false)
}

/// Calls [`compact`] if most of what is stored is outdated.
pub(crate) fn compact_if_due(
    database: &Db,
    known: &mut Contents,
    state: &State,
    must_stop: impl FnMut() -> bool,
) -> Result<(), String> {
    if known.packs.needs_compaction() {
        compact(database, known, state, REBUILD_MEMORY, must_stop)?;
        database.flush().map_err(|error| error.to_string())?;
    }
    Ok(())
}

/// Appends all rows of `state`, and then removes the packs from before, in batches of `memory` bytes. If the tables hold
/// that state, they do so after each batch, so a crash or `must_stop` may end this at any of them.
pub(crate) fn compact(
    database: &Db,
    known: &mut Contents,
    state: &State,
    memory: usize,
    mut must_stop: impl FnMut() -> bool,
) -> Result<(), String> {
    let Contents { packs, sum } = known;
    let first_new = packs.numbers.end;
    let mut rows = state.rows().peekable();
    let mut changes = Changes::default();
    loop {
        if let Some((key, value)) = rows.next() {
            packs.push(RowChange { key: key.as_bytes(), value: Some(&value) });
            ROWS_WRITTEN.add(1);
            if packs.is_full() || rows.peek().is_none() {
                packs.close(&mut changes);
            }
        } else if packs.numbers.start < first_new {
            packs.remove_oldest(&mut changes);
        } else {
            packs.outdated_bytes = 0;
            return changes.apply(database, sum);
        }
        if changes.memory > memory {
            mem::take(&mut changes).apply(database, sum)?;
            if must_stop() {
                return Ok(());
            }
        }
    }
}

/// The changes for `keys`, which may repeat. Whenever they need more than `memory` bytes they are applied, and only the
/// rest is returned. Calls `pause` after each value.
pub(crate) fn put_rows<'a>(
    database: &Db,
    known: &mut Contents,
    keys: impl IntoIterator<Item = &'a RowKey>,
    state: &State,
    memory: usize,
    mut pause: impl FnMut(),
) -> Result<Changes, String> {
    let Contents { packs, sum } = known;
    let mut changes = Changes::default();
    let mut keys: Vec<_> = keys.into_iter().map(|key| (key.as_bytes(), key)).collect();
    // In this order, similar rows are neighbours and compress well.
    keys.sort_unstable_by_key(|(bytes, _)| *bytes);
    keys.dedup_by_key(|(bytes, _)| *bytes);
    ROWS_WRITTEN.add(keys.len() as u64);
    for (bytes, key) in keys {
        if changes.memory > memory {
            // The rows are of two times from here on, so a start after a crash must not use them.
            changes.remove(codec::APPLIED);
            mem::take(&mut changes).apply(database, sum)?;
        }
        packs.push(RowChange { key: bytes, value: state.row(key).as_deref() });
        if packs.is_full() {
            packs.close(&mut changes);
            pause();
        }
    }
    packs.close(&mut changes);
    Ok(changes)
}

/// Applies `changes` with the position of `target` in one batch. The batch survives a process crash, but maybe not a
/// power loss.
fn apply<P: Position>(
    database: &Db,
    mut changes: Changes,
    known: &mut Contents,
    target: &Target<P>,
) -> Result<(), String> {
    changes.insert(codec::LAYOUT, codec::CURRENT);
    changes.insert(codec::APPLIED, encode_applied(&target.applied).map_err(|error| error.to_string())?);
    changes.apply(database, &mut known.sum)?;
    database.flush().map_err(|error| error.to_string())?;
    Ok(())
}
