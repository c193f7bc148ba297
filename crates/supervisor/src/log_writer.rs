//! Copies a task's output from its pipe to rotating log files.
//!
//! Output that cannot be written is dropped, so that a task never blocks on its logs.

mod rotation;

use std::fs::File;
use std::io::{self, Read};
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::Duration;

pub use rotation::{LogPosition, Rotation, numbers};

use super::wire::LogSpec;

/// Bytes read from the task at a time.
const CHUNK_BYTES: usize = 64 << 10;
/// How many timeouts a copy gets that is still at work when the task has ended.
const TIMEOUTS_MAX: u32 = 30;

/// Copies one output stream to disk.
pub(super) struct LogWriter {
    done: mpsc::Receiver<()>,
    activity: Arc<Activity>,
}

#[derive(Default)]
struct Activity {
    /// The copy waits for the disk, not for the pipe.
    writing: AtomicBool,
    /// The copy has written since the flag was last cleared.
    written: AtomicBool,
    dropped: AtomicBool,
}

impl LogWriter {
    /// Starts a thread that copies until the pipe's write end is closed.
    pub(super) fn begin(source: OwnedFd, logs: &LogSpec, stem: &str) -> Self {
        let (finished, done) = mpsc::channel();
        let mut files = Rotation::resume(logs, stem, None);
        let (mut source, activity) = (File::from(source), Arc::<Activity>::default());
        let own = Arc::clone(&activity);
        // If the thread cannot start, the pipe closes and the task gets SIGPIPE.
        let _ = thread::Builder::new().name(stem.to_owned()).spawn(move || {
            let mut chunk = vec![0; CHUNK_BYTES];
            loop {
                match source.read(&mut chunk) {
                    Ok(0) => break,
                    Ok(length) => {
                        own.writing.store(true, Ordering::SeqCst);
                        files.write(&chunk[..length]);
                        own.dropped.store(files.has_dropped(), Ordering::SeqCst);
                        own.written.store(true, Ordering::SeqCst);
                        own.writing.store(false, Ordering::SeqCst);
                    }
                    Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                    Err(_) => break,
                }
            }
            let _ = finished.send(());
        });
        LogWriter { done, activity }
    }

    /// Waits for the last of the output. It gives up on a pipe that a foreign process holds open and that has been
    /// silent for `timeout`, but not on a slow disk. Returns true if output was lost.
    pub(super) fn finish(self, timeout: Duration) -> bool {
        let Activity { writing, written, dropped } = &*self.activity;
        for _ in 0..TIMEOUTS_MAX {
            written.store(false, Ordering::SeqCst);
            let ended = self.done.recv_timeout(timeout) != Err(mpsc::RecvTimeoutError::Timeout);
            if ended || !(writing.load(Ordering::SeqCst) || written.load(Ordering::SeqCst)) {
                return dropped.load(Ordering::SeqCst);
            }
        }
        true
    }
}
