//! The faults that a node reports about itself.

mod shown;

use std::collections::{BTreeMap, BTreeSet};

use super::Node;
use crate::TaskGroup;
use crate::condition::{ConditionKind, Fault, skew_in_words};

/// Stands in [`NodeFaults::broken_networks`] for the bridge that a container gets if its group has no network of its own.
pub const DOCKER_NETWORK: &str = "docker";
/// The same for Podman's.
pub const PODMAN_NETWORK: &str = "podman";

/// What is wrong with a node. Decisions read the typed fields, and only people read the reasons.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NodeFaults {
    /// The node's own text for each condition, without a final period. The clock has a number instead.
    pub reasons: BTreeMap<ConditionKind, String>,
    /// By how many seconds the node's clock is ahead of its server's; 0 unless it is off.
    pub clock_skew_seconds: i64,
    /// The directories of the configured host volumes that are unavailable, by the volumes' names.
    pub missing_volumes: BTreeMap<String, String>,
    /// The ids of the dynamic host volumes whose records the agent cannot read. The servers keep their definitions.
    pub unreadable_volumes: BTreeSet<String>,
    /// The network modes in which no new allocation can work.
    pub broken_networks: BTreeSet<String>,
    /// The drivers that get no new allocations, because a task could swap the sources of their mounts.
    pub refused_drivers: BTreeSet<String>,
    /// The machine may be a clone, and no operator has admitted it yet.
    pub awaits_admission: bool,
}

impl NodeFaults {
    pub fn is_empty(&self) -> bool {
        *self == NodeFaults::default()
    }

    pub fn list(&self) -> Vec<Fault> {
        let skew = (self.clock_skew_seconds != 0)
            .then(|| Fault { kind: ConditionKind::ClockOff, reason: skew_in_words(self.clock_skew_seconds) });
        let described =
            self.reasons.iter().map(|(kind, reason)| Fault { kind: *kind, reason: reason.clone() });
        described.chain(skew).collect()
    }

    pub fn reason(&self, kind: ConditionKind) -> Option<&str> {
        self.reasons.get(&kind).map(String::as_str)
    }

    /// `None` ends the fault.
    pub fn set(&mut self, kind: ConditionKind, reason: Option<String>) {
        match reason {
            Some(reason) => self.reasons.insert(kind, reason),
            None => self.reasons.remove(&kind),
        };
    }

    /// True if the node takes no new allocation of this group, because it refuses the driver of a task.
    pub fn refuses(&self, group: &TaskGroup) -> bool {
        !self.refused_drivers.is_empty()
            && group.tasks.iter().any(|task| self.refused_drivers.contains(&task.driver))
    }

    /// Why the node's disk keeps it from starting tasks, if it does.
    pub fn cannot_write(&self) -> Option<&str> {
        self.reason(ConditionKind::CannotWrite)
    }
}

impl TaskGroup {
    /// The group's own network mode, or else the engines' default networks that its containers join. Some may repeat.
    pub fn bridges(&self) -> impl Iterator<Item = &str> {
        let own = self
            .networks
            .first()
            .map(|network| network.mode.as_str())
            .filter(|mode| !matches!(*mode, "" | "host"));
        let containers = self.tasks.iter().filter(move |task| {
            let mode = task.config.get("network_mode").and_then(|mode| mode.as_str());
            own.is_none() && !matches!(mode, Some("host" | "none"))
        });
        let engines = containers.map(|task| task.driver.as_str());
        own.into_iter().chain(engines.filter(|driver| [DOCKER_NETWORK, PODMAN_NETWORK].contains(driver)))
    }
}

impl Node {
    /// The names and directories of the host volumes that the node has, and cannot offer now.
    pub fn missing_volumes(&self) -> impl Iterator<Item = (&str, &str)> {
        let configured =
            self.faults.missing_volumes.iter().map(|(name, path)| (name.as_str(), path.as_str()));
        let dynamic =
            self.dynamic_volumes.values().filter(|volume| !self.host_volumes.contains_key(&volume.name));
        configured.chain(dynamic.map(|volume| (volume.name.as_str(), volume.host_path.as_str())))
    }
}
