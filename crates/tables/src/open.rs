//! Opens sled with a deadline and loads the state. Doubtful tables are set aside, not repaired.
//!
//! Each attempt has its own directory (`tables/<number>`), so a thread that still hangs in the old one cannot touch the
//! new one.

use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{fs, io};

use sled::Db;
use state::State;

use super::changes::Contents;
use super::{Position, codec, read};

/// sled's page cache. Nothing is read after the start but the leaves that change.
const CACHE_BYTES: u64 = 16 << 20;

/// How long it may take to make empty tables.
const EMPTY_LIMIT: Duration = Duration::from_secs(10);
/// sled's error text for a database that is open elsewhere.
const LOCKED: &str = "could not acquire lock";
/// How long to wait for that lock.
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);
const LOCK_PAUSE: Duration = Duration::from_millis(20);

/// An open database and what it holds.
pub struct Loaded<P> {
    pub(crate) database: Db,
    pub(crate) known: Contents,
    /// Whether the tables must be rebuilt before the next batch.
    pub(crate) stale: bool,
    /// `None` if the tables hold no usable state.
    pub found: Option<(P, State)>,
}

/// Opens the newest tables below `root`. Blocks up to `deadline`, then starts empty ones.
pub fn open<P: Position>(root: &Path, deadline: Duration) -> io::Result<(Loaded<P>, PathBuf)> {
    fs::create_dir_all(root)?;
    let mut newest = 0;
    for entry in fs::read_dir(root)? {
        let path = entry?.path();
        match path.file_name().and_then(|name| name.to_str()).and_then(|name| name.parse::<u64>().ok()) {
            Some(number) => newest = newest.max(number),
            None if path.extension().is_some_and(|extension| extension == "old") => fs::remove_dir_all(path)?,
            None => {}
        }
    }
    let dir = root.join(newest.to_string());
    match attempt(&dir, deadline) {
        Ok(loaded) => return Ok((loaded, dir)),
        Err(why) => {
            tracing::error!(dir = %dir.display(), why, "the tables on disk are set aside; rebuilding from snapshot and log")
        }
    }
    // Keep one damaged copy for diagnosis. The next start deletes the previous one.
    let bad = root.join("damaged");
    if bad.exists() {
        fs::rename(&bad, root.join(format!("{newest}.old")))?;
    }
    if dir.exists() {
        fs::rename(&dir, &bad)?;
    }
    let dir = root.join((newest + 1).to_string());
    attempt(&dir, deadline).map(|loaded| (loaded, dir)).map_err(io::Error::other)
}

/// Replaces the closed tables in `dir` with empty ones.
pub(crate) fn empty<P: Position>(dir: &Path) -> Result<Db, String> {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.to_string()),
        _ => attempt::<P>(dir, EMPTY_LIMIT).map(|loaded| loaded.database),
    }
}

fn attempt<P: Position>(dir: &Path, deadline: Duration) -> Result<Loaded<P>, String> {
    delete_leftovers(dir).map_err(|error| error.to_string())?;
    let (sender, receiver) = mpsc::channel();
    let path = dir.to_path_buf();
    std::thread::Builder::new()
        .name("tables-open".into())
        .spawn(move || {
            // The receiver is gone after the deadline.
            let _ = sender.send(open_and_load(&path));
        })
        .map_err(|error| error.to_string())?;
    match receiver.recv_timeout(deadline) {
        Ok(result) => result,
        Err(mpsc::RecvTimeoutError::Timeout) => Err(format!("not open after {} s", deadline.as_secs())),
        Err(mpsc::RecvTimeoutError::Disconnected) => Err("sled panicked".into()),
    }
}

