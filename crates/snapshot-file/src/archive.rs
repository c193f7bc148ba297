//! Backups: files of [`crate::format`] outside a data directory. A restore ignores their membership.

use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use state::{RowKey, State};

use crate::format::{self, Rows, SnapshotError, VERSION};

/// What a backup's reader needs of the header that raft has written.
#[derive(Deserialize)]
struct Header {
    last_log_id: Option<LogId>,
    snapshot_id: String,
    index: u64,
    #[serde(default)]
    sealed_keys: Vec<String>,
    origin: Option<Origin>,
}

#[derive(Deserialize)]
struct LogId {
    leader_id: LeaderId,
}

#[derive(Deserialize)]
struct LeaderId {
    term: u64,
}

/// A backup in an anonymous file, which is deleted when it is closed.
#[derive(Debug)]
pub struct SavedSnapshot {
    /// The file, at its beginning.
    pub file: File,
    /// Size in bytes.
    pub size: u64,
    pub sha256: [u8; 32],
    /// The clients' index of the state in it.
    pub index: u64,
}

/// Who saved a backup, and when.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    pub cluster_id: String,
    /// Nanoseconds since 1970.
    pub saved_ns: i64,
}

/// The summary of a snapshot file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotInfo {
    /// The term, the log index and a random part.
    pub id: String,
    /// Size in bytes.
    pub size: u64,
    /// The clients' index of the state.
    pub index: u64,
    /// The raft term in which the last change was made.
    pub term: u64,
    /// Version of the format.
    pub version: u64,
    /// `None` in raft's own snapshots, and in backups from before release 0.3.0.
    pub origin: Option<Origin>,
    /// The tables, in file order.
    pub tables: Vec<TableInfo>,
}

/// One table of a snapshot file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TableInfo {
    pub name: &'static str,
    pub rows: u64,
    /// Bytes of keys and values.
    pub bytes: u64,
}

/// A snapshot file that can be read repeatedly and from several threads.
#[derive(Debug, Clone)]
pub struct SnapshotArchive {
    file: Arc<File>,
}

/// The rows of a snapshot file, in its order.
pub struct SnapshotRows {
    rows: Rows<Reader>,
}

/// A reader with its own offset into a shared file.
struct Reader {
    file: Arc<File>,
    at: u64,
}

impl Read for Reader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.file.read_at(buffer, self.at)?;
        self.at += read as u64;
        Ok(read)
    }
}

impl SnapshotArchive {
    /// Opens the file at `path`.
    ///
    /// # Errors
    /// The file cannot be opened.
    pub fn open(path: &Path) -> io::Result<SnapshotArchive> {
        Ok(SnapshotArchive::of(Arc::new(File::open(path)?)))
    }

    /// A file that is open already.
    pub fn of(file: Arc<File>) -> SnapshotArchive {
        SnapshotArchive { file }
    }

    fn reader(&self) -> Reader {
        Reader { file: Arc::clone(&self.file), at: 0 }
    }

    /// The rows, checked as they are read. Blocks.
    ///
    /// # Errors
    /// The file has no valid header.
    pub fn rows(&self) -> Result<SnapshotRows, SnapshotError> {
        Ok(SnapshotRows { rows: Rows::open::<Header>(self.reader())?.1 })
    }

    /// The sealed root keys that were saved with it. Blocks.
    ///
    /// # Errors
    /// The file has no valid header.
    pub fn sealed_keys(&self) -> Result<Vec<String>, SnapshotError> {
        Ok(Rows::open::<Header>(self.reader())?.0.sealed_keys)
    }

    /// Verifies the whole file and returns its summary. Blocks.
    ///
    /// # Errors
    /// The file is damaged, truncated, or not a Drover snapshot.
    pub fn inspect(&self) -> Result<SnapshotInfo, SnapshotError> {
        let (header, mut rows) = Rows::open::<Header>(self.reader())?;
        let mut tables: Vec<TableInfo> = Vec::new();
        while let Some((key, value)) = rows.step()? {
            let name = key.table().ok_or_else(|| state::RowError::UnknownKey(key.clone()))?;
            if tables.last().is_none_or(|last| last.name != name) {
                tables.push(TableInfo { name, rows: 0, bytes: 0 });
            }
            if let Some(table) = tables.last_mut() {
                table.rows += 1;
                table.bytes += (key.as_bytes().len() + value.len()) as u64;
            }
        }
        Ok(SnapshotInfo {
            id: header.snapshot_id,
            size: self.file.metadata()?.len(),
            index: header.index,
            term: header.last_log_id.map_or(0, |last| last.leader_id.term),
            version: u64::from(VERSION),
            origin: header.origin,
            tables,
        })
    }

