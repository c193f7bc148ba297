//! The agent's persistent state: rows with a prefix byte for each kind, held in memory and copied to the disk.
//!
//! A change never fails. If the disk refuses it, the store has [trouble](Store::flush) until [`Store::heal`] has written
//! all rows anew. An unreadable store is moved aside, never repaired; running tasks are then recovered from their
//! supervisors.

mod database;
#[cfg(test)]
mod fuzz;
pub(crate) mod medium;
pub(crate) mod rows;
pub(crate) mod task_row;
#[cfg(test)]
mod tests;

use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;

use model::codec::{CodecError, encode};
use model::{AllocId, AllocUpdate, Job};
use parking_lot::Mutex;
use supervisor::process::{boot_id, container_life};
use tokio::sync::watch;

use crate::node::disk_probe::{Failure, HANGS_AFTER};
use crate::node::live::DynamicMeta;
use crate::node::store::task_row::TaskRow;
use database::{Database, Found};
use medium::{Changes, Medium, Rows};
use rows::{AllocRow, JobId, Kind, Restored};

/// Why the store cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    #[error("client state: {0}")]
    Sled(#[from] sled::Error),
    #[error("client state: {0}")]
    Codec(#[from] CodecError),
    #[error("client state: a row has an invalid key")]
    Key,
    #[error("client state: the database has panicked")]
    Panicked,
    #[error("client state: {0}")]
    Io(#[from] std::io::Error),
    #[error("client state: its writer is gone")]
    Gone,
    #[error("client state: its disk {}", Failure::Hangs)]
    Hangs,
    /// An earlier write has failed with this message.
    #[error("{0}")]
    Trouble(String),
}

impl StoreError {
    fn io_kind(&self) -> Option<ErrorKind> {
        match self {
            StoreError::Sled(sled::Error::Io(error)) | StoreError::Io(error) => Some(error.kind()),
            _ => None,
        }
    }

    /// True for corruption, false for an environmental error.
    fn is_damage(&self) -> bool {
        self.io_kind().is_none_or(|kind| matches!(kind, ErrorKind::UnexpectedEof | ErrorKind::InvalidData))
    }

    fn is_full(&self) -> bool {
        matches!(self.io_kind(), Some(ErrorKind::StorageFull | ErrorKind::QuotaExceeded))
    }
}

/// The open store. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Store(Arc<Inner>);

struct Inner {
    life: String,
    memory: Mutex<Memory>,
    writer: tokio::sync::Mutex<Writer>,
    /// The error of the last write, until the store is healed.
    trouble: watch::Sender<Option<String>>,
}

#[derive(Default)]
struct Memory {
    rows: Rows,
    unwritten: Changes,
    /// Counts the changes.
    version: u64,
}

struct Writer {
    medium: Box<dyn Medium>,
    /// The version that the medium has.
    version: u64,
    /// The medium has the name of this life.
    has_life: bool,
}

impl Store {
    /// Opens the store and reads all of it. The caller has to hold the state directory's lock.
    pub(crate) fn open(state_dir: &Path) -> Result<(Self, Restored), StoreError> {
        let (database, Found { rows, restored, life, trouble }) = Database::open(state_dir)?;
        let life = life.filter(|_| trouble.is_none());
        let boot = format!("{} {}", boot_id().unwrap_or_default(), container_life().unwrap_or_default());
        let store = Store::over(Box::new(database), rows, &boot, life);
        store.0.trouble.send_replace(trouble);
        Ok((store, restored))
    }

    /// A store whose medium has `rows`, and has kept `life`. `boot` names this run of the machine.
    pub(crate) fn over(mut medium: Box<dyn Medium>, rows: Rows, boot: &str, life: Option<String>) -> Self {
        let life = life.filter(|life| life.rsplit_once(' ').is_some_and(|(of, _)| of == boot));
        let mut has_life = true;
        let life = life.unwrap_or_else(|| {
            let life = format!("{boot} {}", runtime::Mint::random().id());
            has_life = medium.set_life(Some(&life));
            life
        });
        Store(Arc::new(Inner {
            life,
            memory: Mutex::new(Memory { rows, ..Memory::default() }),
            writer: tokio::sync::Mutex::new(Writer { medium, version: 0, has_life }),
            trouble: watch::Sender::new(None),
        }))
    }

    /// Names the time in which the machine has run and the store has lost no write. What was stored in an earlier life
    /// may be out of date.
    pub(crate) fn life(&self) -> &str {
        &self.0.life
    }

    /// Waits until every change so far outlives this process. Callers that wait together share one write.
    ///
    /// A power cut may still lose it: sled flushes with `sync_file_range`. The servers and the synced records of
    /// supervisors bring allocations and tasks back.
    ///
    /// # Errors
    /// If the write fails or hangs, and from then on at once until the store is healed.
    pub(crate) async fn flush(&self) -> Result<(), StoreError> {
        self.0.check()?;
        let (inner, wanted) = (Arc::clone(&self.0), self.0.memory.lock().version);
        // A task of its own, because a caller that gives up must not lose the changes of others.
        let writing = runtime::task::spawn(async move { inner.write(wanted).await });
        let Ok(written) = tokio::time::timeout(HANGS_AFTER, writing).await else {
            self.0.note_trouble(&StoreError::Hangs);
            return Err(StoreError::Hangs);
        };
        written.unwrap_or(Err(StoreError::Gone))
    }

    /// Like [`Store::flush`], but waits until the store is healed instead of failing.
    pub(crate) async fn until_flushed(&self) {
        while self.flush().await.is_err() {
            // The sender lives as long as `self`.
            let _ = self.trouble().wait_for(Option::is_none).await;
        }
    }

    /// Waits until all writes would survive a power loss. Use it for data that cannot be recovered from elsewhere.
    pub(crate) async fn sync(&self) -> Result<(), StoreError> {
        self.flush().await?;
        self.0.writer.lock().await.medium.sync().await
    }

    /// Writes all rows anew if the store has trouble.
    pub(crate) async fn heal(&self) -> Result<(), StoreError> {
        if self.0.check().is_ok() {
            // An agent that has started on a full disk could not name its life then.
            if let Ok(mut writer) = self.0.writer.try_lock()
                && !writer.has_life
            {
                writer.has_life = writer.medium.set_life(Some(&self.0.life));
            }
            return Ok(());
        }
        let inner = Arc::clone(&self.0);
        runtime::task::spawn(async move { inner.write_anew().await }).await.unwrap_or(Err(StoreError::Gone))
    }

    /// Tells when the store gets trouble, and when it is healed.
    pub(crate) fn trouble(&self) -> watch::Receiver<Option<String>> {
        self.0.trouble.subscribe()
    }

    fn set(&self, changes: impl IntoIterator<Item = (Vec<u8>, Option<Vec<u8>>)>) {
        let mut memory = self.0.memory.lock();
        for (key, value) in changes {
            let value = value.map(Arc::<[u8]>::from);
            let before = match &value {
                Some(value) => memory.rows.insert(key.clone(), Arc::clone(value)),
                None => memory.rows.remove(&key),
            };
            if before != value {
                memory.unwritten.insert(key, value);
                memory.version += 1;
            }
        }
        drop(memory);
        tracing::trace!("client state has changed");
    }

    fn put(&self, key: Vec<u8>, value: Vec<u8>) {
        self.set([(key, Some(value))]);
    }

    pub(crate) fn put_cluster_id(&self, id: &str) {
        self.put(Kind::Meta.key(b"cluster_id"), id.as_bytes().to_vec());
    }

    /// Stores what has to be added to the machine's clock, ns, for the time until the next agent reaches a server.
    pub(crate) fn put_clock_correction(&self, ns: i64) {
        let seconds = ns / 1_000_000_000;
        self.set([(Kind::Meta.key(b"clock_correction"), (seconds != 0).then(|| encode(&seconds)))]);
    }

    /// See [`Store::put_clock_correction`].
    pub(crate) fn clock_correction_ns(&self) -> Option<i64> {
        let seconds: i64 =
            model::codec::decode(self.0.memory.lock().rows.get(&Kind::Meta.key(b"clock_correction"))?)
                .ok()?;
        Some(seconds.saturating_mul(1_000_000_000))
    }

    /// Stores the index of the last applied desired set.
    pub(crate) fn put_last_index(&self, index: u64) {
        self.put(Kind::Meta.key(b"last_index"), index.to_be_bytes().to_vec());
    }

    pub(crate) fn put_dynamic_meta(&self, meta: &DynamicMeta) {
        self.put(Kind::Meta.key(b"dynamic_meta"), encode(meta));
    }

    pub(crate) fn put_job(&self, id: &JobId, job: &Job) {
        self.put(Kind::Job.key(&encode(id)), encode(job));
    }

    pub(crate) fn remove_job(&self, id: &JobId) {
        self.set([(Kind::Job.key(&encode(id)), None)]);
    }

    pub(crate) fn put_alloc(&self, row: &AllocRow) {
        self.put(Kind::Alloc.key(row.alloc.id.0.as_bytes()), encode(row));
    }

    pub(crate) fn put_task(&self, alloc: AllocId, task: &str, row: &TaskRow) {
        self.put(task_key(alloc, task), encode(row));
    }

    /// Stores the last update that the servers acknowledged.
    pub(crate) fn put_acknowledged(&self, update: &AllocUpdate) {
        self.put(Kind::Acknowledged.key(update.id.0.as_bytes()), encode(update));
    }

    /// Deletes an allocation with its tasks and acknowledgement.
    pub(crate) fn remove_alloc(&self, alloc: AllocId) {
        let (id, tasks) = (alloc.0.as_bytes(), task_key(alloc, ""));
        let mut keys = vec![Kind::Alloc.key(id), Kind::Acknowledged.key(id)];
        let memory = self.0.memory.lock();
        let later = memory.rows.range(tasks.clone()..).map(|(key, _)| key);
        keys.extend(later.take_while(|key| key.starts_with(&tasks)).cloned());
        drop(memory);
        self.set(keys.into_iter().map(|key| (key, None)));
    }
}

impl Inner {
    fn check(&self) -> Result<(), StoreError> {
        self.trouble.borrow().clone().map_or(Ok(()), |why| Err(StoreError::Trouble(why)))
    }

    async fn write(&self, wanted: u64) -> Result<(), StoreError> {
        let mut writer = self.writer.lock().await;
        if writer.version >= wanted {
            return Ok(());
        }
        self.check()?;
        let (changes, version) = {
            let mut memory = self.memory.lock();
            (std::mem::take(&mut memory.unwritten), memory.version)
        };
        // After a hang, the agent has gone on without its disk.
        let changed = writer.medium.change(changes).await.and_then(|()| self.check());
        changed.inspect_err(|error| self.fail(&mut writer, error))?;
        writer.version = version;
        tracing::trace!("client state is on disk");
        Ok(())
    }

    async fn write_anew(&self) -> Result<(), StoreError> {
        let mut writer = self.writer.lock().await;
        let (rows, version) = {
            let mut memory = self.memory.lock();
            memory.unwritten.clear();
            (memory.rows.clone(), memory.version)
        };
        writer.medium.replace(rows).await.inspect_err(|error| self.fail(&mut writer, error))?;
        writer.version = version;
        self.trouble.send_replace(None);
        drop(writer);
        // The agent has gone on meanwhile, and the life must not vouch for rows that lack what it did.
        let wanted = self.memory.lock().version;
        self.write(wanted).await?;
        let mut writer = self.writer.lock().await;
        self.check().map(|()| writer.has_life = writer.medium.set_life(Some(&self.life)))
    }

    fn fail(&self, writer: &mut Writer, error: &StoreError) {
        writer.medium.set_life(None);
        self.note_trouble(error);
    }

    fn note_trouble(&self, error: &StoreError) {
        self.trouble.send_if_modified(|trouble| trouble.replace(error.to_string()).is_none());
    }
}

fn task_key(alloc: AllocId, task: &str) -> Vec<u8> {
    let mut key = Kind::Task.key(alloc.0.as_bytes());
    key.extend_from_slice(task.as_bytes());
    key
}
