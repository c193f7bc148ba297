//! The thread that writes rows behind. It may be slow and it may fail; nobody waits for it.

use std::mem;
use std::path::Path;
use std::sync::PoisonError;
use std::time::{Duration, Instant};

use model::injected_faults::{self, Bug};
use sled::Db;
use state::{RowKey, State};

use super::changes::{Changes, Known};
use super::codec::{self, Pieces};
use super::open::{self, encode_applied};
use super::pack::Pack;
use super::{BATCH_CHANGES, Loaded, Rows, Shared, Target};
use crate::lock::lock;

/// From the beginning of one batch to that of the next. What changes twice meanwhile, as nearly every row of a
/// registration does, is written once.
const EVERY: Duration = Duration::from_secs(2);
/// After a calm, in which everything was written, the first batch waits for so long: a burst is served before its rows are
/// written. A start applies that much more of the log again.
const BURST: Duration = Duration::from_secs(10);
/// After so many values it rests for twice as long as they took, for half of the time between two batches at most: what
/// three writers do at once on two processors is missing for clients at that moment, and what they do little by little is
/// not.
const AT_ONCE: usize = 8;
const REST: Duration = Duration::from_secs(1);
/// After a failure (the disk is full) it tries again this much later: what room there is, the log needs first.
const RETRY: Duration = Duration::from_secs(5);
/// What one atomic batch, which is in memory as a whole, brings up to date at most.
const ONE_BATCH_CHANGES: usize = 2 * BATCH_CHANGES;
/// Rows per batch while more than that is written.
const REBUILD_ROWS: usize = 1_000;

enum Work {
    Some(Rows, Target),
    Everything(Target),
    Stop,
}

/// Writes behind what `loaded`, which lies in `dir`, holds. Runs until it is closed.
pub(super) fn run(loaded: Loaded, dir: &Path, shared: &Shared) {
    runtime::background::step_back();
    let Loaded { mut database, mut known, .. } = loaded;
    let mut last = Instant::now();
    loop {
        let work = next(shared, last);
        last = Instant::now();
        let result = match work {
            Work::Some(dirty, target) => write_rows(&database, &mut known, &dirty, &target),
            Work::Everything(target) => rewrite(&database, &mut known, &target),
            Work::Stop => break,
        };
        let mut waiting = lock(&shared.waiting);
        waiting.rebuilding = false;
        waiting.stale |= result.is_err();
        drop(waiting);
        if let Err(why) = result {
            tracing::error!(why, "the tables cannot be written and will be written anew");
            let Some(empty) = renew(database, dir, shared) else { return };
            (database, known) = (empty, Known::default());
        }
    }
    if let Err(error) = database.flush() {
        tracing::warn!(%error, "the tables could not be flushed; the log has everything");
    }
}

/// Empty tables as soon as there is room for them: after its first failure sled writes nothing any more, whatever the disk
/// does. `None` when they are closed before.
fn renew(failed: Db, dir: &Path, shared: &Shared) -> Option<Db> {
    drop(failed);
    loop {
        let closed = shared.wake.wait_timeout_while(lock(&shared.waiting), RETRY, |waiting| !waiting.closing);
        if closed.unwrap_or_else(PoisonError::into_inner).0.closing {
            return None;
        }
        match open::empty(dir) {
            Ok(database) => return Some(database),
            Err(why) => tracing::debug!(why, "there are no new tables yet"),
        }
    }
}

