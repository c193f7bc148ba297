//! Checks whether allocations fit a node. The scheduler, the plan check and `apply` all use this code.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::used::{Instance, Used, cores, instances};
use super::{AllocatedResources, Span};
use crate::node::Node;

/// An amount of CPU, memory and disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ResourceAmount {
    /// CPU, MHz.
    pub cpu: i64,
    /// Memory, MiB.
    pub memory_mb: i64,
    /// Disk, MiB.
    pub disk_mb: i64,
}

impl ResourceAmount {
    /// A node's resources minus its reserved ones.
    pub fn of_node(node: &Node) -> Self {
        ResourceAmount {
            cpu: node.resources.cpu_shares - node.reserved.cpu_shares,
            memory_mb: node.resources.memory_mb - node.reserved.memory_mb,
            disk_mb: node.resources.disk_mb - node.reserved.disk_mb,
        }
    }

    /// An allocation's peak demand. Reserved cores always count, because they stay exclusive for its whole life.
    pub fn of_alloc(resources: &AllocatedResources) -> Self {
        let [mut before, mut main, mut after] = [ResourceAmount::default(); 3];
        let mut fixed = ResourceAmount { disk_mb: resources.disk_mb, ..ResourceAmount::default() };
        for task in resources.tasks.values() {
            let mut needs = ResourceAmount { cpu: task.cpu_shares, memory_mb: task.memory_mb, disk_mb: 0 };
            if !task.cores.is_empty() {
                fixed.cpu = fixed.cpu.saturating_add(std::mem::take(&mut needs.cpu));
            }
            if matches!(task.span, Span::Before | Span::BeforeAndMain) {
                before = before.plus(needs);
            }
            if matches!(task.span, Span::Main | Span::BeforeAndMain) {
                main = main.plus(needs);
            }
            if task.span == Span::After {
                after = after.plus(needs);
            }
        }
        fixed.plus(before.max(main).max(after))
    }

    /// The minimum in each dimension.
    #[inline]
    pub fn min(self, other: ResourceAmount) -> ResourceAmount {
        ResourceAmount {
            cpu: self.cpu.min(other.cpu),
            memory_mb: self.memory_mb.min(other.memory_mb),
            disk_mb: self.disk_mb.min(other.disk_mb),
        }
    }

    /// The maximum in each dimension.
    #[inline]
    pub fn max(self, other: ResourceAmount) -> ResourceAmount {
        ResourceAmount {
            cpu: self.cpu.max(other.cpu),
            memory_mb: self.memory_mb.max(other.memory_mb),
            disk_mb: self.disk_mb.max(other.disk_mb),
        }
    }

    #[inline]
    pub fn plus(self, other: ResourceAmount) -> ResourceAmount {
        ResourceAmount {
            cpu: self.cpu.saturating_add(other.cpu),
            memory_mb: self.memory_mb.saturating_add(other.memory_mb),
            disk_mb: self.disk_mb.saturating_add(other.disk_mb),
        }
    }

    #[inline]
    pub fn minus(self, other: ResourceAmount) -> ResourceAmount {
        ResourceAmount {
            cpu: self.cpu.saturating_sub(other.cpu),
            memory_mb: self.memory_mb.saturating_sub(other.memory_mb),
            disk_mb: self.disk_mb.saturating_sub(other.disk_mb),
        }
    }

    /// The first dimension in which `wanted` exceeds this amount, in Nomad's order.
    #[inline]
    pub fn lacking(self, wanted: ResourceAmount) -> Option<Dimension> {
        if wanted.cpu > self.cpu {
            Some(Dimension::Cpu)
        } else if wanted.memory_mb > self.memory_mb {
            Some(Dimension::Memory)
        } else if wanted.disk_mb > self.disk_mb {
            Some(Dimension::Disk)
        } else {
            None
        }
    }
}

/// An exhausted resource, as counted in `DimensionExhausted`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Dimension {
    Cpu,
    Memory,
    Disk,
    /// Holds the detail, such as the colliding port.
    Network(String),
    /// Reservable cores.
    Cores,
    /// Holds the detail of which device ran out.
    Devices(String),
    /// The node's limit on allocations.
    Allocs,
}

impl fmt::Display for Dimension {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Dimension::Cpu => f.write_str("cpu"),
            Dimension::Memory => f.write_str("memory"),
            Dimension::Disk => f.write_str("disk"),
            Dimension::Network(what) => write!(f, "network: {what}"),
            Dimension::Cores => f.write_str("cores"),
            Dimension::Allocs => f.write_str("max allocation exceeded"),
            Dimension::Devices(what) => write!(f, "devices: {what}"),
        }
    }
}

/// Checks that the allocations fit the node together. The error is the first exhausted resource.
pub fn all_fit<'a>(
    node: &Node,
    allocs: impl Iterator<Item = &'a AllocatedResources>,
) -> Result<(), Dimension> {
    let mut used = ResourceAmount::default();
    let mut ports: BTreeMap<(&str, u16), bool> = BTreeMap::new();
    let mut held_cores: BTreeSet<u16> = BTreeSet::new();
    let mut held_devices: BTreeSet<Instance> = BTreeSet::new();
    for resources in allocs {
        used = used.plus(ResourceAmount::of_alloc(resources));
        for port in &resources.ports {
            let other = ports.insert((&port.host_ip, port.value), port.shared);
            if other.is_some_and(|other_shared| !other_shared && !port.shared) {
                let clash = format!("reserved port collision {}={}", port.label, port.value);
                return Err(Dimension::Network(clash));
            }
        }
        if !cores(resources).all(|core| node.reservable_core(core) && held_cores.insert(core)) {
            return Err(Dimension::Cores);
        }
        for instance in instances(resources) {
            if !node.has_instance(&instance) || held_devices.contains(&instance) {
                return Err(Dimension::Devices(device_name(&instance)));
            }
            held_devices.insert(instance);
        }
    }
    ResourceAmount::of_node(node).lacking(used).map_or(Ok(()), Err)
}

/// The incremental form of [`all_fit`]: checks that one more allocation fits and adds it to `used`. A shared port still
/// blocks an exclusive request.
pub fn admit(node: &Node, used: &mut Used, resources: &AllocatedResources) -> Result<(), Dimension> {
    if used.fills(node) {
        return Err(Dimension::Allocs);
    }
    let mut own_ports = BTreeSet::new();
    let mut ports = resources.ports.iter().filter(|port| !port.shared);
    if let Some(port) = ports.find(|port| {
        !used.ports.free(&port.host_ip, port.value) || !own_ports.insert((&port.host_ip, port.value))
    }) {
        return Err(Dimension::Network(format!("reserved port collision {}={}", port.label, port.value)));
    }
    let mut own_cores = BTreeSet::new();
    let free = |core: u16| node.reservable_core(core) && used.cores.binary_search(&core).is_err();
    if !cores(resources).all(|core| free(core) && own_cores.insert(core)) {
        return Err(Dimension::Cores);
    }
    let mut taken =
        instances(resources).filter(|instance| !node.has_instance(instance) || used.holds(instance));
    if let Some(instance) = taken.next() {
        return Err(Dimension::Devices(device_name(&instance)));
    }
    used.add(resources);
    ResourceAmount::of_node(node).lacking(used.room).map_or(Ok(()), Err)
}

fn device_name(instance: &Instance) -> String {
    format!("{}/{}/{} {} is taken", instance.vendor, instance.kind, instance.name, instance.id)
}
