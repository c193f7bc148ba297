//! Asks the kernel how a connection fares, and tells it how to end one.

use std::time::Duration;

use nix::libc;
use nix::sys::socket::getsockopt;
use nix::sys::socket::sockopt::GetStruct;
use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;

const KEEPALIVE_PROBES: u32 = 3;

/// The start of Linux's `struct tcp_info`. Every kernel fills this much, which is not true of libc's whole struct.
#[repr(C)]
struct TcpInfo {
    _states: [u8; 2],
    retransmits: u8,
    probes: u8,
    _skipped: [u32; 13],
    ms_since_last_ack: u32,
}

/// The start of what `SO_MEMINFO` returns.
#[repr(C)]
struct MemoryInfo {
    _skipped: [u32; 5],
    send_queue_bytes: u32,
}

#[derive(Clone, Copy)]
struct GetTcpInfo;
nix::getsockopt_impl!(GetTcpInfo, libc::IPPROTO_TCP, libc::TCP_INFO, TcpInfo, GetStruct<TcpInfo>);

#[derive(Clone, Copy)]
struct GetMemoryInfo;
nix::getsockopt_impl!(GetMemoryInfo, libc::SOL_SOCKET, libc::SO_MEMINFO, MemoryInfo, GetStruct<MemoryInfo>);

/// Has the kernel end an idle connection whose other end is gone. That includes an end that was closed a minute ago,
/// which until then looks like a half-close.
pub(crate) fn probe_when_idle(socket: &TcpStream, silence: Duration) {
    let pause = silence / (KEEPALIVE_PROBES + 1);
    let keepalive = TcpKeepalive::new().with_time(pause).with_interval(pause).with_retries(KEEPALIVE_PROBES);
    // The connection works without it.
    let _ = SockRef::from(socket).set_tcp_keepalive(&keepalive);
}

/// True if the other machine has acknowledged nothing for `silence`, although the kernel has tried several times.
/// `TCP_USER_TIMEOUT` would also end a connection whose reader only pauses.
pub(crate) fn has_vanished(socket: &TcpStream, silence: Duration) -> bool {
    getsockopt(socket, GetTcpInfo).is_ok_and(|info| {
        info.retransmits.max(info.probes) >= 2 && u128::from(info.ms_since_last_ack) >= silence.as_millis()
    })
}

/// True while the other machine has not acknowledged all that was written.
pub(crate) fn is_sending(socket: &TcpStream) -> bool {
    getsockopt(socket, GetMemoryInfo).is_ok_and(|info| info.send_queue_bytes > 0)
}

/// Sets whether closing the socket resets the connection, also when the process is killed.
pub(crate) fn reset_on_close(socket: &TcpStream, resets: bool) {
    // The connection still closes without it.
    let _ = SockRef::from(socket).set_linger(resets.then_some(Duration::ZERO));
}