/// An open while the disk was full leaves these behind, and no later open succeeds until they are gone.
fn delete_leftovers(dir: &Path) -> io::Result<()> {
    if !dir.exists() {
        return Ok(());
    }
    for entry in fs::read_dir(dir)? {
        let path = entry?.path();
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        if name.starts_with("snap.") && name.ends_with(".generating") {
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

fn open_and_load<P: Position>(dir: &Path) -> Result<Loaded<P>, String> {
    // The writer flushes by itself, after each batch.
    let config = sled::Config::new().path(dir).cache_capacity(CACHE_BYTES).flush_every_ms(None);
    let database = unlocked(&config)?;
    let get = |key: [u8; 2]| database.get(key).map_err(|error| error.to_string());
    let layout = get(codec::LAYOUT)?.unwrap_or_default();
    let current = layout == codec::CURRENT;
    let Some(applied) = get(codec::APPLIED)?.filter(|_| current || codec::FORMER.contains(&&*layout)) else {
        // Empty, half written, or of another version: snapshot and log have everything.
        let stale = !database.is_empty();
        return Ok(Loaded { database, known: Contents::default(), stale, found: None });
    };
    let applied: P = decode_applied(&applied)?;
    let (state, known) = read::state(&database)?;
    if get(codec::SUM)?.is_none_or(|sum| sum != known.sum.to_bytes()) {
        return Err("the checksum over all rows does not match".into());
    }
    state.check_rows()?;
    if state.index() != applied.index() {
        return Err(format!(
            "the rows have index {}, the applied position has {}",
            state.index(),
            applied.index()
        ));
    }
    Ok(Loaded { database, known, stale: !current, found: Some((applied, state)) })
}

/// Waits for the lock and opens the database. sled's own threads or a dying process may hold it briefly, which is not
/// damage.
fn unlocked(config: &sled::Config) -> Result<Db, String> {
    let since = Instant::now();
    loop {
        match config.open() {
            Err(sled::Error::Io(error))
                if error.to_string().starts_with(LOCKED) && since.elapsed() < LOCK_TIMEOUT =>
            {
                std::thread::sleep(LOCK_PAUSE);
            }
            opened => return opened.map_err(|error| error.to_string()),
        }
    }
}

/// Encodes the position after its checksum.
pub(crate) fn encode_applied<P: Position>(applied: &P) -> Result<Vec<u8>, rmp_serde::encode::Error> {
    let body = rmp_serde::to_vec_named(applied)?;
    let mut bytes = crc32c::crc32c(&body).to_le_bytes().to_vec();
    bytes.extend_from_slice(&body);
    Ok(bytes)
}

fn decode_applied<P: Position>(bytes: &[u8]) -> Result<P, String> {
    let (sum, body) = bytes.split_at_checked(4).ok_or("the applied position is cut short")?;
    if sum != crc32c::crc32c(body).to_le_bytes() {
        return Err("the applied position is damaged".into());
    }
    rmp_serde::from_slice(body).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use model::Evaluation;
    use model::id::JobKey;
    use state::{Command, Envelope, RowKey};

    use super::*;
    use crate::tests::fixture::{Applied, open, register};
    use crate::{Rows, Tables};

    const LIMIT: Duration = eventually::TIMEOUT;

    /// Registers a job and returns the changed rows.
    fn apply(state: &mut State, number: u64) -> Vec<RowKey> {
        state.apply(register(&format!("job-{number}"), "", number)).dirty
    }

    #[test]
    fn open_waits_for_a_lock_that_is_about_to_be_released() {
        let root = tempfile::tempdir().unwrap();
        let (loaded, dir) = open(root.path(), LIMIT).unwrap();
        let held = std::thread::spawn(move || {
            std::thread::sleep(LOCK_PAUSE * 5);
            drop(loaded);
        });
        assert_eq!(open(root.path(), LIMIT).unwrap().1, dir, "nothing was set aside");
        held.join().unwrap();
    }

    /// Registers jobs 1 and 2, then takes job 1 away and registers another one under its name, `apart` commands later.
    fn taken_again(apart: u64, together: bool) {
        let root = tempfile::tempdir().unwrap();
        let (loaded, dir) = open(root.path(), LIMIT).unwrap();
        let tables = Tables::start(loaded, dir).unwrap();
        let (mut state, mut dirty) = (State::new(), Vec::new());
        let follow = |state: &State, dirty: &mut Vec<RowKey>| {
            let applied = Applied { index: state.index() };
            tables.follow(&Arc::new(state.clone()), applied, dirty.drain(..).collect());
        };
        (1..=2).for_each(|number| dirty.extend(apply(&mut state, number)));
        if !together {
            follow(&state, &mut dirty);
            while tables.shared.waiting.lock().due {
                std::thread::yield_now();
            }
        }
        let eval = Evaluation { id: model::EvalId(uuid::Uuid::from_u128(1 << 80)), ..Evaluation::default() };
        let purge = Command::DeregisterJob {
            job: JobKey::new("default", "job-1"),
            purge: true,
            eval: Box::new(eval),
            origin: None,
        };
        dirty.extend(state.apply(Envelope { trace: String::new(), now_ns: 1, command: purge }).dirty);
        (3..3 + apart).for_each(|number| dirty.extend(apply(&mut state, number)));
        dirty.extend(apply(&mut state, 1));
        follow(&state, &mut dirty);
        drop(tables);
        let (loaded, _) = open(root.path(), LIMIT).unwrap();
        assert!(loaded.found.unwrap().1.rows().eq(state.rows()), "{apart} apart, together: {together}");
    }

    #[test]
    fn a_name_that_is_taken_again_has_the_rows_of_the_new_job() {
        for apart in [0, 40] {
            taken_again(apart, true);
            taken_again(apart, false);
        }
    }

    #[test]
    fn tables_of_another_layout_are_rebuilt() {
        let root = tempfile::tempdir().unwrap();
        let (loaded, _) = open(root.path(), LIMIT).unwrap();
        let mut state = State::new();
        let applied = Applied { index: state.index() };
        loaded.database.insert(codec::APPLIED, encode_applied(&applied).unwrap()).unwrap();
        loaded.database.insert(codec::LAYOUT, &[4]).unwrap();
        drop(loaded);

        let (loaded, dir) = open(root.path(), LIMIT).unwrap();
        assert!(loaded.found.is_none() && loaded.stale);
        let tables = Tables::start(loaded, dir.clone()).unwrap();
        apply(&mut state, 1);
        let applied = Applied { index: state.index() };
        tables.follow(&Arc::new(state.clone()), applied, Rows::default());
        drop(tables);

        let (loaded, again) = open(root.path(), LIMIT).unwrap();
        assert!(again == dir && !loaded.stale && loaded.found.unwrap().1.rows().eq(state.rows()));
    }
}
