//! The total resources used on a node, maintained incrementally.

use super::fit::ResourceAmount;
use super::ports::PortsInUse;
use super::{AllocatedDevice, AllocatedPort, AllocatedResources};

/// The usage of one node. `add` and `remove` are exact inverses, even when the node is overcommitted.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Used {
    /// CPU, memory and disk.
    pub room: ResourceAmount,
    pub allocs: u32,
    pub ports: PortsInUse,
    /// Sorted. A core held twice appears twice.
    pub cores: Vec<u16>,
    /// Instances of devices, in ascending order.
    pub devices: Vec<Instance>,
}

/// An instance of a device.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Instance {
    pub vendor: String,
    pub kind: String,
    pub name: String,
    pub id: String,
}

impl Used {
    pub fn add(&mut self, resources: &AllocatedResources) {
        self.room = self.room.plus(ResourceAmount::of_alloc(resources));
        self.ports.take(resources);
        self.allocs += 1;
        for core in cores(resources) {
            put(&mut self.cores, core);
        }
        for instance in instances(resources) {
            put(&mut self.devices, instance);
        }
    }

    /// Removes an allocation that was added before.
    pub fn remove(&mut self, resources: &AllocatedResources) {
        self.room = self.room.minus(ResourceAmount::of_alloc(resources));
        self.ports.give_back(resources);
        self.allocs = self.allocs.saturating_sub(1);
        for core in cores(resources) {
            take(&mut self.cores, &core);
        }
        for instance in instances(resources) {
            take(&mut self.devices, &instance);
        }
    }

    /// True if the node has reached its limit on allocations.
    pub fn fills(&self, node: &crate::Node) -> bool {
        node.max_allocs > 0 && self.allocs >= node.max_allocs
    }

    /// True when an instance of a device is taken.
    pub fn holds(&self, instance: &Instance) -> bool {
        self.devices.binary_search(instance).is_ok()
    }
}

impl AllocatedResources {
    /// True if both hold one device, reserved core or port that is for one allocation only.
    pub fn collide_with(&self, other: &AllocatedResources) -> bool {
        let same_port = |own: &AllocatedPort, port: &AllocatedPort| {
            own.value == port.value && own.host_ip == port.host_ip && !own.shared && !port.shared
        };
        instances(self).any(|own| instances(other).any(|instance| instance == own))
            || cores(self).any(|own| cores(other).any(|core| core == own))
            || self.ports.iter().any(|own| other.ports.iter().any(|port| same_port(own, port)))
    }
}

/// Inserts into a sorted list.
pub(super) fn put<T: Ord>(list: &mut Vec<T>, one: T) {
    let at = list.partition_point(|other| *other <= one);
    list.insert(at, one);
}

/// Removes one occurrence from a sorted list.
pub(super) fn take<T: Ord>(list: &mut Vec<T>, one: &T) {
    if let Ok(at) = list.binary_search(one) {
        list.remove(at);
    }
}

/// Cores that an allocation holds.
pub(super) fn cores(resources: &AllocatedResources) -> impl Iterator<Item = u16> {
    resources.tasks.values().flat_map(|task| task.cores.iter().copied())
}

/// Instances of devices that an allocation holds.
pub(super) fn instances(resources: &AllocatedResources) -> impl Iterator<Item = Instance> {
    let of = |device: &AllocatedDevice, id: &String| Instance {
        vendor: device.vendor.clone(),
        kind: device.kind.clone(),
        name: device.name.clone(),
        id: id.clone(),
    };
    let devices = resources.tasks.values().flat_map(|task| &task.devices);
    devices.flat_map(move |device| device.device_ids.iter().map(move |id| of(device, id)))
}