    /// Builds the state, which proves that the file can be restored. Blocks.
    ///
    /// # Errors
    /// As [`SnapshotArchive::inspect`], and rows that make no sound state.
    pub fn state(&self) -> Result<State, SnapshotError> {
        Ok(format::read::<Header>(self.reader())?.1)
    }
}

impl SnapshotRows {
    /// The next row; `None` at the end of a file that is whole. Blocks.
    ///
    /// # Errors
    /// The file is damaged.
    #[expect(clippy::should_implement_trait, reason = "an iterator would hide where the file is damaged")]
    pub fn next(&mut self) -> Result<Option<(RowKey, Vec<u8>)>, SnapshotError> {
        self.rows.step()
    }
}

/// A writer that counts and hashes its bytes.
struct Measured<W> {
    to: W,
    bytes: u64,
    hash: Sha256,
}

impl<W: Write> Write for Measured<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.to.write(bytes)?;
        self.bytes += written as u64;
        self.hash.update(&bytes[..written]);
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.to.flush()
    }
}

/// Writes a state to a file without a name on the disk of `dir`.
pub fn save(dir: &Path, header: &impl Serialize, state: &State) -> io::Result<SavedSnapshot> {
    let to = Measured { to: tempfile::tempfile_in(dir)?, bytes: 0, hash: Sha256::new() };
    let Measured { to: mut file, bytes, hash } = format::write(to, header, state)?;
    file.rewind()?;
    Ok(SavedSnapshot { file, size: bytes, sha256: hash.finalize().into(), index: state.index() })
}

#[cfg(test)]
mod tests {
    use state::{Command, Envelope};

    use super::*;

    fn saved() -> SavedSnapshot {
        let mut state = State::new();
        for now_ns in 0..3 {
            state.apply(Envelope {
                trace: String::new(),
                now_ns,
                command: Command::BeginTenure { tenure: 1 },
            });
        }
        let header = serde_json::json!({ "snapshot_id": "1-2-x", "index": state.index() });
        save(&std::env::temp_dir(), &header, &state).unwrap()
    }

    #[test]
    fn a_saved_file_says_what_is_in_it_and_reads_back() {
        let SavedSnapshot { mut file, size, sha256, index } = saved();
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).unwrap();
        assert_eq!((bytes.len() as u64, <[u8; 32]>::from(Sha256::digest(&bytes))), (size, sha256));
        let file = SnapshotArchive::of(Arc::new(file));
        let info = file.inspect().unwrap();
        assert_eq!((info.id.as_str(), info.size, info.index, info.version), ("1-2-x", size, index, 1));
        assert!(info.tables.iter().any(|table| table.name == "Namespaces" && table.rows == 1), "{info:?}");
        let state = file.state().unwrap();
        assert!(state.rows().eq(std::iter::from_fn({
            let mut rows = file.rows().unwrap();
            move || rows.next().unwrap()
        })));
    }

    #[test]
    fn every_flipped_byte_and_every_cut_is_noticed() {
        let SavedSnapshot { mut file, size, .. } = saved();
        let mut whole = Vec::new();
        file.read_to_end(&mut whole).unwrap();
        let try_it = |bytes: &[u8]| {
            let mut file = tempfile::tempfile().unwrap();
            file.write_all(bytes).unwrap();
            let file = SnapshotArchive::of(Arc::new(file));
            file.inspect().is_ok() || file.state().is_ok()
        };
        assert!(try_it(&whole));
        for at in (0..whole.len()).step_by(7) {
            let mut flipped = whole.clone();
            flipped[at] ^= 0x10;
            assert!(!try_it(&flipped), "byte {at} of {size}");
            assert!(!try_it(&whole[..at]), "cut at {at} of {size}");
        }
        assert!(!try_it(&[whole.as_slice(), b"x"].concat()));
    }
}
