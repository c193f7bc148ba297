//! A log file: appended to, rotated by size and age under Nomad's names, and reopened on request.

use parking_lot::Mutex;
use sorting::SliceOrder;

use crate::clock::Clock;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// Age at which a file is rotated when rotation is asked for without one.
const USUAL_AGE: Duration = Duration::from_secs(24 * 60 * 60);
/// Digits of a time in ns since 1970.
const STAMP_DIGITS: usize = 19;
/// The unit of `st_blocks`.
const BLOCK_BYTES: u64 = 512;
/// A reserve is filled up each time that this part of it has been used.
const REFILLS: u64 = 16;

/// The keys `log_rotate_*`. With all of them 0 the file is never rotated.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Rotation {
    /// Size at which the file is rotated; 0 for no limit.
    pub bytes: u64,
    /// Age at which it is rotated; 0 for a day.
    pub age: Duration,
    /// Rotated files that are kept; 0 for all, below 0 for none.
    pub max_files: i64,
}

/// An open log. Each write must be whole lines, because the file may be rotated between two writes.
pub struct LogFile {
    mode: u32,
    path: PathBuf,
    rotation: Rotation,
    /// How much disk space is allocated beyond the end of the file, bytes.
    reserve: u64,
    open: Mutex<Open>,
}

struct Open {
    file: File,
    bytes: u64,
    created: SystemTime,
    /// The size up to which the file has its disk space.
    reserved_until: u64,
}

impl Open {
    fn at(path: &Path, mode: u32) -> io::Result<Self> {
        let file = File::options().create(true).append(true).mode(mode).open(path)?;
        let found = file.metadata()?;
        let created = found.created().unwrap_or_else(|_| SystemTime::now());
        // An earlier agent may have left a reserve on a disk that is full by now.
        Ok(Open { file, bytes: found.len(), created, reserved_until: found.blocks() * BLOCK_BYTES })
    }

    /// Allocates this much beyond the end of the file. False if the disk is full.
    fn reserve(&mut self, bytes: u64) -> bool {
        // `logrotate` may have truncated the file.
        let end = self.file.metadata().map_or(self.bytes, |found| found.len());
        let is_full = allocate(&self.file, end, bytes).is_err_and(|error| {
            matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
        });
        // Any other error means that the file system reserves nothing, so there is nothing to save either.
        if !is_full {
            self.reserved_until = self.bytes + bytes;
        }
        !is_full
    }

    /// Gives the reserve of a file back that gets no more lines.
    fn release(&self) {
        // Failing only wastes that space.
        let _ = self.file.metadata().and_then(|found| self.file.set_len(found.len()));
    }

    fn is_same_file(&self, other: &Open) -> bool {
        let identity = |open: &Open| open.file.metadata().ok().map(|found| (found.dev(), found.ino()));
        identity(self) == identity(other)
    }
}

#[cfg(target_os = "linux")]
fn allocate(file: &File, offset: u64, bytes: u64) -> io::Result<()> {
    Ok(rustix::fs::fallocate(file, rustix::fs::FallocateFlags::KEEP_SIZE, offset, bytes)?)
}

#[cfg(not(target_os = "linux"))]
fn allocate(_: &File, _: u64, _: u64) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

impl LogFile {
    pub(super) fn open(path: &Path, rotation: Rotation) -> io::Result<Self> {
        LogFile::with_mode(path, rotation, 0o666)
    }

    /// Opens a log whose new files get the permissions `mode`, less the umask.
    pub fn with_mode(path: &Path, rotation: Rotation, mode: u32) -> io::Result<Self> {
        let path = if path.is_dir() { path.join("nomad.log") } else { path.to_owned() };
        let open = Mutex::new(Open::at(&path, mode)?);
        // Only regular files are rotated, not `/dev/stdout`.
        let rotation = if path.symlink_metadata()?.is_file() { rotation } else { Rotation::default() };
        Ok(LogFile { mode, path, rotation, reserve: 0, open })
    }

