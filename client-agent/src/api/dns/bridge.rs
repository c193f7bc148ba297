//! Serves DNS for tasks on the bridge's address. It needs port 53, because `resolv.conf` names no ports.

use std::sync::Arc;

use ipnet::IpNet;

use super::{Resolver, Sockets};
use crate::node::live::DNS_ADDRESS_ATTRIBUTE;
use crate::task::resolv_conf;

pub(super) const PORT: u16 = 53;

/// Opens the port and announces it. `bridge` is the machine's address in the bridge's subnet.
///
/// # Errors
/// Why the port cannot be opened.
pub(crate) fn open(resolver: Arc<Resolver>, bridge: IpNet) -> Result<impl Future<Output = ()>, String> {
    let address = bridge.addr();
    if resolv_conf::machine_resolvers().contains(&address) {
        return Err(format!(
            "{address} is in /etc/resolv.conf, so the agent would pass questions on to itself"
        ));
    }
    let sockets =
        Sockets::bind_ahead((address, PORT).into()).map_err(|error| format!("{address}:{PORT}: {error}"))?;
    resolver
        .node
        .change(|node| drop(node.attributes.insert(DNS_ADDRESS_ATTRIBUTE.to_owned(), address.to_string())));
    Ok(sockets.serve(resolver, Some(bridge)))
}
