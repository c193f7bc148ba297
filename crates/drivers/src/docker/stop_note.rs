//! Notes that a container has had its kill signal, so that a later agent does not send it again.
//!
//! The note follows the signal. A crash in between, or a full disk, then repeats a signal and does not lose one.

use std::os::unix::fs::FileExt;
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};
use tokio::time::timeout;
use workdir::TaskDirs;

/// In the task's control directory. It has the container's id, and the milliseconds from the machine's boot to the signal.
const FILE: &str = "docker.stop";
/// A disk that hangs does not hold up a stop.
const DISK_PATIENCE: Duration = Duration::from_secs(1);

/// Setting the clock does not change this time, and no container outlasts a boot.
fn uptime() -> Option<Duration> {
    clock_gettime(ClockId::CLOCK_BOOTTIME).ok().map(Duration::from)
}

/// `None` if the container has had no signal.
pub(super) async fn since_signal(dirs: &TaskDirs, container: &str) -> Option<Duration> {
    let dirs = dirs.clone();
    let read = runtime::task::spawn_blocking(move || dirs.open_control()?.read(FILE));
    let note = String::from_utf8(timeout(DISK_PATIENCE, read).await.ok()?.ok()?.ok()?).ok()?;
    let signalled_ms = note.lines().next()?.strip_prefix(container)?.trim().parse().ok()?;
    uptime()?.checked_sub(Duration::from_millis(signalled_ms))
}

pub(super) async fn write(dirs: &TaskDirs, container: &str) {
    let Some(now) = uptime() else { return };
    let (dirs, note) = (dirs.clone(), format!("{container} {}\n", now.as_millis()));
    let write = move || dirs.open_control()?.edit(FILE)?.write_all_at(note.as_bytes(), 0);
    let _ = runtime::task::spawn_blocking(write).await;
}
