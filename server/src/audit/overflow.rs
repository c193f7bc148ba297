//! Keeps callers without a valid token from filling the disk, and from rotating the lines of users away.
//!
//! Such callers share a small allowance in the audit log, which is enough for a cluster's usual refusals. Their further
//! lines go to a second log of a fixed size. Dropping those lines would let a flood hide the attempts that follow it.

use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

use config::AuditSink;
use parking_lot::Mutex;

use super::sink::Sink;

/// The allowance is at most this many bytes, and at most this share of one file of the audit log.
const ALLOWANCE_BYTES: u64 = 1 << 20;
const ALLOWANCE_SHARE: u64 = 20;
const FILE_BYTES: u64 = 4 << 20;
const ROTATED_FILES: u32 = 3;

pub(super) struct Overflow {
    pub(super) sink: Sink,
    allowance_bytes: u64,
    /// The allowance is renewed as often as the audit log rotates by age.
    period: Duration,
    /// The start of the present period, and the bytes that have been taken in it.
    taken: Mutex<(Instant, u64)>,
}

impl Overflow {
    /// Opens `NAME-overflow.log` beside the audit log `NAME.log` at `path`.
    pub(super) fn open(config: &AuditSink, path: &Path) -> io::Result<Overflow> {
        let (stem, extension) =
            (path.file_stem().unwrap_or_default(), path.extension().unwrap_or("log".as_ref()));
        let path = path.with_file_name(format!("{}-overflow.{}", stem.display(), extension.display()));
        let own = AuditSink { rotate_bytes: FILE_BYTES, rotate_max_files: ROTATED_FILES, ..config.clone() };
        let file_bytes = if config.rotate_bytes == 0 { u64::MAX } else { config.rotate_bytes };
        Ok(Overflow {
            sink: Sink::open(&own, &path, 0)?,
            allowance_bytes: ALLOWANCE_BYTES.min(file_bytes / ALLOWANCE_SHARE),
            period: config.rotation_age(),
            taken: Mutex::new((Instant::now(), 0)),
        })
    }

    /// Takes bytes from the allowance. Returns false if too few are left.
    pub(super) fn allows(&self, bytes: usize) -> bool {
        let (mut taken, now) = (self.taken.lock(), Instant::now());
        if now.duration_since(taken.0) >= self.period {
            *taken = (now, 0);
        }
        let sum = taken.1 + bytes as u64;
        if sum <= self.allowance_bytes {
            taken.1 = sum;
        }
        sum <= self.allowance_bytes
    }
}
