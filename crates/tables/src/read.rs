//! Loads all rows: one thread scans sled, and several decode.

use std::sync::mpsc::{self, Receiver, SyncSender};
use std::thread;

use parking_lot::Mutex;
use sled::{Db, IVec};
use state::{DecodedRow, RowKey, State};

use super::changes::Contents;
use super::codec;
use super::pack::Pack;

/// Values that are handed over together; most of them are packs.
const GROUP: usize = 64;
/// Groups that may wait for a thread; beyond them the reader decodes, too.
const WAITING: usize = 2;
/// More threads than this have nothing to do, because reading takes a third of the time.
const THREADS: usize = 4;

type Stored = (IVec, IVec);

/// What one thread has decoded.
#[derive(Default)]
struct Share {
    rows: Vec<DecodedRow>,
    known: Contents,
    fault: Option<String>,
}

impl Share {
    fn take(&mut self, database: &Db, group: Vec<Stored>) {
        for (key, stored) in group {
            if self.fault.is_some() {
                return;
            }
            if let Err(why) = self.row(database, &key, &stored) {
                self.fault = Some(why);
            }
        }
    }

    fn row(&mut self, database: &Db, key: &IVec, stored: &IVec) -> Result<(), String> {
        if **key != codec::SUM {
            self.known.sum.add(key, stored);
        }
        if codec::is_pack(key) {
            return Pack::decode(key, stored)?
                .into_rows()
                .try_for_each(|(key, value)| self.decoded(key, &value));
        }
        if !codec::is_row(key) {
            return Ok(());
        }
        let key = RowKey::from_bytes(key);
        let (value, pieces) = codec::get(database, &key, stored)?;
        if pieces > 0 {
            self.known.pieces.insert(key.as_bytes().to_vec(), pieces);
        }
        self.decoded(key, &value)
    }

    fn decoded(&mut self, key: RowKey, value: &[u8]) -> Result<(), String> {
        self.rows.push(DecodedRow::decode(key, value).map_err(|error| error.to_string())?);
        Ok(())
    }
}

/// Builds the state and the summary of the stored rows.
pub(crate) fn state(database: &Db) -> Result<(State, Contents), String> {
    let threads = thread::available_parallelism().map_or(1, usize::from).min(THREADS);
    state_with(database, threads - 1)
}

fn state_with(database: &Db, helpers: usize) -> Result<(State, Contents), String> {
    let mut rows = Vec::new();
    let mut known = Contents::default();
    for share in shares(database, helpers)? {
        if let Some(why) = share.fault {
            return Err(why);
        }
        rows.push(share.rows);
        known.pieces.extend(share.known.pieces);
        known.sum.join(share.known.sum);
    }
    let state = State::from_decoded(rows.into_iter().flatten()).map_err(|error| error.to_string())?;
    Ok((state, known))
}

fn shares(database: &Db, helpers: usize) -> Result<Vec<Share>, String> {
    let (sender, receiver) = mpsc::sync_channel(WAITING);
    let receiver = Mutex::new(receiver);
    thread::scope(|scope| {
        // Dropping the sender with this closure ends the other threads, also after an error.
        let sender = sender;
        let mut running = Vec::new();
        for _ in 0..helpers {
            let helper = thread::Builder::new().name("tables-decode".into());
            let helper = helper.spawn_scoped(scope, || help(database, &receiver));
            running.push(helper.map_err(|error| error.to_string())?);
        }
        let mut shares = vec![walk(database, &sender)?];
        drop(sender);
        // Decode the queued rest. With one core that is everything.
        shares.push(help(database, &receiver));
        for helper in running {
            shares.push(helper.join().map_err(|_panic| "a thread that decodes rows panicked")?);
        }
        Ok(shares)
    })
}

/// Scans all values, and decodes a group itself when the queue is full.
fn walk(database: &Db, sender: &SyncSender<Vec<Stored>>) -> Result<Share, String> {
    let mut mine = Share::default();
    let mut group = Vec::with_capacity(GROUP);
    for item in database.iter() {
        // Stop at the first error: a damaged page yields errors forever.
        group.push(item.map_err(|error| error.to_string())?);
        if group.len() == GROUP
            && let Err(refused) = sender.try_send(std::mem::replace(&mut group, Vec::with_capacity(GROUP)))
        {
            let (mpsc::TrySendError::Full(group) | mpsc::TrySendError::Disconnected(group)) = refused;
            mine.take(database, group);
        }
    }
    mine.take(database, group);
    Ok(mine)
}

fn help(database: &Db, receiver: &Mutex<Receiver<Vec<Stored>>>) -> Share {
    let mut share = Share::default();
    loop {
        let next = receiver.lock().recv();
        let Ok(group) = next else { return share };
        share.take(database, group);
    }
}

#[cfg(test)]
mod tests {
    use state::{Command, Envelope};

    use super::*;
    use crate::tests::fixture::register;
    use crate::writer;

    /// A database with more rows than the queue holds, one of them chunked.
    fn filled(dir: &std::path::Path) -> (Db, State) {
        let mut state = State::new();
        let mut apply = |envelope| drop(state.apply(envelope));
        let command = Command::BeginTenure { tenure: 1 };
        apply(Envelope { trace: String::new(), now_ns: 1, command });
        for number in 0..GROUP * 16 * (WAITING + 1) {
            let id = format!("job-{number}");
            let name = if number == 7 { "x".repeat(50_000) } else { id.clone() };
            apply(register(&id, &name, number as u64));
        }
        let database = sled::Config::new().path(dir).open().unwrap();
        writer::rebuild(&database, &mut Contents::default(), &state).unwrap();
        database.insert(codec::APPLIED, b"no row").unwrap();
        (database, state)
    }

    #[test]
    fn any_number_of_threads_reads_the_same() {
        let dir = tempfile::tempdir().unwrap();
        let (database, state) = filled(dir.path());
        for helpers in [0, 1, 3] {
            let (back, known) = state_with(&database, helpers).unwrap();
            assert!(format!("{back:?}") == format!("{state:?}"), "{helpers} helpers read another state");
            assert_eq!(known.pieces.into_values().collect::<Vec<_>>(), [5]);
        }
    }

    #[test]
    fn one_damaged_row_fails_the_load() {
        let dir = tempfile::tempdir().unwrap();
        let (database, _) = filled(dir.path());
        let (key, stored) = database.iter().nth(GROUP + 1).unwrap().unwrap();
        let mut damaged = stored.to_vec();
        *damaged.last_mut().unwrap() ^= 1;
        database.insert(key, damaged).unwrap();
        for helpers in [0, 1] {
            assert!(state_with(&database, helpers).unwrap_err().contains("checksum mismatch"));
        }
    }
}
