//! The resources assigned to allocations, and whether they fit a node.

pub mod cores;
pub mod devices;
pub mod fit;
pub mod ports;
pub mod used;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::job::{LifecycleHook, Task, TaskGroup};
use crate::{ByName, Rare};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AllocatedResources {
    pub tasks: ByName<TaskResources>,
    /// Disk that the tasks share, MiB.
    pub disk_mb: i64,
    pub ports: Rare<AllocatedPort>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct TaskResources {
    /// CPU, MHz. With reserved cores, their total speed.
    pub cpu_shares: i64,
    /// Memory, MiB.
    pub memory_mb: i64,
    /// The limit with memory oversubscription, MiB.
    pub memory_max_mb: i64,
    /// Ids of the reserved cores.
    pub cores: Vec<u16>,
    pub devices: Vec<AllocatedDevice>,
    pub span: Span,
}

/// The phase in which a task needs CPU and memory. Tasks that never run together are not summed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
pub enum Span {
    /// While the main tasks run.
    #[default]
    Main,
    /// Before the main tasks start.
    Before,
    /// Before and alongside the main tasks.
    BeforeAndMain,
    /// After the main tasks end.
    After,
}

impl Span {
    fn of_task(task: &Task) -> Self {
        let Some(lifecycle) = &task.lifecycle else { return Span::Main };
        match (&lifecycle.hook, lifecycle.sidecar) {
            (LifecycleHook::Prestart, false) => Span::Before,
            (LifecycleHook::Prestart, true) => Span::BeforeAndMain,
            (LifecycleHook::Poststop, _) => Span::After,
            _ => Span::Main,
        }
    }
}

/// The scheduler's assignments for one allocation, beyond what its group specifies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Assigned {
    pub ports: Vec<AllocatedPort>,
    /// Reserved cores by task.
    pub cores: BTreeMap<String, Vec<u16>>,
    /// Devices by task.
    pub devices: BTreeMap<String, Vec<AllocatedDevice>>,
    /// Speed of one core of the chosen node; 0 if no core is reserved.
    pub core_mhz: i64,
    /// Memory oversubscription was enabled in the cluster or pool at placement time.
    pub oversubscribed: bool,
}

/// Instances of one device that a task holds.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AllocatedDevice {
    pub vendor: String,
    /// The device type, for example `gpu`.
    pub kind: String,
    /// The model name.
    pub name: String,
    pub device_ids: Vec<String>,
}

/// A port that an allocation holds.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AllocatedPort {
    /// Label in the job file.
    pub label: String,
    /// Number on the node.
    pub value: u16,
    /// Number inside the task's network; 0 for the same.
    pub to: i64,
    pub host_ip: String,
    /// Other allocations may hold the same port.
    pub shared: bool,
}

impl AllocatedResources {
    /// Combines a group's requests with the scheduler's assignments.
    pub fn of_group(group: &TaskGroup, given: &Assigned) -> Self {
        let tasks = group.tasks.iter().map(|task| {
            let resources = &task.resources;
            let cores = given.cores.get(&task.name).cloned().unwrap_or_default();
            let cpu_shares =
                if cores.is_empty() { resources.cpu } else { cores.len() as i64 * given.core_mhz };
            let given = TaskResources {
                cpu_shares,
                memory_mb: resources.memory_mb,
                memory_max_mb: if given.oversubscribed { resources.memory_max_mb } else { 0 },
                cores,
                devices: given.devices.get(&task.name).cloned().unwrap_or_default(),
                span: Span::of_task(task),
            };
            (task.name.clone(), given)
        });
        AllocatedResources {
            tasks: tasks.collect(),
            disk_mb: group.ephemeral_disk.size_mb,
            ports: given.ports.clone().into(),
        }
    }
}
