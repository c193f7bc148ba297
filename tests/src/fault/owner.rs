//! Finds the process at the other end of a loopback connection by its socket's inode. The proxy needs this to
//! distinguish servers that all connect from 127.0.0.1.

use std::net::SocketAddr;

use runtime::network::LocalSocket;

/// The owner of a socket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Owner {
    /// The process with this ID.
    Process(u32),
    /// The socket has been closed.
    Closed,
    /// None of the candidates.
    Unknown,
}

/// Finds which of `candidates` owns the socket. Both addresses are needed, because the kernel reuses a source port for
/// different destinations.
pub fn of(from: SocketAddr, to: SocketAddr, candidates: &[u32]) -> Owner {
    match LocalSocket::of_connection(from, to) {
        Ok(Some(socket)) => candidates
            .iter()
            .copied()
            .find(|pid| socket.is_held_by(*pid))
            .map_or(Owner::Unknown, Owner::Process),
        Ok(None) => Owner::Closed,
        Err(_) => Owner::Unknown,
    }
}
