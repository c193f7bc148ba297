//! A task group: tasks that are placed together on one node.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{
    Affinity, Cni, Constraint, Consul, DelayFunction, Dependency, Disconnect, Dns, ScalingPolicy, Service,
    Spread, Task, UpdateStrategy, VolumeRequest,
};
use crate::job::HealthCheck;
use crate::wire::{List, Map, Ns};

/// Tasks that share a node, a directory and a network.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct TaskGroup {
    /// Name, unique in the job.
    pub name: String,
    pub count: i64,
    /// Update strategy; `None` for batch jobs.
    pub update: Option<UpdateStrategy>,
    /// How allocations leave a draining node; `None` for batch jobs.
    pub migrate: Option<MigrateStrategy>,
    /// Constraints on top of the job's.
    pub constraints: List<Constraint>,
    /// Preferences on top of the job's.
    pub affinities: List<Affinity>,
    /// Spreads on top of the job's.
    pub spreads: List<Spread>,
    /// Dependencies on top of the job's.
    pub depends_on: Vec<Dependency>,
    /// Controls restarts of failed tasks on the same node.
    pub restart_policy: RestartPolicy,
    /// Controls replacement of failed allocations.
    pub reschedule_policy: Option<ReschedulePolicy>,
    pub tasks: Vec<Task>,
    pub ephemeral_disk: EphemeralDisk,
    pub meta: BTreeMap<String, String>,
    pub networks: Vec<NetworkAsk>,
    pub services: List<Service>,
    pub scaling: Option<ScalingPolicy>,
    /// Keyed by the name that tasks use to mount them.
    pub volumes: Map<VolumeRequest>,
    pub consul: Option<Consul>,
    pub disconnect: Option<Disconnect>,
    /// Deprecated form of `disconnect.lost_after`.
    pub max_client_disconnect: Option<Ns>,
    /// Deprecated form of `disconnect.stop_on_client_after`.
    pub stop_after_client_disconnect: Option<Ns>,
    /// Deprecated inverse of `disconnect.replace`.
    pub prevent_reschedule_on_lost: bool,
    /// How long an allocation may run.
    pub max_run_duration: Option<Ns>,
    /// It is never preempted, and a drain stops it only if it can run elsewhere.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub protected: bool,
    /// Pause between deregistration and the stop of tasks, ns.
    pub shutdown_delay_ns: Option<i64>,
}

impl TaskGroup {
    /// The group's own services, and then those of its tasks.
    pub fn all_services(&self) -> impl Iterator<Item = &Service> {
        self.services.iter().chain(self.tasks.iter().flat_map(|task| &task.services))
    }

    /// How long the group's allocations may stay disconnected before they are lost.
    pub fn lost_after_ns(&self) -> Option<i64> {
        let block = self.disconnect.as_ref().and_then(|block| block.lost_after);
        block
            .or(self.max_client_disconnect)
            .map(|lost_after| lost_after.0)
            .filter(|&lost_after| lost_after > 0)
    }

    /// How long a client agent without a server lets the group's allocations run.
    pub fn stop_on_client_after_ns(&self) -> Option<i64> {
        let block = self.disconnect.as_ref().and_then(|block| block.stop_on_client_after);
        block.or(self.stop_after_client_disconnect).map(|limit| limit.0).filter(|&limit| limit > 0)
    }

    /// False if an allocation on a node that cannot be reached must never get a second copy.
    pub fn replaces_unreachable(&self) -> bool {
        self.disconnect.as_ref().and_then(|block| block.replace).unwrap_or(!self.prevent_reschedule_on_lost)
    }

    /// The update strategy, unless `max_parallel = 0` asks for no deployment.
    pub fn rolling_update(&self) -> Option<&UpdateStrategy> {
        self.update.as_ref().filter(|update| update.max_parallel > 0)
    }
}

/// Shared disk of an allocation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct EphemeralDisk {
    /// Prefer the same node on an update.
    pub sticky: bool,
    /// Size, MiB.
    pub size_mb: i64,
    /// Copy the data to a replacement on another node.
    pub migrate: bool,
    /// A replacement may start without the data.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub cache: bool,
}

/// How allocations leave a draining node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct MigrateStrategy {
    pub max_parallel: i64,
    /// `checks` or `task_states`.
    pub health_check: HealthCheck,
    /// See [`UpdateStrategy::min_healthy_time_ns`].
    pub min_healthy_time_ns: i64,
    /// See [`UpdateStrategy::healthy_deadline_ns`].
    pub healthy_deadline_ns: i64,
    /// Start the replacement first, and stop the old allocation when that is healthy.
    pub surge: bool,
}

/// What happens once the restarts of an interval are used up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
pub enum RestartMode {
    /// The task fails.
    #[default]
    Fail,
    /// The task waits for the next interval.
    Delay,
    /// An unknown mode, which validation rejects.
    Other(String),
}

impl RestartMode {
    /// The name in the API.
    pub fn as_str(&self) -> &str {
        match self {
            RestartMode::Fail => "fail",
            RestartMode::Delay => "delay",
            RestartMode::Other(other) => other,
        }
    }
}

impl From<&str> for RestartMode {
    fn from(text: &str) -> Self {
        match text {
            "fail" => RestartMode::Fail,
            "delay" => RestartMode::Delay,
            other => RestartMode::Other(other.to_owned()),
        }
    }
}

/// Restarts in place, on the client agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RestartPolicy {
    /// Restarts allowed in an interval.
    pub attempts: i64,
    pub interval_ns: i64,
    /// Pause before a restart, ns.
    pub delay_ns: i64,
    /// What happens after the last attempt.
    pub mode: RestartMode,
    /// Render templates again on each restart.
    pub render_templates: bool,
    /// A task that has to keep running starts again after it exits with 0, and that is no crash.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub clean_exit_is_normal: bool,
}

/// Replacements of failed allocations, by the servers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ReschedulePolicy {
    /// Attempts allowed in an interval, unless unlimited.
    pub attempts: i64,
    pub interval_ns: i64,
    /// First delay, ns.
    pub delay_ns: i64,
    pub delay_function: DelayFunction,
    pub max_delay_ns: i64,
    pub unlimited: bool,
}

impl ReschedulePolicy {
    /// True if failed allocations are rescheduled at all.
    pub fn enabled(&self) -> bool {
        self.unlimited || self.attempts > 0
    }
}

/// A network that a group asks for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct NetworkAsk {
    /// The network mode, such as `host` or `bridge`. Empty means `host`.
    pub mode: String,
    /// Kept for old clients.
    pub device: String,
    /// Deprecated bandwidth request.
    pub mbits: i64,
    /// Kept for old clients.
    pub cidr: String,
    /// Kept for old clients.
    pub ip: String,
    pub dns: Option<Dns>,
    pub cni: Option<Cni>,
    pub hostname: String,
    /// Ports with a fixed number.
    pub reserved_ports: Vec<PortAsk>,
    /// Ports whose number the scheduler chooses.
    pub dynamic_ports: Vec<PortAsk>,
}

/// A requested port.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct PortAsk {
    /// Label, unique in the group.
    pub label: String,
    /// The static port number; 0 for a dynamic port.
    pub value: i64,
    /// Number inside the task's network; -1 for the same as the host's.
    pub to: i64,
    /// Host network that it is opened on; `default` unless given.
    pub host_network: String,
    /// Allow a static port that is already in use.
    pub ignore_collision: bool,
}
