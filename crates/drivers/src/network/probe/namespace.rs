//! A network namespace in which the agent opens sockets. A socket stays in the namespace in which it was made.

#![expect(clippy::disallowed_methods, reason = "the paths are in /proc")]

use std::fs::File;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::process::Command;

use nix::net::if_::if_indextoname;
use nix::sched::{CloneFlags, setns, unshare};
use tokio::net::TcpSocket;

use crate::cni::PATH;
use crate::cni::namespace::on_own_thread;

/// A new one is bound to no file, so it ends with the agent however that ends.
pub(crate) struct Namespace(File);

impl Namespace {
    pub(crate) fn new() -> io::Result<Namespace> {
        on_own_thread(|| {
            unshare(CloneFlags::CLONE_NEWNET)?;
            Namespace::open(Path::new("/proc/thread-self/ns/net"))
        })
    }

    pub(crate) fn open(path: &Path) -> io::Result<Namespace> {
        File::open(path).map(Namespace)
    }

    /// The path under which other programs find it.
    pub(crate) fn path(&self) -> PathBuf {
        format!("/proc/{}/fd/{}", std::process::id(), self.0.as_raw_fd()).into()
    }

    pub(super) fn tcp(&self, towards: SocketAddr) -> io::Result<TcpSocket> {
        self.inside(|| super::echo::socket(towards))
    }

    pub(super) fn udp(&self) -> io::Result<tokio::net::UdpSocket> {
        let socket = self.inside(|| UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)))?;
        socket.set_nonblocking(true)?;
        tokio::net::UdpSocket::from_std(socket)
    }

    /// Lets the bridge send a packet back to the namespace that it came from. This blocks.
    pub(super) fn turn_hairpin_on(&self) -> io::Result<()> {
        // The line begins as in `2: eth0@if17:`, with the index of the link's other end.
        let link = self.inside(|| ip("-oneline link show eth0"))?;
        let index = link.split_once("@if").and_then(|(_, rest)| rest.split(':').next()?.parse().ok());
        let name = if_indextoname(index.ok_or(io::ErrorKind::NotFound)?)?;
        ip(&format!("link set {} type bridge_slave hairpin on", name.to_string_lossy())).map(drop)
    }

    /// A program that `work` starts is in the namespace too.
    pub(crate) fn inside<T: Send>(&self, work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
        on_own_thread(|| {
            setns(&self.0, CloneFlags::CLONE_NEWNET)?;
            work()
        })
    }
}

/// Runs `ip` in the namespace of the calling thread, and returns what it has printed. This blocks.
pub(in crate::network) fn ip(words: &str) -> io::Result<String> {
    let ended = Command::new("ip").env_clear().env("PATH", PATH).args(words.split(' ')).output()?;
    if !ended.status.success() {
        return Err(io::Error::other(format!(
            "ip {words}: {}",
            String::from_utf8_lossy(&ended.stderr).trim()
        )));
    }
    Ok(String::from_utf8_lossy(&ended.stdout).into_owned())
}
