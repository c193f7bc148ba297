//! The device that gives tasks an address on a machine without a private one.
//!
//! Loopback cannot serve for that, because a task in a bridge has its own. The address of a bridge cannot either,
//! because only some machines have one before their first task.

use model::node::addresses::OWN_DEVICE;
use runtime::network::has_device;

use super::probe::namespace::ip;

/// The first address after the default subnet of the CNI bridge. It has no neighbours, so it takes no route away.
const ADDRESS: &str = "172.26.80.1/32";

/// Makes the device unless the machine has it. This blocks for a moment.
pub fn make() -> std::io::Result<()> {
    if !has_device(OWN_DEVICE) {
        // Some kernels lack the type `dummy`. This fails if the device has only lost its address.
        let added = ip(&format!("link add {OWN_DEVICE} up type bridge"));
        ip(&format!("address add {ADDRESS} dev {OWN_DEVICE}"))
            .map_err(|error| added.err().unwrap_or(error))?;
    }
    Ok(())
}

/// Removes the device if the machine has it.
pub fn remove() -> std::io::Result<()> {
    if has_device(OWN_DEVICE) {
        ip(&format!("link delete {OWN_DEVICE}"))?;
    }
    Ok(())
}