/// Waits for something to do, and long enough for it to be worth a batch.
fn next(shared: &Shared, last: Instant) -> Work {
    let mut waiting = lock(&shared.waiting);
    let mut due = last + EVERY;
    loop {
        let now = Instant::now();
        let has_work = waiting.newest.is_some() && (waiting.stale || waiting.due);
        let at_once = waiting.closing || waiting.stale || waiting.dirty.len() >= BATCH_CHANGES;
        match waiting.newest.clone() {
            Some(target) if has_work && (now >= due || at_once) => {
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
        waiting = shared
            .wake
            .wait_timeout(waiting, pause.max(Duration::from_millis(1)))
            .unwrap_or_else(PoisonError::into_inner)
            .0;
        if !has_work {
            // The planted bug shows while rows are written, and servers are killed every few seconds to find it.
            let burst = if injected_faults::is_active(Bug::AppliedOutsideBatch) { EVERY } else { BURST };
            due = Instant::now() + burst;
        }
    }
}

/// One atomic batch: rows, pieces and the applied position. More than one should have goes bit by bit.
pub(super) fn write_rows(
    database: &Db,
    known: &mut Known,
    dirty: &Rows,
    target: &Target,
) -> Result<(), String> {
    if injected_faults::is_active(Bug::AppliedOutsideBatch) {
        position_first(database, known, target)?;
    }
    if dirty.len() > ONE_BATCH_CHANGES {
        return catch_up(database, known, dirty, target);
    }
    let mut changes = Changes::default();
    let mut rest = Rest { since: Instant::now(), values: 0, left: REST };
    put_rows(database, &mut changes, &mut known.pieces, dirty.iter(), &target.state, || rest.take())?;
    apply(database, changes, known, target)
}

/// How long the writer has worked and may still rest.
struct Rest {
    since: Instant,
    values: usize,
    left: Duration,
}

impl Rest {
    /// After every value.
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
fn position_first(database: &Db, known: &mut Known, target: &Target) -> Result<(), String> {
    let mut changes = Changes::default();
    // The counter is the first of all rows.
    let counter = target.state.row_keys().next();
    put_rows(database, &mut changes, &mut known.pieces, &counter, &target.state, || {})?;
    apply(database, changes, known, target)?;
    std::thread::sleep(EVERY);
    Ok(())
}

/// More than one batch should have.
pub(super) fn catch_up(
    database: &Db,
    known: &mut Known,
    dirty: &Rows,
    target: &Target,
) -> Result<(), String> {
    let mut changes = Changes::default();
    changes.remove(codec::APPLIED);
    changes.apply(database, &mut known.sum)?;
    bit_by_bit(database, known, || dirty.iter().cloned(), &target.state)?;
    apply(database, Changes::default(), known, target)
}

/// Writes the whole state.
fn rewrite(database: &Db, known: &mut Known, target: &Target) -> Result<(), String> {
    rebuild(database, known, &target.state)?;
    apply(database, Changes::default(), known, target)
}

/// All rows of a state in the place of whatever there is.
pub(super) fn rebuild(database: &Db, known: &mut Known, state: &State) -> Result<(), String> {
    let fail = |error: sled::Error| error.to_string();
    database.remove(codec::APPLIED).map_err(fail)?;
    database.clear().map_err(fail)?;
    *known = Known::default();
    bit_by_bit(database, known, || state.row_keys(), state)
}

/// Writes rows in many batches. While that lasts there must be no applied position, so that a crash finds nothing usable.
fn bit_by_bit<Keys: Iterator<Item = RowKey>>(
    database: &Db,
    known: &mut Known,
    keys: impl Fn() -> Keys,
    state: &State,
) -> Result<(), String> {
    let alone = keys().filter(|key| key.pack_group().is_none());
    // Side by side, so that a pack is not read and written again for each of its rows.
    let mut together: Vec<_> = keys().filter_map(|key| Some((key.pack_group()?, key))).collect();
    together.sort_unstable();
    let mut keys = alone.chain(together.into_iter().map(|(_, key)| key));
    loop {
        let group: Vec<RowKey> = keys.by_ref().take(REBUILD_ROWS).collect();
        if group.is_empty() {
            return Ok(());
        }
        let mut changes = Changes::default();
        put_rows(database, &mut changes, &mut known.pieces, &group, state, || {})?;
        changes.apply(database, &mut known.sum)?;
    }
}

/// Puts the values that some rows, which may be named several times, have in `state` into `changes`: into the packs of those
/// that keep company. `pause` is called after each value.
fn put_rows<'a>(
    database: &Db,
    changes: &mut Changes,
    pieces: &mut Pieces,
    keys: impl IntoIterator<Item = &'a RowKey>,
    state: &State,
    mut pause: impl FnMut(),
) -> Result<(), String> {
    let mut keys: Vec<_> = keys.into_iter().map(|key| (key.pack_group(), key)).collect();
    keys.sort_unstable();
    // Of two jobs that had the same name, the one that is gone comes first, and both have one row.
    keys.reverse();
    keys.dedup_by_key(|(company, key)| (*company, key.as_bytes()));
    let mut rows = keys.into_iter().rev().peekable();
    while let Some((company, key)) = rows.next() {
        let Some(company) = company else {
            codec::put_counted(changes, pieces, key, state.row(key).as_deref());
            pause();
            continue;
        };
        let mut pack = Pack::get(database, company)?;
        pack.change(database, changes, pieces, key, state.row(key))?;
        while let Some((_, key)) = rows.next_if(|(next, _)| *next == Some(company)) {
            pack.change(database, changes, pieces, key, state.row(key))?;
        }
        pack.write(changes, pieces, company);
        pause();
    }
    Ok(())
}

/// Makes changes after which the rows are those of `target`, and says so in the same batch. It outlasts the process; what a
/// power cut leaves of it is not known until it is read.
fn apply(database: &Db, mut changes: Changes, known: &mut Known, target: &Target) -> Result<(), String> {
    changes.insert(codec::LAYOUT, codec::CURRENT);
    changes.insert(codec::APPLIED, encode_applied(&target.applied).map_err(|error| error.to_string())?);
    changes.apply(database, &mut known.sum)?;
    database.flush().map_err(|error| error.to_string())?;
    Ok(())
}
