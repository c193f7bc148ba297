//! Asks the kernel about the socket of a caller on this machine, which tells its user and leads to its process.

use std::io;
use std::net::SocketAddr;

use netlink_packet_core::{NLM_F_REQUEST, NetlinkHeader, NetlinkMessage, NetlinkPayload};
use netlink_packet_sock_diag::SockDiagMessage;
use netlink_packet_sock_diag::constants::{AF_INET, AF_INET6, IPPROTO_TCP, IPPROTO_UDP, TCP_LISTEN};
use netlink_packet_sock_diag::inet::{ExtensionFlags, InetRequest, SocketId, StateFlags};
use netlink_sys::{Socket, SocketAddr as Kernel};
use nix::libc::NETLINK_SOCK_DIAG;

/// A response about one socket without extensions has 124 bytes.
const RESPONSE_BYTES: usize = 4_096;
const ANY_COOKIE: [u8; 8] = [0xff; 8];

/// An open socket in this process's network namespace.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LocalSocket {
    /// The user who has opened it.
    pub uid: u32,
    inode: u32,
}

impl LocalSocket {
    /// The calling end of a TCP connection. `None` if it is closed, or on another machine.
    ///
    /// # Errors
    /// The kernel cannot be asked.
    pub fn of_connection(from: SocketAddr, to: SocketAddr) -> io::Result<Option<LocalSocket>> {
        find(IPPROTO_TCP, from, to)
    }

    /// The socket that gets the reply to a datagram.
    ///
    /// # Errors
    /// The kernel cannot be asked.
    pub fn of_datagram(from: SocketAddr, to: SocketAddr) -> io::Result<Option<LocalSocket>> {
        // For UDP, the kernel takes the two ends in the opposite order.
        find(IPPROTO_UDP, to, from)
    }

    /// True if the process has this socket open.
    pub fn is_held_by(self, pid: u32) -> bool {
        let name = format!("socket:[{}]", self.inode);
        let open = std::fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
        open.filter_map(|entry| std::fs::read_link(entry.path()).ok()).any(|link| link.as_os_str() == &*name)
    }
}

/// Asks for this one socket, because a busy machine's table has thousands.
fn find(protocol: u8, source: SocketAddr, destination: SocketAddr) -> io::Result<Option<LocalSocket>> {
    let socket = Socket::new(NETLINK_SOCK_DIAG)?;
    socket.bind_auto()?;
    socket.connect(&Kernel::new(0, 0))?;
    socket.send(&question(protocol, source, destination), 0)?;
    let mut response = [0; RESPONSE_BYTES];
    let length = socket.recv(&mut response, 0)?;
    match NetlinkMessage::deserialize(&response[..length]).map_err(io::Error::other)?.payload {
        NetlinkPayload::InnerMessage(SockDiagMessage::InetResponse(found)) => {
            // A closed socket lingers without an inode, and as root's. Without a connection the kernel names a listener.
            let is_open = found.header.inode != 0 && found.header.state != TCP_LISTEN;
            Ok(is_open.then_some(LocalSocket { uid: found.header.uid, inode: found.header.inode }))
        }
        NetlinkPayload::Error(error) if error.to_io().kind() == io::ErrorKind::NotFound => Ok(None),
        other => Err(io::Error::other(format!("{other:?}"))),
    }
}

fn question(protocol: u8, source: SocketAddr, destination: SocketAddr) -> Vec<u8> {
    let (source_address, destination_address) = (source.ip().to_canonical(), destination.ip().to_canonical());
    let request = InetRequest {
        family: if source_address.is_ipv4() { AF_INET } else { AF_INET6 },
        protocol,
        extensions: ExtensionFlags::empty(),
        states: StateFlags::all(),
        socket_id: SocketId {
            source_port: source.port(),
            destination_port: destination.port(),
            source_address,
            destination_address,
            interface_id: 0,
            cookie: ANY_COOKIE,
        },
    };
    let mut header = NetlinkHeader::default();
    header.flags = NLM_F_REQUEST;
    let mut message = NetlinkMessage::new(header, SockDiagMessage::InetRequest(request).into());
    message.finalize();
    let mut bytes = vec![0; message.buffer_len()];
    message.serialize(&mut bytes);
    bytes
}

#[cfg(test)]
mod tests {
    use std::net::{TcpListener, TcpStream, UdpSocket};

    use super::*;

    #[test]
    fn an_open_socket_names_its_user_and_process_and_a_closed_one_does_not() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let to = listener.local_addr().unwrap();
        let caller = TcpStream::connect(to).unwrap();
        let (_accepted, from) = listener.accept().unwrap();
        let found = LocalSocket::of_connection(from, to).unwrap().unwrap();
        assert_eq!(found.uid, nix::unistd::geteuid().as_raw());
        assert!(
            found.is_held_by(std::process::id()) && !found.is_held_by(std::os::unix::process::parent_id())
        );
        drop(caller);
        assert_eq!(LocalSocket::of_connection(from, to).unwrap(), None);
        assert_eq!(
            LocalSocket::of_connection(to, "127.0.0.1:1".parse().unwrap()).unwrap(),
            None,
            "a listener"
        );
    }

    #[test]
    fn a_datagram_leads_to_its_sender_and_not_to_its_receiver() {
        let sender = UdpSocket::bind("127.0.0.1:0").unwrap();
        let (from, to) = (sender.local_addr().unwrap(), "127.0.0.1:1".parse().unwrap());
        assert!(LocalSocket::of_datagram(from, to).unwrap().unwrap().is_held_by(std::process::id()));
        assert_eq!(LocalSocket::of_datagram(to, from).unwrap(), None);
    }
}
