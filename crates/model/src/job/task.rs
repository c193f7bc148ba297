//! A task: one process, container or mock that a driver runs.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{
    Action, Affinity, Artifact, Constraint, Consul, CsiPluginConfig, DispatchPayload, NetworkAsk, Numa,
    RequestedDevice, RestartPolicy, ScalingPolicy, Schedule, Secret, Service, Template, Vault, VolumeMount,
    WorkloadIdentity,
};
use crate::job::LifecycleHook;
use crate::wire::{Free, List};

/// One unit of work of a group.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Task {
    /// Name, unique in the group.
    pub name: String,
    pub driver: String,
    /// User that it runs as; empty for the agent's.
    pub user: String,
    /// The driver's configuration, which the driver validates.
    pub config: Free,
    /// Environment, before interpolation.
    pub env: BTreeMap<String, String>,
    pub services: List<Service>,
    /// Constraints on top of the group's.
    pub constraints: List<Constraint>,
    /// Preferences on top of the group's.
    pub affinities: List<Affinity>,
    pub resources: Resources,
    /// Defaults to the group's policy.
    pub restart_policy: RestartPolicy,
    pub lifecycle: Option<TaskLifecycle>,
    pub meta: BTreeMap<String, String>,
    /// Time between the kill signal and SIGKILL, ns.
    pub kill_timeout_ns: i64,
    /// The signal that stops the task; empty for SIGINT.
    pub kill_signal: String,
    /// Runs in the task before each kill signal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pre_stop: Option<super::PreStop>,
    pub log_config: LogConfig,
    /// Pause between deregistration and stop, ns.
    pub shutdown_delay_ns: i64,
    /// When a leader task ends, the group's other tasks are stopped.
    pub leader: bool,
    /// Marks generated tasks such as Connect sidecars; empty otherwise.
    pub kind: String,
    pub actions: List<Action>,
    pub artifacts: List<Artifact>,
    pub templates: List<Template>,
    pub consul: Option<Consul>,
    pub vault: Option<Vault>,
    pub secrets: List<Secret>,
    /// The default identity.
    pub identity: Option<WorkloadIdentity>,
    /// Additional identities.
    pub identities: List<WorkloadIdentity>,
    pub dispatch_payload: Option<DispatchPayload>,
    pub csi_plugin_config: Option<CsiPluginConfig>,
    pub volume_mounts: List<VolumeMount>,
    pub scaling_policies: List<ScalingPolicy>,
    pub schedule: Option<Schedule>,
}

/// When a task runs relative to the main tasks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct TaskLifecycle {
    /// `prestart`, `poststart` or `poststop`.
    pub hook: LifecycleHook,
    /// Keep running alongside the main tasks.
    pub sidecar: bool,
}

/// The resources that a task requests.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Resources {
    /// CPU, MHz.
    pub cpu: i64,
    /// Number of exclusive cores, as an alternative to `cpu`.
    pub cores: i64,
    /// Memory, MiB.
    pub memory_mb: i64,
    /// The limit with memory oversubscription, MiB; 0 for the same as `memory_mb`.
    pub memory_max_mb: i64,
    /// Disk, MiB, for old clients.
    pub disk_mb: i64,
    /// Deprecated and ignored.
    pub iops: i64,
    /// Space for secrets, MiB.
    pub secrets_mb: i64,
    pub devices: List<RequestedDevice>,
    pub numa: Option<Numa>,
    /// Deprecated task-level networks.
    pub networks: Vec<NetworkAsk>,
}

/// Log files of a task.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct LogConfig {
    /// Files kept for each of stdout and stderr.
    pub max_files: i64,
    /// Size of each file, MiB.
    pub max_file_size_mb: i64,
    pub disabled: bool,
    /// The node sends nothing of this task to its log sinks.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub stays_on_node: bool,
}