    /// Keeps so many bytes of the disk for its next lines, so that the log goes on when others have filled that disk.
    #[must_use]
    pub fn with_reserve(self, reserve: u64) -> Self {
        let log = LogFile { reserve, ..self };
        log.refill(&mut log.open.lock());
        log
    }

    /// How many bytes of the reserve are left, if the disk is too full to fill it up.
    pub fn reserve_left(&self) -> Option<u64> {
        let open = &mut *self.open.lock();
        (!self.refill(open)).then(|| open.reserved_until.saturating_sub(open.bytes))
    }

    /// False if the disk is full.
    fn refill(&self, open: &mut Open) -> bool {
        let is_enough =
            open.reserved_until.saturating_sub(open.bytes) >= self.reserve - self.reserve / REFILLS;
        is_enough || open.reserve(self.reserve)
    }

    /// On a full disk, another writer could take the reserve while it passes to the next file.
    fn would_lose_reserve(&self, open: &mut Open) -> bool {
        let left = open.reserved_until.saturating_sub(open.bytes);
        self.reserve > 0 && left > self.reserve / REFILLS && !open.reserve(2 * self.reserve)
    }

    /// Goes on in the file that has the log's name now.
    fn change_file(&self, open: &mut Open) -> io::Result<()> {
        let fresh = Open::at(&self.path, self.mode)?;
        if self.reserve > 0 && !fresh.is_same_file(open) {
            open.release();
        }
        *open = fresh;
        self.refill(open);
        Ok(())
    }

    /// Reopens the file by its name.
    pub fn reopen(&self) -> io::Result<()> {
        self.change_file(&mut self.open.lock())
    }

    fn is_due(&self, open: &Open) -> bool {
        let Rotation { bytes, age, .. } = self.rotation;
        let age = if age.is_zero() { USUAL_AGE } else { age };
        self.rotation != Rotation::default()
            && open.bytes > 0
            && ((1..=open.bytes).contains(&bytes)
                || open.created.elapsed().is_ok_and(|elapsed| elapsed >= age))
    }

    /// Renames `name.log` to `name-<ns>.log` and removes the oldest of those.
    fn rotate(&self) -> io::Result<()> {
        let prefix = format!("{}-", self.path.file_stem().unwrap_or_default().display());
        let suffix = format!(".{}", self.path.extension().unwrap_or("log".as_ref()).display());
        let named = |stamp: &str| self.path.with_file_name(format!("{prefix}{stamp}{suffix}"));
        fs::rename(&self.path, named(&format!("{:0STAMP_DIGITS$}", Clock::system().now_ns())))?;
        if self.rotation.max_files == 0 {
            return Ok(());
        }
        let stamp = |entry: fs::DirEntry| {
            let name = entry.file_name();
            let stamp = name.to_str()?.strip_prefix(&prefix)?.strip_suffix(&suffix)?;
            (stamp.len() == STAMP_DIGITS && stamp.parse::<u64>().is_ok()).then(|| stamp.to_owned())
        };
        let mut stamps: Vec<_> =
            fs::read_dir(self.path.with_file_name("."))?.flatten().filter_map(stamp).collect();
        stamps.order();
        let kept = usize::try_from(self.rotation.max_files).unwrap_or(0);
        stamps.iter().rev().skip(kept).try_for_each(|stamp| fs::remove_file(named(stamp)))
    }
}

impl Write for &LogFile {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut open = self.open.lock();
        if self.is_due(&open) && !self.would_lose_reserve(&mut open) {
            let rotated = self.rotate();
            if let Err(error) = self.change_file(&mut open).and(rotated) {
                // Lines go on in the open file, and the next attempt comes a whole period later.
                (open.bytes, open.created) = (0, SystemTime::now());
                let _ = writeln!(io::stderr(), "cannot rotate {}: {error}", self.path.display());
            }
        }
        open.file.write_all(line)?;
        open.bytes += line.len() as u64;
        self.refill(&mut open);
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
