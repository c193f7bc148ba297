//! Whether this machine's interfaces can carry packets.

use std::collections::BTreeMap;

use nix::net::if_::InterfaceFlags;

use super::{default_device, is_local_device};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Link {
    Up,
    /// It leads only to this machine's own containers or virtual machines, and none of them runs.
    Idle,
    /// It is switched on, but its cable or its other end is dead.
    NoCarrier,
    /// It is switched off.
    Down,
}

/// The link of each interface by its name, also of one without an address.
///
/// # Errors
///
/// Fails if the kernel does not list its interfaces.
pub fn links() -> std::io::Result<BTreeMap<String, Link>> {
    let mut links = BTreeMap::new();
    for interface in nix::ifaddrs::getifaddrs()? {
        links.entry(interface.interface_name).or_insert_with_key(|name| link(name, interface.flags));
    }
    Ok(links)
}

fn link(name: &str, flags: InterfaceFlags) -> Link {
    if !flags.contains(InterfaceFlags::IFF_UP) {
        Link::Down
    } else if flags.contains(InterfaceFlags::IFF_RUNNING) {
        Link::Up
    } else if (is_local_device(name) || is_empty_bridge(name)) && default_device().as_deref() != Some(name) {
        Link::Idle
    } else {
        Link::NoCarrier
    }
}

fn is_empty_bridge(name: &str) -> bool {
    std::fs::read_dir(format!("/sys/class/net/{name}/brif")).is_ok_and(|mut ports| ports.next().is_none())
}
