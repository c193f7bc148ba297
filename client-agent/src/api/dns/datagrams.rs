//! A UDP socket that replies from the address that was asked (RFC 2181, 4.1).
//!
//! Bound to all addresses, a plain socket would reply from that of the route, and the asker would drop the reply.

use std::io::{self, IoSlice, IoSliceMut};
use std::net::{IpAddr, SocketAddr};
use std::os::fd::AsRawFd;

use nix::libc::{in_pktinfo, in6_pktinfo};
use nix::sys::socket::{
    ControlMessage, ControlMessageOwned, MsgFlags, SockaddrStorage, recvmsg, sendmsg, setsockopt, sockopt,
};
use tokio::io::Interest;
use tokio::net::UdpSocket;

pub(super) struct Datagrams(UdpSocket);

/// Both ends of a datagram that has arrived.
#[derive(Clone, Copy)]
pub(super) struct Ends {
    pub(super) peer: SocketAddr,
    own: Option<Own>,
}

#[derive(Clone, Copy)]
enum Own {
    V4(in_pktinfo),
    V6(in6_pktinfo),
}

impl Ends {
    /// The address that was asked.
    pub(super) fn own_ip(&self) -> Option<IpAddr> {
        self.own.map(|own| match own {
            Own::V4(own) => own.ipi_addr.s_addr.to_ne_bytes().into(),
            Own::V6(own) => own.ipi6_addr.s6_addr.into(),
        })
    }
}

impl Datagrams {
    pub(super) fn new(socket: UdpSocket) -> io::Result<Self> {
        match socket.local_addr()? {
            SocketAddr::V4(_) => setsockopt(&socket, sockopt::Ipv4PacketInfo, &true)?,
            SocketAddr::V6(_) => setsockopt(&socket, sockopt::Ipv6RecvPacketInfo, &true)?,
        }
        Ok(Datagrams(socket))
    }

    /// Returns the datagram's length too. Cancel-safe.
    pub(super) async fn receive(&self, buffer: &mut [u8]) -> io::Result<(usize, Ends)> {
        let receive = || {
            let (mut parts, mut space) = ([IoSliceMut::new(buffer)], nix::cmsg_space!(in6_pktinfo));
            let got = recvmsg::<SockaddrStorage>(
                self.0.as_raw_fd(),
                &mut parts,
                Some(&mut space),
                MsgFlags::empty(),
            )?;
            // Without an interface, the reply takes the usual route.
            let own = got.cmsgs()?.find_map(|message| match message {
                ControlMessageOwned::Ipv4PacketInfo(own) => {
                    Some(Own::V4(in_pktinfo { ipi_ifindex: 0, ..own }))
                }
                ControlMessageOwned::Ipv6PacketInfo(own) => {
                    Some(Own::V6(in6_pktinfo { ipi6_ifindex: 0, ..own }))
                }
                _ => None,
            });
            let peer = got.address.and_then(|peer| {
                peer.as_sockaddr_in()
                    .map(|peer| (*peer).into())
                    .or(peer.as_sockaddr_in6().map(|peer| (*peer).into()))
            });
            Ok((got.bytes, Ends { peer: peer.ok_or(io::ErrorKind::InvalidData)?, own }))
        };
        self.0.async_io(Interest::READABLE, receive).await
    }

    pub(super) async fn reply(&self, message: &[u8], ends: Ends) -> io::Result<usize> {
        let send = || {
            let own = ends.own.as_ref().map(|own| match own {
                Own::V4(own) => ControlMessage::Ipv4PacketInfo(own),
                Own::V6(own) => ControlMessage::Ipv6PacketInfo(own),
            });
            let (parts, peer) = ([IoSlice::new(message)], SockaddrStorage::from(ends.peer));
            Ok(sendmsg(self.0.as_raw_fd(), &parts, own.as_slice(), MsgFlags::empty(), Some(&peer))?)
        };
        self.0.async_io(Interest::WRITABLE, send).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The socket has to be bound to all addresses, so the test's thread gets a network of its own.
    #[tokio::test]
    async fn a_reply_leaves_from_the_address_that_was_asked() {
        let is_apart = nix::sched::unshare(nix::sched::CloneFlags::CLONE_NEWNET).is_ok()
            && std::process::Command::new("busybox")
                .args(["ifconfig", "lo", "up"])
                .status()
                .is_ok_and(|end| end.success());
        if !require::require("root and busybox", is_apart) {
            return;
        }
        let server = Datagrams::new(UdpSocket::bind("0.0.0.0:53").await.unwrap()).unwrap();
        let asker = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        asker.send_to(b"ask", "127.0.0.9:53").await.unwrap();
        let mut buffer = [0; 8];
        let (length, ends) = server.receive(&mut buffer).await.unwrap();
        assert_eq!((&buffer[..length], ends.peer), (&b"ask"[..], asker.local_addr().unwrap()));
        server.reply(b"told", ends).await.unwrap();
        assert_eq!(asker.recv_from(&mut buffer).await.unwrap(), (4, "127.0.0.9:53".parse().unwrap()));
    }
}
