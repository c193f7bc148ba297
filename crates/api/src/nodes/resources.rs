//! A node's resources, reserved resources, host networks and host volumes.

use std::collections::BTreeMap;

use serde_json::Value;
use sorting::Inserted;

use crate::shape::shape;

shape! {
    /// What a node has, including what it keeps from allocations.
    NodeResources {
        /// Its CPUs.
        "Cpu" cpu: NodeCpu,
        /// Its devices.
        "Devices" devices: Option<Vec<NodeDevice>>,
        /// Its disk space.
        "Disk" disk: Disk,
        /// The highest port that the scheduler chooses.
        "MaxDynamicPort" max_dynamic_port: u16,
        /// Its memory.
        "Memory" memory: Memory,
        /// The lowest port that the scheduler chooses.
        "MinDynamicPort" min_dynamic_port: u16,
        /// Its networks, in an older form.
        "Networks" networks: Vec<Network>,
        /// Its networks.
        "NodeNetworks" node_networks: Vec<NodeNetwork>,
        /// Present for Nomad's clients.
        "Processors" processors: Processors,
    }
    /// The CPUs of a node.
    NodeCpu {
        /// The CPU time of all cores, in MHz.
        "CpuShares" cpu_shares: i64,
        /// The numbers of the cores that tasks may reserve.
        "ReservableCpuCores" reservable_cpu_cores: Vec<u16>,
        /// The number of cores.
        "TotalCpuCores" total_cpu_cores: i64,
    }
    /// An amount of memory.
    Memory as "NodeMemory" {
        /// The amount, in MiB.
        "MemoryMB" memory_mb: i64,
    }
    /// An amount of disk space.
    Disk as "NodeDisk" {
        /// The amount, in MiB.
        "DiskMB" disk_mb: i64,
    }
    /// The CPU topology, which Drover does not use.
    Processors as "NodeProcessors" {
        /// Always null.
        "Topology" topology: Option<Value> as Option<()>,
    }
    /// A network of a node, in the form that older clients read.
    Network as "LegacyNodeNetwork" like NodeNetwork {
        /// The address with its prefix length.
        "CIDR" cidr: String,
        "Device" device: String,
        /// The node's address in it.
        "IP" ip: String,
        /// The speed, in Mbit/s.
        "MBits" mbits: i64,
        "Mode" mode: String,
    }
    /// A network and its addresses.
    NodeNetwork {
        /// The node's addresses in it.
        "Addresses" addresses: Vec<NodeAddress>,
        /// The name of the interface.
        "Device" device: String,
        /// Always empty.
        "MacAddress" mac_address: String,
        /// The network mode that it serves, such as `host` or `bridge`.
        "Mode" mode: String,
        /// The speed, in Mbit/s.
        "Speed" speed: i64,
    }
    /// An address of a network.
    NodeAddress {
        /// The IP address.
        "Address" address: String,
        /// The name by which a port's `HostNetwork` asks for it.
        "Alias" alias: String,
        /// `ipv4` or `ipv6`.
        "Family" family: String,
        /// Always empty.
        "Gateway" gateway: String,
        /// Always empty.
        "ReservedPorts" reserved_ports: String,
    }
    /// Devices of one kind.
    NodeDevice {
        /// Their properties, by name.
        "Attributes" attributes: BTreeMap<String, DeviceAttribute>,
        /// The single devices.
        "Instances" instances: Vec<DeviceInstance>,
        /// The model.
        "Name" name: String,
        /// The type, such as `gpu`.
        "Type" kind: String,
        /// The vendor.
        "Vendor" vendor: String,
    }
    /// A property of a device.
    DeviceAttribute {
        /// The value, as text.
        "String" text: String,
    }
    /// One device.
    DeviceInstance {
        /// Always empty.
        "HealthDescription" health_description: String,
        /// True if tasks may get it.
        "Healthy" healthy: bool,
        /// The id of the device.
        "ID" id: String,
        /// Always null.
        "Locality" locality: Option<Value> as Option<()>,
    }
    /// Resources that are not available to allocations.
    ReservedResources {
        /// The CPU time and cores.
        "Cpu" cpu: ReservedCpu,
        /// The disk space.
        "Disk" disk: Disk,
        /// The memory.
        "Memory" memory: Memory,
        /// The ports.
        "Networks" networks: ReservedNetworks,
    }
    /// CPU time that is not available to allocations.
    ReservedCpu {
        /// The amount, in MHz.
        "CpuShares" cpu_shares: i64,
        /// The numbers of whole cores.
        "ReservedCpuCores" reserved_cpu_cores: Option<Vec<u16>>,
    }
    /// Ports that are not available to allocations.
    ReservedNetworks {
        /// Their numbers, separated by commas.
        "ReservedHostPorts" reserved_host_ports: String,
    }
    /// A named network of the node.
    HostNetwork {
        /// The addresses that belong to it.
        "CIDR" cidr: String,
        /// The name of its interface.
        "Interface" interface: String,
        /// The name by which ports ask for it.
        "Name" name: String,
        /// Its ports that are not available to allocations.
        "ReservedPorts" reserved_ports: String,
    }
    /// A directory that allocations may mount.
    HostVolume as "NodeHostVolume" {
        /// The id of a volume that was made at run time. Empty for a configured one.
        "ID" id: String,
        /// The name that jobs give as the source.
        "Name" name: String,
        /// The directory on the node.
        "Path" path: String,
        /// True if tasks cannot write to it.
        "ReadOnly" read_only: bool,
    }
}

