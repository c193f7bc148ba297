//! Keeps the store's rows in one sled tree.
//!
//! After one failed write, a handle of sled repeats that error for ever. So the store does not go on with a database
//! that has failed: it writes a new one beside it, and puts that in its place.

#![expect(clippy::disallowed_methods, reason = "no task reaches the state directory")]

use std::fs;
use std::io::{self, ErrorKind};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use futures::FutureExt;
use futures::future::BoxFuture;
use workdir::{Loaded, StateFile};

use super::StoreError;
use super::medium::{Changes, Medium, Rows};
use super::rows::Restored;

/// Memory that sled may use, bytes.
const CACHE_BYTES: u64 = 1 << 20;
/// How long opening is retried after errors that do not indicate damage.
const OPEN_TIMEOUT: Duration = Duration::from_secs(5);
/// The database, the one that is written to replace it, and the one that was replaced.
const STATE: &str = "state";
const NEXT: &str = "state.next";
const LAST: &str = "state.last";
/// The file with the name of the store's life.
const LIFE: &str = "state.life";

pub(super) struct Database {
    dir: PathBuf,
    /// `None` after a failure.
    db: Option<sled::Db>,
}

/// What the last agent has left.
pub(super) struct Found {
    pub(super) rows: Rows,
    pub(super) restored: Restored,
    pub(super) life: Option<String>,
    /// Why the database takes no writes, although it could be read.
    pub(super) trouble: Option<String>,
}

impl Database {
    /// Opens the database and reads all of it. One that is damaged is set aside, and an empty one takes its place.
    pub(super) fn open(dir: &Path) -> Result<(Database, Found), StoreError> {
        let path = dir.join(STATE);
        if !path.exists() && dir.join(LAST).exists() {
            // The last agent has ended between the two renames of `replace`.
            fs::rename(dir.join(NEXT), &path)?;
        }
        let (db, (rows, restored), trouble) = match open_patiently(&path) {
            Ok((db, read)) => (Some(db), read, None),
            Err(error) if error.is_full() => (None, read_copy(&path)?, Some(error.to_string())),
            Err(error) if error.is_damage() => {
                let aside = set_aside(&path)?;
                tracing::error!(
                    %error, path = %path.display(), aside = %aside.display(),
                    "client state cannot be read and is set aside; recovering running tasks from their supervisors",
                );
                open_and_read(&path).map(|(db, read)| (Some(db), read, None))?
            }
            Err(error) => return Err(error),
        };
        let life = match StateFile::new(dir, LIFE).load_with(|bytes| String::from_utf8(bytes.to_vec()).ok()) {
            Loaded::Found(life) => Some(life),
            // The agent then asks the servers before it starts a task.
            Loaded::Missing | Loaded::Unreadable(_) => None,
        };
        Ok((Database { dir: dir.to_owned(), db }, Found { rows, restored, life, trouble }))
    }
}

impl Medium for Database {
    fn change(&mut self, changes: Changes) -> BoxFuture<'_, Result<(), StoreError>> {
        let db = self.db.clone();
        blocking(move || {
            let (db, mut batch) = (db.ok_or(StoreError::Gone)?, sled::Batch::default());
            for (key, value) in changes {
                match value {
                    Some(value) => batch.insert(key, &*value),
                    None => batch.remove(key),
                }
            }
            Ok(db.apply_batch(batch).and_then(|()| db.flush()).map(drop)?)
        })
    }

    fn replace(&mut self, rows: Rows) -> BoxFuture<'_, Result<(), StoreError>> {
        let (dir, failed) = (self.dir.clone(), self.db.take());
        let replaced = blocking(move || {
            drop(failed);
            // What a failed attempt leaves would take the room that the next one needs.
            write_next(&dir, rows).inspect_err(|_| drop(remove(&dir.join(NEXT))))?;
            fs::create_dir_all(dir.join(STATE))?;
            remove(&dir.join(LAST))?;
            fs::rename(dir.join(STATE), dir.join(LAST))?;
            fs::rename(dir.join(NEXT), dir.join(STATE))?;
            remove(&dir.join(LAST))?;
            Ok(open_patiently(&dir.join(STATE))?.0)
        });
        replaced.map(|db| db.map(|db| self.db = Some(db))).boxed()
    }

    fn sync(&mut self) -> BoxFuture<'_, Result<(), StoreError>> {
        let path = self.dir.join(STATE);
        blocking(move || Ok(sync_tree(&path)?))
    }

    fn set_life(&mut self, life: Option<&str>) -> bool {
        let file = StateFile::new(&self.dir, LIFE);
        // Without the file, the next agent only asks the servers before it starts a task.
        life.map_or_else(|| file.remove(), |life| file.store_unsynced(life.as_bytes())).is_ok()
    }
}

fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, StoreError> + Send + 'static,
) -> BoxFuture<'static, Result<T, StoreError>> {
    runtime::task::spawn_blocking(work).map(|done| done.unwrap_or(Err(StoreError::Panicked))).boxed()
}

fn write_next(dir: &Path, rows: Rows) -> Result<(), StoreError> {
    let path = dir.join(NEXT);
    remove(&path)?;
    let (db, _) = open_and_read(&path)?;
    rows.into_iter().try_for_each(|(key, value)| db.insert(key, &*value).map(drop))?;
    db.flush()?;
    drop(db);
    Ok(sync_tree(&path)?)
}

fn remove(path: &Path) -> io::Result<()> {
    if path.exists() { fs::remove_dir_all(path) } else { Ok(()) }
}

fn open_patiently(path: &Path) -> Result<(sled::Db, (Rows, Restored)), StoreError> {
    let deadline = Instant::now() + OPEN_TIMEOUT;
    loop {
        match open_and_read(path) {
            // The threads of the last handle may still hold its lock.
            Err(error) if !error.is_damage() && !error.is_full() && Instant::now() < deadline => {
                std::thread::sleep(Duration::from_millis(50));
            }
            settled => return settled,
        }
    }
}

fn open_and_read(path: &Path) -> Result<(sled::Db, (Rows, Restored)), StoreError> {
    remove_half_snapshots(path)?;
    // sled panics on some kinds of corruption. Treat that as damage.
    let opened = catch_unwind(AssertUnwindSafe(|| {
        let db = sled::Config::new().path(path).cache_capacity(CACHE_BYTES).flush_every_ms(None).open()?;
        let mut rows = Rows::new();
        for row in db.iter() {
            let (key, value) = row?;
            rows.insert(key.to_vec(), value.as_ref().into());
        }
        let restored = Restored::of(&rows)?;
        Ok((db, (rows, restored)))
    }));
    opened.unwrap_or(Err(StoreError::Panicked))
}

/// sled writes when it opens a database, so one on a full disk is read from a copy in memory.
fn read_copy(path: &Path) -> Result<(Rows, Restored), StoreError> {
    let scratch = private_directory()?;
    copy_tree(path, &scratch.path().join(STATE))?;
    Ok(open_and_read(&scratch.path().join(STATE))?.1)
}

/// The rows have the jobs of all teams, and by default every user may enter a temporary directory.
pub(super) fn private_directory() -> io::Result<tempfile::TempDir> {
    tempfile::Builder::new()
        .permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700))
        .tempdir_in("/dev/shm")
}

fn copy_tree(from: &Path, to: &Path) -> io::Result<()> {
    if !from.is_dir() {
        return fs::copy(from, to).map(drop);
    }
    fs::create_dir(to)?;
    fs::read_dir(from)?.try_for_each(|entry| {
        let name = entry?.file_name();
        copy_tree(&from.join(&name), &to.join(&name))
    })
}

fn sync_tree(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        fs::read_dir(path)?.try_for_each(|entry| sync_tree(&entry?.path()))?;
    }
    match fs::File::open(path) {
        // sled has removed it meanwhile.
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        file => file?.sync_all(),
    }
}

/// Deletes partly written sled snapshots, which sled would take for the newest and fail on. The previous snapshot still
/// exists.
fn remove_half_snapshots(path: &Path) -> Result<(), StoreError> {
    let entries = match fs::read_dir(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        other => other?,
    };
    for entry in entries.flatten() {
        let name = entry.file_name();
        let name = name.to_string_lossy();
        if name.starts_with("snap.") && name.ends_with(".generating") {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

fn set_aside(path: &Path) -> Result<PathBuf, StoreError> {
    for number in 0..1000 {
        let aside = path.with_extension(format!("damaged.{number}"));
        if !aside.exists() {
            fs::rename(path, &aside)?;
            return Ok(aside);
        }
    }
    Err(StoreError::Io(io::Error::other("too many damaged state directories; remove old ones")))
}
