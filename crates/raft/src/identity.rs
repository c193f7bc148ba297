//! The identity file: this server's raft id, its cluster, and the member set that it promised.
//!
//! The id is created with the directory, so a wiped server is a new server. Only `peers.json` changes a cluster id. The
//! directory is locked against a second process.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use disk::{Disk, host};
use model::FeatureLevel;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::member::Member;

/// The format at the first feature level. Each level adds one, so a program that lacks the level does not open the
/// directory, even if it is older than feature levels.
const FORMAT: u32 = 1;
/// Separates a cluster id from the suffix that each recovery adds.
pub(crate) const RECOVERED: char = '+';

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Stored {
    format: u32,
    server_id: u64,
    cluster_id: Option<String>,
    /// This server minted the cluster id and initializes the cluster.
    minted: bool,
    promise: Option<Vec<Member>>,
    /// A log was created, so a missing log now means lost data.
    log_begun: bool,
    /// An operator took this server out of the cluster.
    #[serde(default)]
    left: bool,
    /// The cluster id has been changed for a `peers.json` that may still be there.
    #[serde(default)]
    recovering: bool,
}

/// Why the identity cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// A file could not be read or written.
    #[error("identity file {path}: {source}")]
    Io { path: PathBuf, source: io::Error },
    /// The file is damaged or of a newer format.
    #[error("identity file {path} cannot be used: {why}")]
    Damaged { path: PathBuf, why: String },
    /// Another process uses the directory.
    #[error("data directory {dir} is in use by another process")]
    InUse { dir: PathBuf },
    /// The directory belongs to another cluster, or promised other members.
    #[error("data directory {dir} belongs to cluster {mine}, not to {theirs}")]
    OtherCluster { dir: PathBuf, mine: String, theirs: String },
}

/// The identity file of a data directory.
pub(crate) struct Identity {
    disk: Disk,
    dir: PathBuf,
    durable: bool,
    stored: Mutex<Stored>,
    /// The directory's lock. Shutdown releases it explicitly, because late messages may keep this struct alive.
    in_use: Mutex<Option<File>>,
}

impl Identity {
    /// Reads the identity below `dir`, or mints one.
    pub(crate) fn open(disk: &Disk, dir: &Path, durable: bool) -> Result<Identity, IdentityError> {
        let path = dir.join("identity");
        let fail = |source| IdentityError::Io { path: path.clone(), source };
        disk.create_dir_all(dir).map_err(fail)?;
        let in_use = if disk.is_simulated() { None } else { Some(take(dir)?) };
        let stored = match disk.read(&path) {
            Ok(bytes) => {
                let stored =
                    decode(&bytes).map_err(|why| IdentityError::Damaged { path: path.clone(), why })?;
                if durable {
                    // The last process may have ended between the rename and the sync of the directory.
                    disk.sync_dir(dir).map_err(fail)?;
                }
                stored
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                if has_log(disk, dir) {
                    let why = "it is missing although there is a log".to_owned();
                    return Err(IdentityError::Damaged { path, why });
                }
                let minted = Stored {
                    format: FORMAT,
                    server_id: mint_id(),
                    cluster_id: None,
                    minted: false,
                    promise: None,
                    log_begun: false,
                    left: false,
                    recovering: false,
                };
                if durable {
                    sync_parents(disk, dir).map_err(fail)?;
                }
                save(disk, dir, &minted, durable).map_err(fail)?;
                minted
            }
            Err(error) => return Err(fail(error)),
        };
        if stored.log_begun && !has_log(disk, dir) {
            // The log held this server's votes. Under its old id it might vote twice.
            let why = format!(
                "the log it belongs to is gone from {}; remove `server` from the data directory to join again",
                dir.join("wal").display()
            );
            return Err(IdentityError::Damaged { path, why });
        }
        Ok(Identity {
            disk: disk.clone(),
            dir: dir.to_path_buf(),
            durable,
            stored: Mutex::new(stored),
            in_use: Mutex::new(in_use),
        })
    }

    /// Notes that there is a log now.
    pub(crate) fn begin_log(&self) -> Result<(), IdentityError> {
        self.change(|stored, _dir| Ok(!std::mem::replace(&mut stored.log_begun, true)))
    }

