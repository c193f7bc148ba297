//! An allocation's resources in the format that predates `AllocatedResources`.

use std::collections::BTreeMap;

use model::job::{Cni, Dns, Numa, RequestedDevice};
use serde_json::{Value, json};
use sorting::Inserted;

use crate::shape::shape;

shape! {
    /// Resources of a task or of a whole allocation, in the form that older clients read.
    Resources as "LegacyResources" {
        /// CPU time, in MHz.
        "CPU" cpu: i64,
        /// The number of whole cores.
        "Cores" cores: i64,
        /// Always null.
        "Devices" devices: Option<Vec<Value>> as Option<Vec<RequestedDevice>>,
        /// Disk space, in MiB.
        "DiskMB" disk_mb: i64,
        /// Always 0.
        "IOPS" iops: i64,
        /// Reserved memory, in MiB.
        "MemoryMB" memory_mb: i64,
        /// The most memory that may be used, in MiB.
        "MemoryMaxMB" memory_max_mb: i64,
        /// Always null.
        "NUMA" numa: Option<Value> as Option<Numa>,
        /// The ports by address.
        "Networks" networks: Option<Vec<Value>> as Option<Vec<Network>>,
        /// Always 0.
        "SecretsMB" secrets_mb: i64,
    }
    /// The ports that an allocation holds on one address.
    Network as "LegacyNetwork" {
        /// Always empty.
        "CIDR" cidr: String,
        /// Never set.
        "CNI" cni: Option<Cni> = empty,
        /// Never set.
        "DNS" dns: Option<Dns> = empty,
        /// Always empty.
        "Device" device: String,
        /// The ports whose numbers the scheduler chose.
        "DynamicPorts" dynamic_ports: Option<Vec<Port>> = empty,
        /// Always empty.
        "Hostname" hostname: String,
        /// The address.
        "IP" ip: String,
        /// Always 0.
        "MBits" mbits: i64,
        /// Always `host`.
        "Mode" mode: String,
        /// The ports with fixed numbers.
        "ReservedPorts" reserved_ports: Option<Vec<Port>> = empty,
    }
    /// A port that an allocation holds, in the form that older clients read.
    Port as "LegacyPort" like super::PortMapping {
        "HostNetwork" host_network: String,
        /// Always false.
        "IgnoreCollision" ignore_collision: bool,
        "Label" label: String,
        "To" to: i64,
        "Value" value: u16,
    }
}

/// Networks of the ports that an allocation holds: one for each address.
pub(super) fn networks(alloc: &model::Allocation) -> Option<Vec<Value>> {
    let asked = alloc.group().map(|group| group.networks.as_slice()).unwrap_or_default();
    let fixed = |label: &str| {
        asked.iter().any(|network| network.reserved_ports.iter().any(|port| port.label == label))
    };
    let mut by_address: BTreeMap<&str, Network> = BTreeMap::new();
    for port in &alloc.resources.ports {
        let network = by_address.entry(&port.host_ip).or_default();
        let ports = if fixed(&port.label) { &mut network.reserved_ports } else { &mut network.dynamic_ports };
        ports.get_or_insert_default().push(Port {
            host_network: "default".to_owned(),
            ignore_collision: false,
            label: port.label.clone(),
            to: port.to,
            value: port.value,
        });
    }
    let network =
        |(ip, ports): (&str, Network)| json!(Network { mode: "host".to_owned(), ip: ip.to_owned(), ..ports });
    (!by_address.is_empty()).then(|| by_address.into_iter().map(network).collect())
}

fn of_task(given: &model::resources::TaskResources) -> Resources {
    Resources {
        cpu: given.cpu_shares,
        memory_mb: given.memory_mb,
        memory_max_mb: given.memory_max_mb,
        ..Resources::default()
    }
}

/// The total over all tasks and shared resources.
pub(super) fn of_alloc(alloc: &model::Allocation) -> Resources {
    let sum =
        |get: fn(&model::resources::TaskResources) -> i64| alloc.resources.tasks.values().map(get).sum();
    Resources {
        cpu: sum(|task| task.cpu_shares),
        memory_mb: sum(|task| task.memory_mb),
        memory_max_mb: sum(|task| task.memory_max_mb.max(task.memory_mb)),
        ..shared(alloc)
    }
}

pub(super) fn shared(alloc: &model::Allocation) -> Resources {
    Resources { disk_mb: alloc.resources.disk_mb, networks: networks(alloc), ..Resources::default() }
}

pub(super) fn by_task(alloc: &model::Allocation) -> BTreeMap<String, Resources> {
    alloc.resources.tasks.iter().map(|(name, given)| (name.clone(), of_task(given))).inserted()
}
