//! The computed node class. Nodes of one class satisfy the same constraints.

use sha2::{Digest, Sha256};

use super::Node;

/// Prefix of attributes and metadata that belong to one node alone.
pub const UNIQUE_PREFIX: &str = "unique.";

/// Hashes everything that constraints can select, except unique attributes. The format `v1:<number>` is Nomad's, but
/// the numbers differ.
pub fn computed_class(node: &Node) -> String {
    let mut hash = Sha256::new();
    let mut part = |tag: &str, text: &str| {
        hash.update((tag.len() as u64).to_le_bytes());
        hash.update(tag);
        hash.update((text.len() as u64).to_le_bytes());
        hash.update(text);
    };
    part("datacenter", &node.datacenter);
    part("pool", &node.node_pool);
    part("class", &node.node_class);
    let shared = |key: &&String| !key.contains(UNIQUE_PREFIX);
    for (key, value) in node.shown_attributes().iter().filter(|(key, _)| shared(key)) {
        part(key, value);
    }
    for key in node.meta.keys().filter(shared) {
        part(&format!("meta.{key}"), &node.meta[key]);
    }
    for (name, driver) in &node.drivers {
        part(&format!("driver.{name}"), if driver.detected && driver.healthy { "1" } else { "0" });
    }
    for name in node.host_networks.keys() {
        part("host_network", name);
    }
    for volume in node.host_volumes.values() {
        part("host_volume", &volume.name);
        part("read_only", if volume.read_only { "1" } else { "0" });
    }
    for volume in node.dynamic_volumes.values() {
        part(&volume.name, &volume.namespace);
        for capability in volume.capabilities.iter() {
            part(&capability.access_mode, &capability.attachment_mode);
        }
    }
    if node.max_allocs > 0 {
        part("max_allocs", "1");
    }
    // Hash device models, not instances, whose availability depends on placements.
    for device in &node.resources.devices {
        part("device", &device.vendor);
        part(&device.kind, &device.name);
        for (name, value) in &device.attributes {
            part(name, value);
        }
    }
    let digest = hash.finalize();
    let number =
        u64::from_be_bytes(digest[..8].try_into().expect("a SHA-256 digest has more than eight bytes"));
    format!("v1:{number}")
}
