//! Matches device requests by name and finds free instances.

use super::used::{Instance, Used};
use crate::node::NodeDevice;

/// True if the device matches `type`, `vendor/type` or `vendor/type/model`.
pub fn named(device: &NodeDevice, wanted: &str) -> bool {
    // A model's own name may hold slashes.
    let parts: Vec<&str> = wanted.splitn(3, '/').collect();
    match parts[..] {
        [kind] => device.kind == kind,
        [vendor, kind] => device.vendor == vendor && device.kind == kind,
        [vendor, kind, name] => device.vendor == vendor && device.kind == kind && device.name == name,
        _ => false,
    }
}

/// The healthy, unused instances of a device, in the node's order.
pub fn free<'a>(device: &'a NodeDevice, used: &'a Used) -> impl Iterator<Item = Instance> + 'a {
    let working = device.instances.iter().filter(|instance| instance.healthy);
    let instance = |id: &String| Instance {
        vendor: device.vendor.clone(),
        kind: device.kind.clone(),
        name: device.name.clone(),
        id: id.clone(),
    };
    working.map(move |found| instance(&found.id)).filter(|instance| !used.holds(instance))
}
