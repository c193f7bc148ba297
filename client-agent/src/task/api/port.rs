//! Opens a TCP port for a task's API on the loopback of its allocation's network, for images that cannot use a socket.
//!
//! It never opens one in the machine's network, where another process could take the port and get the task's token.

use std::fs::File;
use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::num::{NonZeroU16, ParseIntError};
use std::path::Path;

use drivers::TaskNetwork;
use nix::sched::{CloneFlags, setns};

#[derive(Debug, thiserror::Error)]
pub(crate) enum PortError {
    #[error("expected the number of a port: {0}")]
    Number(#[from] ParseIntError),
    #[error("the group has no network of its own that this agent can enter")]
    NoNetwork,
    #[error("cannot listen in the group's network: {0}")]
    Listen(#[from] io::Error),
}

pub(crate) fn open(port: &str, network: &TaskNetwork) -> Result<tokio::net::TcpListener, PortError> {
    let port = port.parse::<NonZeroU16>()?.get();
    let namespace = match network {
        TaskNetwork::Shared(shared) if !shared.namespace.as_os_str().is_empty() => shared.namespace.clone(),
        _ => return Err(PortError::NoNetwork),
    };
    // A thread stays in the namespace that it has entered, so it must not be one of a pool.
    let thread = std::thread::Builder::new().spawn(move || listen_in(&namespace, port))?;
    let listener = thread.join().expect("the thread only makes system calls")?;
    listener.set_nonblocking(true)?;
    Ok(tokio::net::TcpListener::from_std(listener)?)
}

#[expect(clippy::disallowed_methods, reason = "the agent or the engine has made the namespace's file")]
fn listen_in(namespace: &Path, port: u16) -> io::Result<TcpListener> {
    setns(File::open(namespace)?, CloneFlags::CLONE_NEWNET)?;
    TcpListener::bind((Ipv4Addr::LOCALHOST, port))
}
