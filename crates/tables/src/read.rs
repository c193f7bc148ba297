//! Loads all rows: one thread scans sled, and several decode.

use std::collections::HashSet;
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::thread;

use parking_lot::Mutex;
use sled::Db;
use state::{DecodedRow, RowKey, State};

use super::changes::Contents;
use super::codec::{self, Stored};
use super::pack::{self, Packs, RowChange};

/// Rows are handed over together when their values have this size.
const GROUP_BYTES: usize = 256 << 10;
/// Groups that may wait for a thread; beyond them the reader decodes, too.
const WAITING: usize = 2;
/// More threads than this have nothing to do, because reading takes a third of the time.
const THREADS: usize = 4;

/// Rows that are not decoded yet.
#[derive(Default)]
struct Group {
    rows: Vec<(RowKey, Vec<u8>)>,
    bytes: usize,
}

impl Group {
    fn add(&mut self, change: RowChange<'_>) {
        if let Some(value) = change.value {
            self.rows.push((RowKey::from_bytes(change.key), value.to_vec()));
            self.bytes += value.len();
        }
    }
}

/// What one thread has decoded.
#[derive(Default)]
struct Share {
    rows: Vec<DecodedRow>,
    fault: Option<String>,
}

impl Share {
    fn take(&mut self, group: Group) {
        for (key, value) in group.rows {
            match DecodedRow::decode(key, &value) {
                Ok(row) => self.rows.push(row),
                Err(error) => self.fault = Some(error.to_string()),
            }
        }
    }
}

/// Takes the rows that count out of the stored values, which must come in the order of their keys.
struct Scan<'a> {
    database: &'a Db,
    packs: &'a mut Packs,
    /// The rows whose newest change has been read.
    seen: HashSet<Box<[u8]>>,
    group: Group,
}

impl Scan<'_> {
    fn take(&mut self, key: &[u8], stored: &[u8]) -> Result<(), String> {
        let damaged = || format!("pack {key:?} is damaged");
        match Stored::at(key) {
            Stored::Pack(number) => {
                let (compressed, pieces) = codec::get(self.database, key, stored)?;
                self.packs.pieces.extend((pieces > 0).then(|| (key.to_vec(), pieces)));
                self.packs.numbers = number..self.packs.numbers.end.max(number.saturating_add(1));
                pack::read(&compressed, |change| self.take_if_newest(change)).ok_or_else(damaged)?;
            }
            Stored::FormerPack => pack::read_former(stored, |row| self.group.add(row)).ok_or_else(damaged)?,
            Stored::FormerRow => {
                let (value, _) = codec::get(self.database, key, stored)?;
                self.group.add(RowChange { key, value: Some(&value) });
            }
            Stored::Other => {}
        }
        Ok(())
    }

    fn take_if_newest(&mut self, change: RowChange<'_>) {
        if self.seen.insert(change.key.into()) {
            self.packs.count_newest(change);
            self.group.add(change);
        } else {
            self.packs.outdated_bytes += change.bytes();
        }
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
    for share in shares(database, helpers, &mut known)? {
        if let Some(why) = share.fault {
            return Err(why);
        }
        rows.push(share.rows);
    }
    let state = State::from_decoded(rows.into_iter().flatten()).map_err(|error| error.to_string())?;
    Ok((state, known))
}

fn shares(database: &Db, helpers: usize, known: &mut Contents) -> Result<Vec<Share>, String> {
    let (sender, receiver) = mpsc::sync_channel(WAITING);
    let receiver = Mutex::new(receiver);
    thread::scope(|scope| {
        // Dropping the sender with this closure ends the other threads, also after an error.
        let sender = sender;
        let mut running = Vec::new();
        for _ in 0..helpers {
            let helper = thread::Builder::new().name("tables-decode".into());
            let helper = helper.spawn_scoped(scope, || help(&receiver));
            running.push(helper.map_err(|error| error.to_string())?);
        }
        let mut shares = vec![walk(database, known, &sender)?];
        drop(sender);
        // Decode the queued rest. With one core that is everything.
        shares.push(help(&receiver));
        for helper in running {
            shares.push(helper.join().map_err(|_panic| "a thread that decodes rows panicked")?);
        }
        Ok(shares)
    })
}

/// Scans all values, and decodes a group itself when the queue is full.
fn walk(database: &Db, known: &mut Contents, sender: &SyncSender<Group>) -> Result<Share, String> {
    let mut mine = Share::default();
    let mut scan = Scan { database, packs: &mut known.packs, seen: HashSet::new(), group: Group::default() };
    for item in database.iter() {
        // Stop at the first error: a damaged page yields errors forever.
        let (key, stored) = item.map_err(|error| error.to_string())?;
        if *key != codec::SUM {
            known.sum.add(&key, &stored);
        }
        scan.take(&key, &stored)?;
        if scan.group.bytes >= GROUP_BYTES
            && let Err(refused) = sender.try_send(std::mem::take(&mut scan.group))
        {
            let (mpsc::TrySendError::Full(group) | mpsc::TrySendError::Disconnected(group)) = refused;
            mine.take(group);
        }
    }
    mine.take(scan.group);
    Ok(mine)
}

fn help(receiver: &Mutex<Receiver<Group>>) -> Share {
    let mut share = Share::default();
    loop {
        let next = receiver.lock().recv();
        let Ok(group) = next else { return share };
        share.take(group);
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
        for number in 0..GROUP_BYTES / 256 * (WAITING + 1) {
            let id = format!("job-{number}");
            let name = if number == 7 { "x".repeat(2_000_000) } else { id.clone() };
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
            assert_eq!(known.packs.pieces.into_values().max(), Some(2));
        }
    }

    #[test]
    fn one_damaged_row_fails_the_load() {
        let dir = tempfile::tempdir().unwrap();
        let (database, _) = filled(dir.path());
        let (key, stored) = database.iter().next().unwrap().unwrap();
        let mut damaged = stored.to_vec();
        *damaged.last_mut().unwrap() ^= 1;
        database.insert(key, damaged).unwrap();
        for helpers in [0, 1] {
            assert!(state_with(&database, helpers).unwrap_err().contains("checksum mismatch"));
        }
    }
}
