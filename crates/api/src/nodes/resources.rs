//! A node's resources, reserved resources, host networks and host volumes.

use std::collections::BTreeMap;

use crate::shape::shape;

shape! {
    NodeResources {
        "Cpu" cpu: NodeCpu,
        "Devices" devices: Option<Vec<NodeDevice>>,
        "Disk" disk: Disk,
        "MaxDynamicPort" max_dynamic_port: u16,
        "Memory" memory: Memory,
        "MinDynamicPort" min_dynamic_port: u16,
        "Networks" networks: Vec<Network>,
        "NodeNetworks" node_networks: Vec<NodeNetwork>,
        "Processors" processors: Processors,
    }
    /// Total MHz, number of cores, and the cores that tasks may reserve.
    NodeCpu {
        "CpuShares" cpu_shares: i64,
        "ReservableCpuCores" reservable_cpu_cores: Vec<u16>,
        "TotalCpuCores" total_cpu_cores: i64,
    }
    Memory { "MemoryMB" memory_mb: i64 }
    Disk { "DiskMB" disk_mb: i64 }
    /// The CPU topology, which Drover does not use.
    Processors { "Topology" topology: Option<()> }
    /// A network in the legacy format.
    Network {
        "CIDR" cidr: String,
        "Device" device: String,
        "IP" ip: String,
        "MBits" mbits: i64,
        "Mode" mode: String,
    }
    /// A network and its addresses.
    NodeNetwork {
        "Addresses" addresses: Vec<NodeAddress>,
        "Device" device: String,
        "MacAddress" mac_address: String,
        "Mode" mode: String,
        "Speed" speed: i64,
    }
    /// An address of a network.
    NodeAddress {
        "Address" address: String,
        "Alias" alias: String,
        "Family" family: String,
        "Gateway" gateway: String,
        "ReservedPorts" reserved_ports: String,
    }
    /// Devices of one kind.
    NodeDevice {
        "Attributes" attributes: BTreeMap<String, DeviceAttribute>,
        "Instances" instances: Vec<DeviceInstance>,
        "Name" name: String,
        "Type" kind: String,
        "Vendor" vendor: String,
    }
    DeviceAttribute { "String" text: String }
    DeviceInstance {
        "HealthDescription" health_description: String,
        "Healthy" healthy: bool,
        "ID" id: String,
        "Locality" locality: Option<()>,
    }
    /// Resources that are not available to allocations.
    ReservedResources { "Cpu" cpu: ReservedCpu, "Disk" disk: Disk, "Memory" memory: Memory, "Networks" networks: ReservedNetworks }
    ReservedCpu { "CpuShares" cpu_shares: i64, "ReservedCpuCores" reserved_cpu_cores: Option<Vec<u16>> }
    /// Reserved ports, as a list of numbers in a string.
    ReservedNetworks { "ReservedHostPorts" reserved_host_ports: String }
    /// A named network of the node.
    HostNetwork {
        "CIDR" cidr: String,
        "Interface" interface: String,
        "Name" name: String,
        "ReservedPorts" reserved_ports: String,
    }
    /// A directory that allocations may mount.
    HostVolume { "ID" id: String, "Name" name: String, "Path" path: String, "ReadOnly" read_only: bool }
}