    /// Notes that the directory may hold a state of this level. Writes only if the level is new.
    pub(crate) fn reach_level(&self, level: FeatureLevel) -> Result<(), IdentityError> {
        let format = FORMAT + level.0;
        if self.stored.lock().format >= format {
            return Ok(());
        }
        self.change(|stored, _dir| Ok(std::mem::replace(&mut stored.format, format) != format))
    }

    /// Notes that this server was taken out of its cluster and is not to come back by itself.
    pub(crate) fn leave(&self) -> Result<(), IdentityError> {
        self.change(|stored, _dir| Ok(!std::mem::replace(&mut stored.left, true)))
    }

    pub(crate) fn has_left(&self) -> bool {
        self.stored.lock().left
    }

    /// Separates this server from those that were not given the same survivors. A repeated call replaces the first.
    pub(crate) fn begin_recovery(&self, survivors: &str) -> Result<(), IdentityError> {
        self.change(|stored, _dir| {
            let id = stored.cluster_id.take().unwrap_or_default();
            let before = id.rsplit_once(RECOVERED).filter(|_| stored.recovering).map_or(&*id, |(id, _)| id);
            stored.cluster_id = Some(format!("{before}{RECOVERED}{survivors}"));
            (stored.recovering, stored.left) = (true, false);
            Ok(true)
        })
    }

    /// Notes that there is no `peers.json`.
    pub(crate) fn end_recovery(&self) -> Result<(), IdentityError> {
        self.change(|stored, _dir| Ok(std::mem::take(&mut stored.recovering)))
    }

    /// Unlocks the directory.
    pub(crate) fn release(&self) {
        self.in_use.lock().take();
    }

    pub(crate) fn server_id(&self) -> u64 {
        self.stored.lock().server_id
    }

    pub(crate) fn cluster_id(&self) -> Option<String> {
        self.stored.lock().cluster_id.clone()
    }

    /// Whether this server is the one that initializes its cluster.
    pub(crate) fn is_initializer(&self) -> bool {
        self.stored.lock().minted
    }

    /// The member set this server promised, sorted by id.
    pub(crate) fn promise(&self) -> Option<Vec<Member>> {
        self.stored.lock().promise.clone()
    }

    /// Whether `id` is in the promised set.
    pub(crate) fn has_promised(&self, id: u64) -> bool {
        self.stored.lock().promise.as_ref().is_some_and(|set| set.iter().any(|member| member.id == id))
    }

    /// Makes this server part of a cluster, for good. Writes to disk and syncs.
    pub(crate) fn adopt(&self, cluster_id: &str, minted: bool) -> Result<(), IdentityError> {
        self.change(|stored, dir| match &stored.cluster_id {
            Some(mine) if mine != cluster_id => Err(IdentityError::OtherCluster {
                dir: dir.to_path_buf(),
                mine: mine.clone(),
                theirs: cluster_id.to_owned(),
            }),
            Some(_) => Ok(false),
            None => {
                stored.cluster_id = Some(cluster_id.to_owned());
                stored.minted = minted;
                Ok(true)
            }
        })
    }

    /// Promises a member set. The first promise stands; a later, different one is refused with `false`.
    pub(crate) fn make_promise(&self, members: &[Member]) -> Result<bool, IdentityError> {
        let mut kept = true;
        self.change(|stored, _dir| match &stored.promise {
            Some(promised) => {
                kept = promised.iter().map(|member| member.id).eq(members.iter().map(|member| member.id));
                Ok(false)
            }
            None => {
                stored.promise = Some(members.to_vec());
                Ok(true)
            }
        })?;
        Ok(kept)
    }

    fn change(
        &self,
        edit: impl FnOnce(&mut Stored, &Path) -> Result<bool, IdentityError>,
    ) -> Result<(), IdentityError> {
        let mut stored = self.stored.lock();
        let mut changed = stored.clone();
        if edit(&mut changed, &self.dir)? {
            save(&self.disk, &self.dir, &changed, self.durable)
                .map_err(|source| IdentityError::Io { path: self.dir.join("identity"), source })?;
            *stored = changed;
        }
        Ok(())
    }
}

/// Locks the directory against other processes.
fn take(dir: &Path) -> Result<File, IdentityError> {
    let path = dir.join("lock");
    let file = OpenOptions::new().write(true).create(true).truncate(false).open(&path);
    let file = file.map_err(|source| IdentityError::Io { path, source })?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(_held) => Err(IdentityError::InUse { dir: dir.to_path_buf() }),
    }
}

