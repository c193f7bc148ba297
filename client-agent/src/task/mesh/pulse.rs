//! Tells a frozen proxy from a busy one. It asks on the control socket, where no caller of the mesh stands in line.

use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::io::AsyncReadExt;
use tokio::time::{sleep, timeout};
use workdir::TaskDirs;

use crate::task::config::TaskSite;

/// Less than the timeout of a sidecar's check.
const PATIENCE: Duration = Duration::from_secs(3);
const EVERY: Duration = Duration::from_secs(5);
/// Probes in a row without a response. They are counted and not timed, because the whole machine may have been paused.
const FROZEN_MAX: u32 = 5;
/// The same for a proxy that computes, and may be in an endless loop.
const BUSY_MAX: u32 = 100;

#[derive(PartialEq)]
pub(crate) enum Pulse {
    /// It responds, or the agent cannot ask it.
    Normal,
    /// It does not respond, but it runs or waits for a CPU.
    Busy,
    Frozen,
}

/// A proxy responds with a report, and one of 0.4.0 by closing the connection.
pub(crate) async fn probe(dirs: &TaskDirs) -> Pulse {
    let Ok(mut proxy) = super::ask_for_reports(dirs) else { return Pulse::Normal };
    if timeout(PATIENCE, proxy.read_u8()).await.is_ok() {
        return Pulse::Normal;
    }
    let stat = proxy.peer_cred().ok().and_then(|peer| supervisor::process::stat(peer.pid()?).ok());
    if stat.is_some_and(|stat| stat.runnable) { Pulse::Busy } else { Pulse::Frozen }
}

/// Returns when the task's proxy needs a restart, and never for another task.
pub(crate) fn until_frozen(site: &TaskSite) -> BoxFuture<'_, ()> {
    if site.task.proxy_for().is_none() {
        return std::future::pending().boxed();
    }
    let watch = async {
        let (mut frozen, mut busy) = (0, 0);
        while frozen < FROZEN_MAX && busy < BUSY_MAX {
            (frozen, busy) = match probe(&site.dirs).await {
                Pulse::Normal => {
                    sleep(EVERY).await;
                    (0, 0)
                }
                Pulse::Busy => (0, busy + 1),
                Pulse::Frozen => (frozen + 1, busy),
            };
        }
    };
    watch.fuse().boxed()
}
