//! Writes audit lines on a thread of its own, so that a hanging disk blocks neither raft nor heartbeats.

use std::io::{self, Write};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use config::AuditSink;
use runtime::Metrics;
use runtime::trace::{LogFile, Rotation};
use tokio::sync::{mpsc, oneshot};

/// Lines that may wait for the disk.
const QUEUE_MAX: usize = 4_096;
/// How long a request waits for its line when delivery is enforced.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// Which lines may use up the reserve of a full disk.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Rank {
    /// It may use half of it. Programs poll all night, and must not take what an operator needs in the morning.
    Usual,
    /// It is a write's, or a management token's.
    Urgent,
}

/// A line, and where to confirm that it was written.
type Queued = (String, Rank, Option<oneshot::Sender<()>>);

pub(super) struct Sink {
    queue: mpsc::Sender<Queued>,
    must_reopen: Arc<AtomicBool>,
    is_enforced: bool,
}

impl Sink {
    /// Opens the file at `path`, whichever path `config` names. It keeps `reserve` bytes of its disk for itself.
    pub(super) fn open(config: &AuditSink, path: &Path, reserve: u64) -> io::Result<Sink> {
        let (bytes, age) = (config.rotate_bytes, config.rotation_age());
        let rotation = Rotation { bytes, age, max_files: config.rotate_max_files.into() };
        let file = path
            .parent()
            .map_or(Ok(()), std::fs::create_dir_all)
            .and_then(|()| LogFile::with_mode(path, rotation, config.permissions().unwrap_or(0o600)))
            .map(|file| file.with_reserve(reserve))
            .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))?;
        let (queue, lines) = mpsc::channel(QUEUE_MAX);
        let sink = Sink {
            queue,
            must_reopen: Arc::default(),
            is_enforced: config.delivery_guarantee != "best-effort",
        };
        let must_reopen = sink.must_reopen.clone();
        runtime::task::vital_thread("audit", move || write_all(&file, reserve, lines, &must_reopen))?;
        Ok(sink)
    }

    pub(super) fn reopen(&self) {
        self.must_reopen.store(true, Ordering::Relaxed);
    }

    /// Returns false if delivery is enforced and the line was not written.
    pub(super) async fn write(&self, line: String, rank: Rank) -> bool {
        if !self.is_enforced {
            self.write_later(line, rank);
            return true;
        }
        let (confirm, confirmed) = oneshot::channel();
        let written =
            async { self.queue.send((line, rank, Some(confirm))).await.is_ok() && confirmed.await.is_ok() };
        tokio::time::timeout(WRITE_TIMEOUT, written).await.unwrap_or(false)
    }

    pub(super) fn write_later(&self, line: String, rank: Rank) {
        if self.queue.try_send((line, rank, None)).is_err() {
            count_lost_line();
        }
    }
}

fn write_all(mut file: &LogFile, reserve: u64, mut lines: mpsc::Receiver<Queued>, must_reopen: &AtomicBool) {
    let mut is_failing = false;
    while let Some((mut line, rank, confirm)) = lines.blocking_recv() {
        if rank == Rank::Usual && file.reserve_left().is_some_and(|left| (1..reserve / 2).contains(&left)) {
            count_lost_line();
            continue;
        }
        if is_failing {
            // The failed write may have left a part of its line.
            line.insert(0, '\n');
        }
        let opened =
            if must_reopen.swap(false, Ordering::Relaxed) || is_failing { file.reopen() } else { Ok(()) };
        let written = opened.and_then(|()| file.write_all(line.as_bytes()));
        match (&written, is_failing) {
            (Err(error), false) => tracing::error!(%error, "cannot write the audit log"),
            (Ok(()), true) => tracing::info!("the audit log can be written again"),
            _ => {}
        }
        is_failing = written.is_err();
        if is_failing {
            count_lost_line();
        } else if let Some(confirm) = confirm {
            // The request may have ended.
            let _ = confirm.send(());
        }
    }
}

fn count_lost_line() {
    Metrics::global().counter("nomad.audit.lost_lines", &[]).add(1);
}
