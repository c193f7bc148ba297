//! Reserves ports and other things of the machine against all other tests, whether they run in this process or not.
//!
//! A reservation is a socket with an abstract name. The kernel releases it however the process ends, and it leaves no
//! file behind.

use std::net::{TcpListener, UdpSocket};
use std::ops::Range;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};

use anyhow::Context;
use eventually::blocking::eventually;
use parking_lot::Mutex;

/// Below the ports that the scheduler and the kernel hand out.
const FIRST_PORT: u16 = 10_000;
/// Ports are reserved in blocks, because a process that runs all tests would otherwise run out of open files.
const BLOCK: u16 = 20;
const BLOCKS: u16 = 500;

/// Holds a name until it is dropped.
#[derive(Debug)]
pub struct Reservation {
    _socket: UnixDatagram,
}

/// Waits until no other test holds `name`.
pub fn alone(name: &str) -> Reservation {
    eventually(&format!("the end of the test that holds {name}"), || attempt(name))
}

/// Takes the name, or fails at once if it has a holder.
pub fn attempt(name: &str) -> std::io::Result<Reservation> {
    let address = SocketAddr::from_abstract_name(format!("drover-tests/{name}"))?;
    Ok(Reservation { _socket: UnixDatagram::bind_addr(&address)? })
}

/// Distinct ports that are free for TCP and UDP. No other test gets them while this process lives, so an agent finds
/// its ports again after a restart.
///
/// # Errors
/// If no ports are free.
pub fn free_ports(count: usize) -> anyhow::Result<Vec<u16>> {
    static OWN: Mutex<(Vec<Reservation>, Range<u16>)> = Mutex::new((Vec::new(), 0..0));
    let (blocks, unused) = &mut *OWN.lock();
    let mut free = Vec::new();
    while free.len() < count {
        match unused.next() {
            Some(port) if is_free(port) => free.push(port),
            Some(_) => {}
            None => {
                let (block, first) = reserve_block().with_context(|| format!("no {count} free ports"))?;
                blocks.push(block);
                *unused = first..first + BLOCK;
            }
        }
    }
    Ok(free)
}

/// Each process begins elsewhere, so that a port is not used again right after the test that had it.
fn reserve_block() -> Option<(Reservation, u16)> {
    let start = (std::process::id() % u32::from(BLOCKS)) as u16;
    let mut firsts = (0..BLOCKS).map(|step| FIRST_PORT + (start + step) % BLOCKS * BLOCK);
    firsts.find_map(|first| Some((attempt(&format!("ports/{first}")).ok()?, first)))
}

fn is_free(port: u16) -> bool {
    TcpListener::bind(("127.0.0.1", port)).is_ok() && UdpSocket::bind(("127.0.0.1", port)).is_ok()
}
