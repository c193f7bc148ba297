//! A network namespace in which the agent opens sockets. A socket stays in the namespace in which it was made.

#![expect(clippy::disallowed_methods, reason = "the paths are in /proc")]

use std::fs::File;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};

use nix::sched::{CloneFlags, setns, unshare};
use tokio::net::TcpSocket;

/// A new one is bound to no file, so it ends with the agent however that ends.
pub(super) struct Namespace(File);

impl Namespace {
    pub(super) fn new() -> io::Result<Namespace> {
        on_own_thread(|| {
            unshare(CloneFlags::CLONE_NEWNET)?;
            Namespace::open(Path::new("/proc/thread-self/ns/net"))
        })
    }

    pub(super) fn open(path: &Path) -> io::Result<Namespace> {
        File::open(path).map(Namespace)
    }

    /// The path under which other programs find it.
    pub(super) fn path(&self) -> PathBuf {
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

    /// A program that `work` starts is in the namespace too.
    pub(super) fn inside<T: Send>(&self, work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
        on_own_thread(|| {
            setns(&self.0, CloneFlags::CLONE_NEWNET)?;
            work()
        })
    }
}

/// A thread that has left the machine's namespace must do nothing else.
fn on_own_thread<T: Send>(work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, work)?;
        thread.join().unwrap_or_else(|_| Err(io::Error::other("the thread panicked")))
    })
}
