//! Finds out whether the disks of some directories work, without ever waiting long for one that hangs.

#![expect(clippy::disallowed_methods, reason = "the directories are the operator's")]

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::errno::Errno;
use nix::fcntl::OFlag;
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout};

/// One block for each file system at this interval does not wear out an SD card.
const WRITE_EVERY: Duration = Duration::from_secs(60);
/// A probe that takes longer goes on in the background, and the last finding stands.
const WAIT: Duration = Duration::from_secs(1);
pub(super) const HANGS_AFTER: Duration = Duration::from_secs(30);
const FILE: &str = ".drover-probe";

/// What the node does with a directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Usage {
    Read,
    /// Another program writes there, so only the space is of interest.
    Measured,
    /// Tasks write there, and must never see a file of the agent.
    Lent,
    Own,
}

pub(crate) type Target = (PathBuf, Usage);

/// The text follows "the directory" or "the disk".
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Failure {
    #[error("is missing")]
    Missing,
    #[error("is read-only")]
    ReadOnly,
    #[error("fails: {}", .0.desc())]
    Io(Errno),
    #[error("has not responded for {} seconds", HANGS_AFTER.as_secs())]
    Hangs,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Finding {
    pub(crate) failure: Option<Failure>,
    pub(crate) shortage: Option<String>,
    pub(crate) device: Option<u64>,
    pub(crate) is_mount_point: bool,
    /// Known only at the first look, and after a change of the device. It is then kept current while it is true.
    pub(crate) is_empty: bool,
    /// A directory that never was writable is read-only on purpose.
    pub(crate) was_writable: bool,
    pub(crate) is_read_only: bool,
}

#[derive(Default)]
pub(crate) struct Probes {
    findings: BTreeMap<Target, Finding>,
    /// A thread that hangs cannot be ended, so no second one is sent after it.
    pending: BTreeMap<Target, (Instant, JoinHandle<Finding>)>,
    /// The time of the last write to each device.
    written: BTreeMap<u64, Instant>,
}

impl Probes {
    /// Forgets all other targets.
    pub(crate) fn keep(&mut self, targets: &[Target]) {
        self.findings.retain(|target, _| targets.contains(target));
        self.pending.retain(|target, _| targets.contains(target));
    }

    pub(crate) async fn look(&mut self, target: &Target) -> Finding {
        let last = self.findings.get(target).cloned().unwrap_or_default();
        let shares_disk = |other: &&Target| {
            *other == target
                || last.device.is_some()
                    && self.findings.get(*other).is_some_and(|found| found.device == last.device)
        };
        if let Some(other) = self.pending.keys().find(shares_disk) {
            let (begun, work) = &self.pending[other];
            if !work.is_finished() {
                let hangs = (begun.elapsed() >= HANGS_AFTER).then_some(Failure::Hangs);
                return Finding { failure: last.failure.or(hangs), ..last };
            }
        }
        let (begun, mut work) =
            self.pending.remove(target).unwrap_or_else(|| self.begin(target, last.clone()));
        let Ok(found) = timeout(WAIT, &mut work).await else {
            self.pending.insert(target.clone(), (begun, work));
            return last;
        };
        let found = found.unwrap_or(last);
        self.findings.insert(target.clone(), found.clone());
        found
    }

    fn begin(&mut self, target: &Target, last: Finding) -> (Instant, JoinHandle<Finding>) {
        // The first look writes nothing, so that a busy disk does not delay the agent's start.
        let due = last.device.filter(|device| {
            let fails =
                self.findings.values().any(|found| found.device == last.device && found.failure.is_some());
            last.was_writable
                && (fails || self.written.get(device).is_none_or(|at| at.elapsed() >= WRITE_EVERY))
        });
        self.written.extend(due.map(|device| (device, Instant::now())));
        let target = target.clone();
        (Instant::now(), runtime::task::spawn_blocking(move || examine(&target, &last, due.is_some())))
    }
}

fn examine((dir, usage): &Target, last: &Finding, writes: bool) -> Finding {
    let metadata = match fs::metadata(dir) {
        Ok(metadata) => metadata,
        Err(error) => {
            let is_missing = matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory);
            return Finding {
                failure: is_missing.then_some(Failure::Missing).or(failure_of(&error)),
                ..Finding::default()
            };
        }
    };
    let mut found = Finding { device: Some(metadata.dev()), ..Finding::default() };
    if !metadata.is_dir() {
        return found;
    }
    found.is_mount_point = workdir::mounts::is_mount_point(dir);
    let is_same = found.device == last.device && found.is_mount_point == last.is_mount_point;
    found.is_empty =
        (last.is_empty || !is_same) && fs::read_dir(dir).is_ok_and(|mut entries| entries.next().is_none());
    if *usage >= Usage::Lent {
        let tried = touch(dir, *usage).and_then(|()| if writes { write(dir, *usage) } else { Ok(()) });
        found.was_writable = tried.is_ok() || is_same && last.was_writable;
        found.failure = tried.err().and_then(|error| failure_of(&error));
        found.is_read_only = found.failure == Some(Failure::ReadOnly);
        found.failure.take_if(|_| found.is_read_only && !found.was_writable);
    }
    if *usage >= Usage::Measured {
        found.shortage = workdir::space::shortage(dir, last.shortage.is_some());
    }
    found
}