fn has_log(disk: &Disk, dir: &Path) -> bool {
    let segments = disk.read_dir(&dir.join("wal")).unwrap_or_default();
    segments.iter().any(|path| path.extension().is_some_and(|extension| extension == "seg"))
}

/// A random id of 53 bits, which every JSON reader keeps exactly. Zero is reserved for "unknown server".
fn mint_id() -> u64 {
    let (high, low) = host::mint().as_u64_pair();
    ((high ^ low) & ((1 << 53) - 1)).max(1)
}

/// A new directory survives a power cut only when the directories that name it are synced.
fn sync_parents(disk: &Disk, dir: &Path) -> io::Result<()> {
    if disk.is_simulated() {
        return Ok(());
    }
    for parent in std::path::absolute(dir)?.ancestors().skip(1).take(3) {
        match disk.sync_dir(parent) {
            // This process cannot have created an unreadable or read-only directory.
            Err(error)
                if matches!(
                    error.kind(),
                    io::ErrorKind::PermissionDenied
                        | io::ErrorKind::InvalidInput
                        | io::ErrorKind::ReadOnlyFilesystem
                ) =>
            {
                break;
            }
            synced => synced?,
        }
    }
    Ok(())
}

fn save(disk: &Disk, dir: &Path, stored: &Stored, durable: bool) -> io::Result<()> {
    let body = rmp_serde::to_vec_named(stored).map_err(io::Error::other)?;
    let temporary = dir.join("identity.tmp");
    let mut file = disk.create(&temporary)?;
    file.write_all(&crc32c::crc32c(&body).to_le_bytes())?;
    file.write_all(&body)?;
    if durable {
        file.sync_all()?;
    }
    disk.rename(&temporary, &dir.join("identity"))?;
    if durable { disk.sync_dir(dir) } else { Ok(()) }
}

fn decode(bytes: &[u8]) -> Result<Stored, String> {
    let (sum, body) = bytes.split_at_checked(4).ok_or("cut short")?;
    if sum != crc32c::crc32c(body).to_le_bytes() {
        return Err("checksum mismatch".into());
    }
    let stored: Stored = rmp_serde::from_slice(body).map_err(|error| error.to_string())?;
    let level = stored.format.checked_sub(FORMAT).ok_or("format 0 is unknown")?;
    FeatureLevel(level).check_known().map_err(|unknown| unknown.to_string())?;
    Ok(stored)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_first_promise_and_cluster_id_are_final() {
        let dir = tempfile::tempdir().unwrap();
        let member = |id| Member { id, ..Member::default() };
        let first = Identity::open(&Disk::Real, dir.path(), true).unwrap();
        let id = first.server_id();
        assert!(matches!(Identity::open(&Disk::Real, dir.path(), true), Err(IdentityError::InUse { .. })));
        assert!(first.make_promise(&[member(1), member(2)]).unwrap());
        first.adopt("one", false).unwrap();
        drop(first);
        let second = Identity::open(&Disk::Real, dir.path(), true).unwrap();
        assert_eq!((second.server_id(), second.cluster_id().as_deref()), (id, Some("one")));
        assert!(second.has_promised(2) && !second.has_promised(3));
        assert!(!second.make_promise(&[member(1), member(3)]).unwrap());
        assert!(matches!(second.adopt("two", false), Err(IdentityError::OtherCluster { .. })));
    }

    #[test]
    fn a_directory_of_a_later_feature_level_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let open = || Identity::open(&Disk::Real, dir.path(), false);
        open().unwrap().reach_level(FeatureLevel::KNOWN).unwrap();
        let later = FeatureLevel(FeatureLevel::KNOWN.0 + 1);
        open().unwrap().reach_level(later).unwrap();
        let error = open().err().unwrap().to_string();
        assert!(error.contains(&format!("it needs feature level {later}")), "{error}");
    }

    #[test]
    fn a_damaged_file_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        drop(Identity::open(&Disk::Real, dir.path(), false).unwrap());
        let path = dir.path().join("identity");
        let mut bytes = fs::read(&path).unwrap();
        bytes[10] ^= 1;
        fs::write(&path, bytes).unwrap();
        assert!(matches!(Identity::open(&Disk::Real, dir.path(), false), Err(IdentityError::Damaged { .. })));
    }
}
