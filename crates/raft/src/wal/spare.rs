//! Keeps a zeroed segment ready, so that a rollover never waits for 64 MiB of zeros. The first ones are smaller: each has
//! to be ready before its predecessor, which is smaller still, is full.
//!
//! It waits in this thread's hands; the next one is zeroed while the log fills it, at the log's own pace: the log's syncs
//! wait behind zeros, and processors that are busy miss what the disk takes of them. When there is no room for the next,
//! the disk is short: the flag goes up, and proposals are refused while the segment that was just begun still carries what
//! raft itself must write. A second one in reserve would take 64 MiB more of every server, and one that has no room for it
//! would refuse proposals with a whole segment at hand.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use super::segment;
use crate::disk::{Disk, File};

const RETRY: Duration = Duration::from_millis(500);
/// After each MiB of zeros the disk is the log's alone for at least so long, and for as long as the log is far behind, but
/// no longer than [`PATIENCE`]: a log that rests needs a segment too.
const BREATH: Duration = Duration::from_millis(10);
const PATIENCE: Duration = Duration::from_millis(500);
/// A segment that is full, in [`Signs`].
const WHOLE: u64 = 1000;

/// What the log's writer and the thread that prepares its segments let each other know.
#[derive(Default)]
pub(crate) struct Signs {
    /// The log is being closed.
    pub(crate) closing: AtomicBool,
    /// There is no room for another segment.
    pub(crate) space_low: AtomicBool,
    /// A write of the log waits for room.
    pub(crate) waits_for_room: AtomicBool,
    /// How much of its segment the log has filled, in parts of [`WHOLE`].
    filled: AtomicU64,
}

impl Signs {
    pub(crate) fn is_closing(&self) -> bool {
        self.closing.load(Ordering::Acquire)
    }

    /// Notes how far the log has come in a segment of `size` bytes.
    pub(crate) fn filled(&self, offset: u64, size: u64) {
        self.filled.store(offset * WHOLE / size, Ordering::Relaxed);
    }

    /// Waits until the log has come about as far in its segment as the next one is prepared: that one is ready when three
    /// quarters are full.
    fn keep_pace(&self, zeroed: u64, size: u64) {
        let since = Instant::now();
        loop {
            thread::sleep(BREATH);
            if !self.may_wait(zeroed, size) || since.elapsed() >= PATIENCE {
                return;
            }
        }
    }

    /// Whether the next segment is so far ahead that the log can do without it for a while. Where there was no room for it,
    /// proposals are refused until it is ready: the log stands still and would hold it up for half a minute.
    fn may_wait(&self, zeroed: u64, size: u64) -> bool {
        let ahead = zeroed * WHOLE / size > self.filled.load(Ordering::Relaxed) * 5 / 4 + WHOLE / 16;
        ahead && !self.is_closing() && !self.space_low.load(Ordering::Acquire)
    }
}

/// A zeroed file that is no segment yet.
pub(crate) struct Spare {
    pub(crate) path: PathBuf,
    pub(crate) file: File,
    pub(crate) size: u64,
}

/// Starts the thread, with a segment of `sizes.0` bytes, and then larger ones up to `sizes.1`; it ends when the receiver
/// is dropped.
pub(crate) fn start(
    (disk, dir): (Disk, PathBuf),
    sizes: (u64, u64),
    signs: Arc<Signs>,
) -> std::io::Result<Receiver<Spare>> {
    let (sender, receiver) = sync_channel(0);
    thread::Builder::new()
        .name("wal-spares".into())
        .spawn(move || run((&disk, &dir), sizes, &signs, &sender))?;
    Ok(receiver)
}

fn run(
    (disk, dir): (&Disk, &Path),
    (mut size, largest): (u64, u64),
    signs: &Signs,
    sender: &SyncSender<Spare>,
) {
    loop {
        let path = segment::spare_path(dir);
        let Some(file) = create((disk, &path), size, signs) else {
            return;
        };
        if sender.send(Spare { path: path.clone(), file, size }).is_err() {
            // The log is closed; the next start would delete the file anyway.
            let _ = disk.remove_file(&path);
            return;
        }
        size = segment::size_after(size, largest);
    }
}

/// Tries until there is space; `None` when the log closes first.
fn create((disk, path): (&Disk, &Path), size: u64, signs: &Signs) -> Option<File> {
    loop {
        if signs.is_closing() {
            return None;
        }
        match segment::create_zeroed(disk, path, size, |zeroed| signs.keep_pace(zeroed, size)) {
            Ok(file) => {
                if signs.space_low.swap(false, Ordering::AcqRel) {
                    tracing::info!("there is space for log segments again");
                }
                return Some(file);
            }
            Err(error) if !crate::disk::is_full(&error) => {
                // Not a matter of space: the writer will meet the same fault when it needs a segment, and
                // for it that is fatal.
                tracing::error!(%error, path = %path.display(), "a log segment cannot be prepared");
                thread::sleep(RETRY);
            }
            Err(error) => {
                if !signs.space_low.swap(true, Ordering::AcqRel) {
                    tracing::error!(%error, path = %path.display(), "no space for another log segment");
                }
                thread::sleep(RETRY);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_segment_is_prepared_at_the_logs_pace_unless_the_log_waits_for_it() {
        let signs = Signs::default();
        signs.filled(10, 100);
        assert!(signs.may_wait(50, 100));
        assert!(!signs.may_wait(15, 100), "the log is as far");
        signs.space_low.store(true, Ordering::Release);
        assert!(!signs.may_wait(50, 100), "proposals are refused until it is there");
    }
}
