//! The sockets that listen in the machine's own network.

#![expect(clippy::disallowed_methods, reason = "it reads /proc, and only compares the inodes of other paths")]

pub(crate) mod holders;

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::net::{IpAddr, SocketAddr};

use drivers::network::guard::Protocol;

/// `TCP_LISTEN`, and the `TCP_CLOSE` of a UDP socket that has no peer.
const LISTENING: &str = "0A";
const UNCONNECTED: &str = "07";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Listener {
    pub(crate) protocol: Protocol,
    pub(crate) address: SocketAddr,
    pub(crate) inode: u64,
}

impl Listener {
    /// Whether a call to this address of the machine arrives there. Most sockets on `[::]` take IPv4 too.
    pub(crate) fn serves(&self, ip: IpAddr) -> bool {
        let own = self.address.ip();
        own == ip || own.is_unspecified() && (own.is_ipv6() || ip.is_ipv4())
    }
}

/// Those that the kernel lists. This blocks for some milliseconds.
pub(crate) fn all() -> Vec<Listener> {
    let mut found = Vec::new();
    for (protocol, family) in Protocol::ALL.into_iter().flat_map(|protocol| [(protocol, ""), (protocol, "6")])
    {
        let Ok(table) = File::open(format!("/proc/net/{}{family}", protocol.as_str())) else { continue };
        let rows =
            BufReader::new(table).lines().map_while(Result::ok).skip(1).map(|row| parse(protocol, &row));
        match protocol {
            // The listeners come first, and a busy machine has many connections.
            Protocol::Tcp => found.extend(rows.map_while(|listener| listener)),
            Protocol::Udp => found.extend(rows.flatten()),
        }
    }
    found
}

fn parse(protocol: Protocol, row: &str) -> Option<Listener> {
    let [_, local, _, state, _, _, _, _, _, inode, ..] = Vec::from_iter(row.split_whitespace())[..] else {
        return None;
    };
    if state != if protocol == Protocol::Tcp { LISTENING } else { UNCONNECTED } {
        return None;
    }
    // The kernel prints each four bytes of the address as a number in the CPU's byte order.
    let (digits, port) = local.split_once(':')?;
    let words = (0..digits.len()).step_by(8).map(|at| u32::from_str_radix(digits.get(at..at + 8)?, 16).ok());
    let bytes = Vec::from_iter(words.flatten().flat_map(u32::to_ne_bytes));
    let ip = <[u8; 4]>::try_from(&bytes[..])
        .map(IpAddr::from)
        .or(<[u8; 16]>::try_from(&bytes[..]).map(IpAddr::from));
    let address = SocketAddr::new(ip.ok()?.to_canonical(), u16::from_str_radix(port, 16).ok()?);
    Some(Listener { protocol, address, inode: inode.parse().ok()? })
}

#[cfg(test)]
mod tests {
    use std::net::{TcpListener, UdpSocket};

    use super::holders::{Holder, Holders};
    use super::*;

    #[test]
    fn a_socket_is_found_with_its_holder() {
        let (tcp, udp) = (TcpListener::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
        let own = [(Protocol::Tcp, tcp.local_addr().unwrap()), (Protocol::Udp, udp.local_addr().unwrap())];
        // The kernel may skip a row while other sockets come and go.
        let found = eventually::blocking::eventually("both sockets", || {
            let mut found = all();
            found.retain(|listener| own.contains(&(listener.protocol, listener.address)));
            (found.len() == 2).then_some(found)
        });
        let held = Holders::new("/nonexistent".into()).of(found);
        assert!(held.iter().all(|(_, holder)| *holder == Holder::Agent), "{held:?}");
    }
}