/// Writes nothing, and yet fails or hangs on a file system that is read-only, frozen or shut down.
fn touch(dir: &Path, usage: Usage) -> io::Result<()> {
    match fs::remove_file(dir.join(FILE)) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        // A node can have too many volumes to sync each.
        _ if usage != Usage::Own => Ok(()),
        _ => File::open(dir)?.sync_data().or_else(|error| failure_of(&error).map_or(Ok(()), |_| Err(error))),
    }
}

/// The file has no name, because programs such as `initdb` refuse a directory that is not empty.
fn write(dir: &Path, usage: Usage) -> io::Result<()> {
    let mut file =
        match File::options().write(true).mode(0o600).custom_flags(OFlag::O_TMPFILE.bits()).open(dir) {
            // The next look removes it.
            Err(error) if error.kind() == ErrorKind::Unsupported && usage == Usage::Own => {
                File::create_new(dir.join(FILE))?
            }
            opened => opened?,
        };
    file.write_all(b"probe")?;
    file.sync_data()
}

/// A lack of permission, space or descriptors is no failure of the disk.
fn failure_of(error: &io::Error) -> Option<Failure> {
    use Errno::{EBADMSG, EHOSTDOWN, EIO, ENODEV, ENOTCONN, ENXIO, EROFS, ESTALE, EUCLEAN};
    match Errno::from_raw(error.raw_os_error()?) {
        EROFS => Some(Failure::ReadOnly),
        errno @ (EBADMSG | EHOSTDOWN | EIO | ENODEV | ENOTCONN | ENXIO | ESTALE | EUCLEAN) => {
            Some(Failure::Io(errno))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_slow_probe_is_no_failure_until_it_hangs() {
        let (mut probes, target) = (Probes::default(), (PathBuf::from("/disk"), Usage::Own));
        probes.pending.insert(target.clone(), (Instant::now(), runtime::task::spawn(std::future::pending())));
        tokio::time::advance(HANGS_AFTER / 2).await;
        assert_eq!(probes.look(&target).await.failure, None);
        tokio::time::advance(HANGS_AFTER).await;
        assert_eq!(probes.look(&target).await.failure, Some(Failure::Hangs));
    }

    #[test]
    fn a_write_leaves_a_volume_empty() {
        let dir = tempfile::tempdir().unwrap();
        let found = examine(&(dir.path().to_owned(), Usage::Lent), &Finding::default(), true);
        assert_eq!((found.failure, fs::read_dir(&dir).unwrap().count()), (None, 0));
    }
}
