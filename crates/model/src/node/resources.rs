//! A node's resources, devices, networks and host volumes.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Node;
use crate::resources::used::Instance;

/// A node's total resources.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct NodeResources {
    /// CPU, MHz over all cores.
    pub cpu_shares: i64,
    pub cpu_cores: i64,
    /// Memory, MiB.
    pub memory_mb: i64,
    /// Disk for allocations, MiB.
    pub disk_mb: i64,
    /// Its network devices with an address.
    pub networks: Vec<NodeNetwork>,
    pub min_dynamic_port: u16,
    pub max_dynamic_port: u16,
    /// Its devices, one entry for each model.
    pub devices: Vec<NodeDevice>,
}

/// Devices of one model.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct NodeDevice {
    pub vendor: String,
    /// The device type, for example `gpu`.
    pub kind: String,
    /// The model name.
    pub name: String,
    /// Quantities include their unit, for example `11 GiB`.
    pub attributes: BTreeMap<String, String>,
    pub instances: Vec<DeviceInstance>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct DeviceInstance {
    pub id: String,
    pub healthy: bool,
}

/// A directory of a node that jobs may mount: `host_volume` of the agent's configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct HostVolume {
    pub name: String,
    pub path: String,
    pub read_only: bool,
}

/// One address of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct NodeNetwork {
    /// `host` for addresses of the node itself.
    pub mode: String,
    pub device: String,
    /// Address with prefix length.
    pub cidr: String,
    pub ip: String,
    /// Speed, Mbit/s, for old clients.
    pub mbits: i64,
    /// The host network names that select this address; `default` for the first.
    pub aliases: Vec<String>,
}

/// A named network that ports can be opened on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct HostNetwork {
    pub name: String,
    pub cidr: String,
    pub interface: String,
    pub reserved_ports: String,
}

/// The part of a node's resources that tasks may not use.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ReservedResources {
    /// CPU, MHz.
    pub cpu_shares: i64,
    /// Memory, MiB.
    pub memory_mb: i64,
    /// Disk, MiB.
    pub disk_mb: i64,
    pub ports: BTreeSet<u16>,
    /// Cores that tasks cannot reserve.
    pub cores: BTreeSet<u16>,
}

impl Node {
    /// Cores that tasks can reserve, in ascending order.
    pub fn reservable_cores(&self) -> impl Iterator<Item = u16> {
        let count = u16::try_from(self.resources.cpu_cores.max(0)).unwrap_or(u16::MAX);
        (0..count).filter(|core| !self.reserved.cores.contains(core))
    }

    /// True for one of [`Node::reservable_cores`].
    pub fn reservable_core(&self, core: u16) -> bool {
        i64::from(core) < self.resources.cpu_cores && !self.reserved.cores.contains(&core)
    }

    pub fn core_mhz(&self) -> i64 {
        self.resources.cpu_shares / self.resources.cpu_cores.max(1)
    }

    /// True if the node has this device instance, healthy or not.
    pub fn has_instance(&self, wanted: &Instance) -> bool {
        let mut same = self.resources.devices.iter().filter(|device| {
            (&device.vendor, &device.kind, &device.name) == (&wanted.vendor, &wanted.kind, &wanted.name)
        });
        same.any(|device| device.instances.iter().any(|instance| instance.id == wanted.id))
    }
}
