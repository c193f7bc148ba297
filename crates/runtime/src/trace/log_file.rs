//! A log file: appended to, rotated by size and age under Nomad's names, and reopened on request.

use parking_lot::Mutex;
use sorting::SliceOrder;

use crate::clock::Clock;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// Age at which a file is rotated when rotation is asked for without one.
const USUAL_AGE: Duration = Duration::from_secs(24 * 60 * 60);
/// Digits of a time in ns since 1970.
const STAMP_DIGITS: usize = 19;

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
    open: Mutex<Open>,
}

struct Open {
    file: File,
    bytes: u64,
    created: SystemTime,
}

impl Open {
    fn at(path: &Path, mode: u32) -> io::Result<Self> {
        let file = File::options().create(true).append(true).mode(mode).open(path)?;
        let found = file.metadata()?;
        Ok(Open { file, bytes: found.len(), created: found.created().unwrap_or_else(|_| SystemTime::now()) })
    }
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
        Ok(LogFile { mode, path, rotation, open })
    }

    /// Reopens the file by its name.
    pub fn reopen(&self) -> io::Result<()> {
        *self.open.lock() = Open::at(&self.path, self.mode)?;
        Ok(())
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
        if self.is_due(&open) {
            let rotated = self.rotate();
            if let Err(error) = Open::at(&self.path, self.mode).map(|fresh| *open = fresh).and(rotated) {
                // Lines go on in the open file, and the next attempt comes a whole period later.
                (open.bytes, open.created) = (0, SystemTime::now());
                let _ = writeln!(io::stderr(), "cannot rotate {}: {error}", self.path.display());
            }
        }
        open.file.write_all(line)?;
        open.bytes += line.len() as u64;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