impl From<&model::Node> for NodeResources {
    fn from(node: &model::Node) -> Self {
        let has = &node.resources;
        NodeResources {
            cpu: NodeCpu {
                cpu_shares: has.cpu_shares,
                reservable_cpu_cores: node.reservable_cores().collect(),
                total_cpu_cores: has.cpu_cores,
            },
            devices: (!has.devices.is_empty()).then(|| has.devices.iter().map(device).collect()),
            disk: Disk { disk_mb: has.disk_mb },
            max_dynamic_port: has.max_dynamic_port,
            memory: Memory { memory_mb: has.memory_mb },
            min_dynamic_port: has.min_dynamic_port,
            networks: has.networks.iter().map(legacy_network).collect(),
            node_networks: has.networks.iter().map(network).collect(),
            processors: Processors::default(),
        }
    }
}

impl From<&model::Node> for ReservedResources {
    fn from(node: &model::Node) -> Self {
        let kept = &node.reserved;
        let ports: Vec<_> = kept.ports.iter().map(u16::to_string).collect();
        ReservedResources {
            cpu: ReservedCpu {
                cpu_shares: kept.cpu_shares,
                reserved_cpu_cores: (!kept.cores.is_empty()).then(|| kept.cores.iter().copied().collect()),
            },
            disk: Disk { disk_mb: kept.disk_mb },
            memory: Memory { memory_mb: kept.memory_mb },
            networks: ReservedNetworks { reserved_host_ports: ports.join(",") },
        }
    }
}

fn device(device: &model::node::NodeDevice) -> NodeDevice {
    let model::node::NodeDevice { vendor, kind, name, attributes, instances } = device.clone();
    let attributes = attributes.into_iter().map(|(name, text)| (name, DeviceAttribute { text }));
    let instances = instances.into_iter().map(|instance| DeviceInstance {
        id: instance.id,
        healthy: instance.healthy,
        ..DeviceInstance::default()
    });
    NodeDevice { attributes: attributes.inserted(), instances: instances.collect(), name, kind, vendor }
}

fn legacy_network(network: &model::node::NodeNetwork) -> Network {
    let model::node::NodeNetwork { mode, device, cidr, ip, mbits, .. } = network.clone();
    Network { cidr, device, ip, mbits, mode }
}

/// An address is listed once for each of its names, as in Nomad.
fn network(network: &model::node::NodeNetwork) -> NodeNetwork {
    let address = |alias: &str| NodeAddress {
        address: network.ip.clone(),
        alias: alias.to_owned(),
        family: if network.ip.contains(':') { "ipv6" } else { "ipv4" }.to_owned(),
        ..NodeAddress::default()
    };
    let names = network.aliases.iter().map(String::as_str);
    NodeNetwork {
        addresses: names.chain(network.aliases.is_empty().then_some("default")).map(address).collect(),
        device: network.device.clone(),
        mac_address: String::new(),
        mode: network.mode.clone(),
        speed: network.mbits,
    }
}
