//! Keeps one zeroed segment ready, so that a rollover never waits for 64 MiB of zeros.
//!
//! The thread zeroes at the pace at which the log fills, because the log's syncs wait behind the zeros. If there is no
//! space for a spare, proposals are refused, and the current segment still takes raft's own records. A second spare
//! would cost every server another 64 MiB.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use disk::{Disk, File};

use super::segment;

const RETRY: Duration = Duration::from_millis(500);
/// The shortest pause after each MiB of zeros. It grows up to [`MAX_PAUSE`] while the log fills slowly.
const MIN_PAUSE: Duration = Duration::from_millis(10);
const MAX_PAUSE: Duration = Duration::from_millis(500);
/// The fill level of a full segment.
const PER_MILLE: u64 = 1000;

/// State shared by the log's writer and the thread that prepares segments.
#[derive(Default)]
pub(crate) struct Signals {
    /// The log is being closed.
    pub(crate) closing: AtomicBool,
    /// There is no room for another segment.
    pub(crate) space_low: AtomicBool,
    /// A write of the log waits for room.
    pub(crate) waits_for_space: AtomicBool,
    /// The fill level of the current segment, per mille.
    filled: AtomicU64,
}

impl Signals {
    pub(crate) fn is_closing(&self) -> bool {
        self.closing.load(Ordering::Acquire)
    }

    /// Notes how far the log has come in a segment of `size` bytes.
    pub(crate) fn filled(&self, offset: u64, size: u64) {
        self.filled.store(offset * PER_MILLE / size, Ordering::Relaxed);
    }

    /// Paces the zeroing, so that the spare is ready when the current segment is three quarters full.
    fn keep_pace(&self, zeroed: u64, size: u64) {
        let since = Instant::now();
        loop {
            thread::sleep(MIN_PAUSE);
            if !self.may_wait(zeroed, size) || since.elapsed() >= MAX_PAUSE {
                return;
            }
        }
    }

    /// Whether the zeroing is ahead of the log. After a full disk it never waits, because proposals are refused until
    /// the spare is ready.
    fn may_wait(&self, zeroed: u64, size: u64) -> bool {
        let ahead = zeroed * PER_MILLE / size > self.filled.load(Ordering::Relaxed) * 5 / 4 + PER_MILLE / 16;
        ahead && !self.is_closing() && !self.space_low.load(Ordering::Acquire)
    }
}

/// A zeroed file that will become a segment.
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
    signals: Arc<Signals>,
) -> std::io::Result<Receiver<Spare>> {
    let (sender, receiver) = sync_channel(0);
    thread::Builder::new()
        .name("wal-spares".into())
        .spawn(move || run((&disk, &dir), sizes, &signals, &sender))?;
    Ok(receiver)
}

fn run(
    (disk, dir): (&Disk, &Path),
    (mut size, largest): (u64, u64),
    signals: &Signals,
    sender: &SyncSender<Spare>,
) {
    loop {
        let path = segment::spare_path(dir);
        let Some(file) = create((disk, &path), size, signals) else {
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
fn create((disk, path): (&Disk, &Path), size: u64, signals: &Signals) -> Option<File> {
    loop {
        if signals.is_closing() {
            return None;
        }
        match segment::create_zeroed(disk, path, size, |zeroed| signals.keep_pace(zeroed, size)) {
            Ok(file) => {
                if signals.space_low.swap(false, Ordering::AcqRel) {
                    tracing::info!("there is space for log segments again");
                }
                return Some(file);
            }
            Err(error) if !disk::is_full(&error) => {
                // The writer will meet the same error when it needs a segment, and treats it as fatal.
                tracing::error!(%error, path = %path.display(), "a log segment cannot be prepared");
                thread::sleep(RETRY);
            }
            Err(error) => {
                if !signals.space_low.swap(true, Ordering::AcqRel) {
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
        let signals = Signals::default();
        signals.filled(10, 100);
        assert!(signals.may_wait(50, 100));
        assert!(!signals.may_wait(15, 100), "the log is as far");
        signals.space_low.store(true, Ordering::Release);
        assert!(!signals.may_wait(50, 100), "proposals are refused until it is there");
    }
}
