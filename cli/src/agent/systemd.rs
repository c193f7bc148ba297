//! Tells systemd what the agent is doing, for a unit with `Type=notify`. See sd_notify(3).

use std::io;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;

pub(super) const READY: &str = "READY=1";
pub(super) const STOPPING: &str = "STOPPING=1";

/// A unit with `Type=notify-reload` takes the message only with the time at which the reload began.
pub(super) fn reloading() -> String {
    let now = nix::time::ClockId::CLOCK_MONOTONIC.now().map(Duration::from).unwrap_or_default();
    format!("RELOADING=1\nMONOTONIC_USEC={}", now.as_micros())
}

/// Asks for more time until `work` is done. systemd would otherwise kill the agent after `TimeoutStopSec`.
pub(super) async fn with_more_time(work: impl Future<Output = ()>) {
    let mut work = std::pin::pin!(work);
    loop {
        tell("EXTEND_TIMEOUT_USEC=60000000");
        if tokio::time::timeout(Duration::from_secs(10), &mut work).await.is_ok() {
            return;
        }
    }
}

/// Does nothing unless a service manager listens.
pub(super) fn tell(state: &str) {
    let Some(name) = std::env::var_os("NOTIFY_SOCKET").filter(|name| !name.is_empty()) else { return };
    let send = || -> io::Result<usize> {
        let address = match name.as_bytes().strip_prefix(b"@") {
            Some(name) => SocketAddr::from_abstract_name(name)?,
            None => SocketAddr::from_pathname(&name)?,
        };
        let socket = UnixDatagram::unbound()?;
        socket.set_nonblocking(true)?;
        socket.send_to_addr(state.as_bytes(), &address)
    };
    if let Err(error) = send() {
        tracing::warn!(%error, state, "cannot reach the service manager at NOTIFY_SOCKET");
    }
}
