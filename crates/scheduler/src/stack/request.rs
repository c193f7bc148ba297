//! The resources that one allocation of a task group requests, and their assignment on a node.

use std::collections::BTreeSet;

use model::job::TaskGroup;
use model::resources::fit::{Dimension, ResourceAmount};
use model::resources::used::Used;
use model::resources::{Assigned, cores, ports};
use model::{AllocatedResources, Node};
use sorting::Inserted;

use crate::feasible::device::Devices;

pub(super) struct GroupRequest<'a> {
    group: &'a TaskGroup,
    /// CPU, memory and disk, excluding the CPU of reserved cores.
    room: ResourceAmount,
    /// Reserved cores of all tasks.
    cores: i64,
    ports: bool,
    /// Some nodes limit their number of allocations.
    limits_allocs: bool,
    oversubscribed: bool,
}

impl<'a> GroupRequest<'a> {
    pub(super) fn of(group: &'a TaskGroup, oversubscribed: bool, limits_allocs: bool) -> Self {
        let mut without_cores = AllocatedResources::of_group(group, &Assigned::default());
        let with_cores: BTreeSet<_> =
            group.tasks.iter().filter(|task| task.resources.cores > 0).map(|task| &task.name).inserted();
        for (_, task) in without_cores.tasks.iter_mut().filter(|(name, _)| with_cores.contains(name)) {
            task.cpu_shares = 0;
        }
        GroupRequest {
            group,
            limits_allocs,
            room: ResourceAmount::of_alloc(&without_cores),
            cores: group.tasks.iter().map(|task| task.resources.cores.max(0)).sum(),
            ports: ports::asked(group)
                .any(|ask| !ask.reserved_ports.is_empty() || !ask.dynamic_ports.is_empty() || ask.mbits > 0),
            oversubscribed,
        }
    }

    /// True when the requested CPU depends on the node's clock speed.
    pub(super) fn depends_on_node(&self) -> bool {
        self.cores > 0
    }

    /// True when comparing CPU, memory and disk is not enough to decide whether the request fits.
    pub(super) fn needs_assignment(&self, devices: &Devices<'_>) -> bool {
        self.limits_allocs || self.ports || self.cores > 0 || !devices.is_empty()
    }

    /// The assignment for a request without ports, cores or devices.
    pub(super) fn plain(&self) -> Assigned {
        Assigned { oversubscribed: self.oversubscribed, ..Assigned::default() }
    }

    /// CPU, memory and disk needed on a node. `node` matters only if [`Self::depends_on_node`].
    pub(super) fn need_on(&self, node: Option<&Node>) -> ResourceAmount {
        let mhz = node.map_or(0, Node::core_mhz);
        ResourceAmount { cpu: self.room.cpu.saturating_add(self.cores.saturating_mul(mhz)), ..self.room }
    }

    /// Assigns ports, devices and cores, then checks CPU, memory and disk. The error is the first exhausted dimension,
    /// in Nomad's order.
    pub(super) fn assign(
        &self,
        node: &Node,
        used: &Used,
        devices: &Devices<'_>,
        seed: u64,
    ) -> Result<Assigned, Dimension> {
        if used.fills(node) {
            return Err(Dimension::Allocs);
        }
        // From one start, each allocation would first try the ports of all those before it.
        let seed = seed.wrapping_add(u64::from(used.allocs).wrapping_mul(0xD6E8_FEB8_6659_FD93));
        let ports = if self.ports { used.ports.assign(node, self.group, seed)? } else { Vec::new() };
        let by_task = devices.choose(node, used)?.by_task;
        let (mut given_cores, mut core_mhz) = Default::default();
        if self.cores > 0 {
            given_cores = cores::assign(node, used, self.group)?;
            core_mhz = node.core_mhz();
        }
        let free = ResourceAmount::of_node(node).minus(used.room);
        if let Some(lacking) = free.lacking(self.need_on(Some(node))) {
            return Err(lacking);
        }
        Ok(Assigned {
            ports,
            cores: given_cores,
            devices: by_task,
            core_mhz,
            oversubscribed: self.oversubscribed,
        })
    }
}
