//! Detects the host's attributes and resources, at startup. A reload reads CPU, memory and networks again.
//!
//! Attribute keys are those of `${attr.KEY}` in job files.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

pub(crate) mod address_watch;
mod cgroup;
pub(crate) mod cni;
pub(crate) mod consul;
mod cpu;
pub(crate) mod driver;
mod kernel;
mod link_watch;
pub(crate) mod memory;
mod network;
pub(crate) mod platform;
pub(crate) mod storage;

use std::collections::BTreeMap;

use drivers::Drivers;
use model::NodeId;
use model::node::{Eligibility, Node, NodeStatus};

use super::secret_plugins;
use crate::clock::now_ns;
use crate::options::Options;
pub(crate) use network::addresses_alone;

/// Attributes by key.
type Attributes = BTreeMap<String, String>;

/// Describes this host as a node, without its drivers.
pub(crate) fn node(options: &Options, id: NodeId) -> Node {
    let mut node = Node {
        id,
        datacenter: options.datacenter.clone(),
        node_class: options.node_class.clone(),
        node_pool: options.node_pool.clone(),
        meta: options.meta.clone(),
        http_addr: options.http_advertise.clone(),
        tls_enabled: options.transport.has_tls(transport::Port::Http),
        host_volumes: options.host_volumes.clone(),
        max_allocs: options.max_allocs,
        host_networks: options.host_networks.clone(),
        status: NodeStatus::Initializing,
        eligibility: if options.begins_ineligible { Eligibility::Ineligible } else { Eligibility::Eligible },
        status_updated_at: now_ns() / 1_000_000_000,
        ..Node::default()
    };
    node.resources.min_dynamic_port = options.min_dynamic_port;
    node.resources.max_dynamic_port = options.max_dynamic_port;
    measure(options, &mut node);
    let attributes = &mut node.attributes;
    let hostname = kernel::fingerprint(attributes);
    storage::fingerprint(options, attributes, &mut node.resources);
    cgroup::fingerprint(attributes);
    node.cgroup_parent = options.cgroup_parent.clone();
    put(attributes, "nomad.version", &options.compat_version);
    put(attributes, model::node::FEATURE_LEVEL_ATTRIBUTE, model::FeatureLevel::KNOWN);
    if options.max_kill_timeout_ns != model::node::USUAL_MAX_KILL_TIMEOUT_NS {
        put(
            attributes,
            model::node::MAX_KILL_TIMEOUT_ATTRIBUTE,
            model::go_duration::format(options.max_kill_timeout_ns),
        );
    }
    for provider in secret_plugins::BUILT_IN {
        put(attributes, &secret_plugins::attribute(provider), "1.0.0");
    }
    consul::replace(attributes, Attributes::new());
    put(attributes, "nomad.service_discovery", options.service_discovery);
    put(attributes, "nomad.advertise.address", &options.http_advertise);
    node.name = if options.name.is_empty() { hostname } else { options.name.clone() };
    node
}

/// Sets the node's CPU, memory and networks, in place of what an earlier call has found.
pub(crate) fn measure(options: &Options, node: &mut Node) {
    let Node { attributes, resources, reserved, .. } = node;
    reserved.clone_from(&options.reserved);
    cpu::fingerprint(options, attributes, resources);
    cpu::reserve(options, attributes, resources, reserved);
    memory::fingerprint(options, attributes, resources);
    network::fingerprint(options, attributes, resources);
    cni::fingerprint(&options.cni, attributes, resources);
}

/// Adds the drivers' fingerprints.
pub(crate) async fn drivers(mut node: Node, drivers: &Drivers) -> Node {
    for driver in drivers.iter() {
        let info = driver.fingerprint(now_ns()).await;
        self::driver::put(&mut node, driver.name(), info);
    }
    node.computed_class = model::node::class::computed_class(&node);
    node
}

/// Sets an attribute unless the value is empty.
fn put(attributes: &mut Attributes, key: &str, value: impl ToString) {
    let value = value.to_string();
    if !value.is_empty() {
        attributes.insert(key.to_owned(), value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use drivers::NodeFacts;

    #[tokio::test]
    async fn host_has_the_standard_attributes() {
        let dir = tempfile::tempdir().unwrap();
        let options = Options {
            raw_exec_enabled: true,
            mock_driver_enabled: true,
            dev: true,
            alloc_dir: dir.path().to_owned(),
            cpu_total_compute: Some(4321),
            ..Options::default()
        };
        let facts = NodeFacts { id: NodeId::default(), cpu_mhz: 1 };
        let found = Drivers::new(options.drivers(), facts);
        let node = drivers(node(&options, NodeId::default()), &found).await;
        let expected = [
            "cpu.arch",
            "cpu.numcores",
            "cpu.totalcompute",
            "memory.totalbytes",
            "kernel.name",
            "kernel.version",
            "kernel.arch",
            "os.name",
            "unique.hostname",
            "unique.storage.bytestotal",
            "unique.storage.bytesfree",
            "unique.network.ip-address",
            "nomad.version",
            "nomad.service_discovery",
            "nomad.advertise.address",
            "os.signals",
            "driver.raw_exec",
            "driver.mock_driver",
        ];
        assert_eq!(node.feature_level(), model::FeatureLevel::KNOWN);
        for key in expected {
            assert!(
                node.attributes.get(key).is_some_and(|value| !value.is_empty()),
                "{key}: {:?}",
                node.attributes
            );
        }
        assert_eq!(node.resources.cpu_shares, 4321);
        assert!(node.resources.memory_mb > 0 && node.resources.disk_mb > 0 && !node.name.is_empty());
        assert_eq!(node.resources.networks[0].ip, "127.0.0.1");
        assert!(node.driver_healthy("raw_exec"));
    }
}
