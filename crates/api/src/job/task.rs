//! The JSON form of a task.

use model::job::defaults::DEFAULT_KILL_TIMEOUT_NS;
use model::job::{
    Action, Affinity, Artifact, Constraint, Consul, CsiPluginConfig, DispatchPayload, LifecycleHook,
    LogConfig, Numa, PreStop, RequestedDevice, Resources, RestartPolicy, ScalingPolicy, Schedule, Secret,
    Service, TaskLifecycle, Template, Vault, VolumeMount, WorkloadIdentity,
};
use model::wire::{Dict, Free, List};

use super::block::Restart;
use super::group::{self, Network};
use crate::shape::shape;
use crate::time::Ns;

shape! {
    /// One process or container.
    Task {
        /// Commands that users may run in the task by name.
        "Actions" actions: List<Action>,
        /// Preferences among the nodes, beside those of the job and the group.
        "Affinities" affinities: List<Affinity>,
        /// Files that the node downloads before the task starts.
        "Artifacts" artifacts: List<Artifact>,
        /// Makes the task a CSI plugin.
        "CSIPluginConfig" csi_plugin_config: Option<CsiPluginConfig>,
        /// The options of the driver, such as `command` and `args`, or `image`.
        "Config" config: Free,
        /// Conditions that a node must meet, beside those of the job and the group.
        "Constraints" constraints: List<Constraint>,
        /// Which Consul the task's services and templates use.
        "Consul" consul: Option<Consul>,
        /// Where the payload of a dispatch is written.
        "DispatchPayload" dispatch_payload: Option<DispatchPayload>,
        /// What runs the task: `docker`, `podman`, `exec`, `raw_exec`, `java` or `qemu`. A task must name one.
        "Driver" driver: Option<String>,
        /// Environment variables of the task.
        "Env" env: Dict,
        /// Signed tokens that tell other programs who the task is.
        "Identities" identities: List<WorkloadIdentity>,
        /// How the task gets its default identity, with which it can call the API.
        "Identity" identity: Option<WorkloadIdentity>,
        /// The signal that asks the task to stop. Without one, a process gets `SIGINT`, and a container its image's
        /// stop signal or `SIGTERM`.
        "KillSignal" kill_signal: Option<String>,
        /// How long the node waits after the stop signal before it kills the task. A node waits no longer than its
        /// `client.max_kill_timeout`, which is 30 s by default.
        "KillTimeout" kill_timeout: Option<Ns>,
        /// The servers set it for the proxies and the native tasks of the service mesh.
        "Kind" kind: Option<String>,
        /// If true, the other tasks of the group are stopped when this one ends. A group has at most one leader.
        "Leader" leader: Option<bool>,
        /// Runs the task before, beside or after the main tasks.
        "Lifecycle" lifecycle: Option<Lifecycle>,
        /// How much of the task's output the node keeps.
        "LogConfig" log_config: Option<Logs>,
        /// Metadata for the task. It takes precedence over the group's and the job's.
        "Meta" meta: Dict,
        /// The name, unique in the group.
        "Name" name: Option<String>,
        /// A command that runs in the task before each stop or restart. Nomad does not have this.
        "PreStop" pre_stop: Option<PreStop> = empty,
        /// What the scheduler reserves for the task.
        "Resources" resources: Option<TaskResources>,
        /// How the node restarts this task. What is left out comes from the group.
        "RestartPolicy" restart_policy: Option<Restart>,
        /// Limits for an autoscaler that changes the task's CPU or memory. Drover only stores them.
        "ScalingPolicies" scaling_policies: List<ScalingPolicy>,
        /// The times of day at which the task runs.
        "Schedule" schedule: Option<Schedule>,
        /// Secrets that the node fetches before the task starts.
        "Secrets" secrets: List<Secret>,
        /// Services that the task registers while it runs.
        "Services" services: List<Service>,
        /// How long the node waits between deregistering the task's services and sending the stop signal.
        "ShutdownDelay" shutdown_delay: Option<Ns>,
        /// Files that the node renders for the task and keeps current.
        "Templates" templates: List<Template>,
        /// The user that the task runs as. Without one, the driver chooses.
        "User" user: Option<String>,
        /// Gives the task a Vault token.
        "Vault" vault: Option<Vault>,
        /// Where the task sees the group's volumes.
        "VolumeMounts" volume_mounts: List<VolumeMount>,
    }
    /// When a task runs, relative to the main tasks of its group.
    Lifecycle as "TaskLifecycle" {
        /// `prestart` starts before the main tasks, `poststart` once they run, and `poststop` after they have ended.
        "Hook" hook: LifecycleHook,
        /// If true, the task runs for as long as the main tasks. Otherwise it runs once. A `poststop` task cannot be a
        /// sidecar.
        "Sidecar" sidecar: bool,
    }
    /// What the scheduler reserves for a task.
    TaskResources {
        /// CPU time, in MHz. A task sets either this or `Cores`.
        "CPU" cpu: Option<i64>,
        /// The number of cores that only this task uses.
        "Cores" cores: Option<i64>,
        /// Devices such as GPUs.
        "Devices" devices: List<RequestedDevice>,
        /// Obsolete and discarded. Disk space belongs to the group.
        "DiskMB" disk_mb: Option<i64>,
        /// Obsolete. A job that sets it gets a warning.
        "IOPS" iops: Option<i64>,
        /// Memory, in MiB. At least 10.
        "MemoryMB" memory_mb: Option<i64>,
        /// The memory that the task may use beyond what is reserved, as a total in MiB. It counts only if the
        /// scheduler's configuration allows oversubscription.
        "MemoryMaxMB" memory_max_mb: Option<i64>,
        /// Not supported. Only the affinity `none` is accepted.
        "NUMA" numa: Option<Numa>,
        /// Obsolete. Use the network of the group.
        "Networks" networks: List<Network>,
        /// The size of the task's `secrets` directory, in MiB.
        "SecretsMB" secrets_mb: Option<i64>,
    }
    /// How much of a task's standard output and standard error the node keeps.
    Logs as "LogConfig" {
        /// If true, the node keeps no output.
        "Disabled" disabled: Option<bool>,
        /// The size at which a new file begins, in MiB.
        "MaxFileSizeMB" max_file_size_mb: Option<i64>,
        /// How many files are kept for each of the two streams.
        "MaxFiles" max_files: Option<i64>,
        /// If false, the node sends nothing of this task to its log sinks. Nomad does not have this.
        "Ship" ship: Option<bool> = empty,
    }
}

impl Task {
    pub(super) fn into_model(self, group_restart: &RestartPolicy) -> model::Task {
        let logs = self.log_config.unwrap_or_default();
        let default_logs = LogConfig::default_task();
        model::Task {
            name: self.name.unwrap_or_default(),
            driver: self.driver.unwrap_or_default(),
            user: self.user.unwrap_or_default(),
            config: self.config,
            env: self.env.0,
            services: self.services,
            constraints: self.constraints,
            affinities: self.affinities,
            resources: self.resources.unwrap_or_default().into_model(),
            restart_policy: self.restart_policy.unwrap_or_default().into_model(group_restart),
            lifecycle: self
                .lifecycle
                .map(|lifecycle| TaskLifecycle { hook: lifecycle.hook, sidecar: lifecycle.sidecar }),
            meta: self.meta.0,
            kill_timeout_ns: self.kill_timeout.map_or(DEFAULT_KILL_TIMEOUT_NS, |ns| ns.0),
            kill_signal: self.kill_signal.unwrap_or_default(),
            log_config: LogConfig {
                max_files: logs.max_files.unwrap_or(default_logs.max_files),
                max_file_size_mb: logs.max_file_size_mb.unwrap_or(default_logs.max_file_size_mb),
                disabled: logs.disabled.unwrap_or(default_logs.disabled),
                stays_on_node: logs.ship == Some(false),
            },
            shutdown_delay_ns: self.shutdown_delay.map_or(0, |ns| ns.0),
            leader: self.leader.unwrap_or(false),
            kind: self.kind.unwrap_or_default(),
            actions: self.actions,
            pre_stop: self.pre_stop,
            artifacts: self.artifacts,
            templates: self.templates,
            consul: self.consul,
            vault: self.vault,
            secrets: self.secrets,
            identity: self.identity,
            identities: self.identities,
            dispatch_payload: self.dispatch_payload,
            csi_plugin_config: self.csi_plugin_config,
            volume_mounts: self.volume_mounts,
            scaling_policies: self.scaling_policies,
            schedule: self.schedule,
        }
    }
}

impl TaskResources {
    fn into_model(self) -> Resources {
        let default = Resources::default_task();
        Resources {
            // Reserved cores replace the default CPU share.
            cpu: self.cpu.unwrap_or(if self.cores.is_some() { 0 } else { default.cpu }),
            cores: self.cores.unwrap_or(0),
            memory_mb: self.memory_mb.unwrap_or(default.memory_mb),
            memory_max_mb: self.memory_max_mb.unwrap_or(0),
            // Disk belongs to the group. Nomad accepts a task's value and discards it.
            disk_mb: 0,
            iops: self.iops.unwrap_or(0),
            secrets_mb: self.secrets_mb.unwrap_or(0),
            devices: self.devices,
            numa: self.numa,
            networks: self.networks.0.into_iter().map(Network::into_model).collect(),
        }
    }
}

impl From<&model::Task> for Task {
    fn from(task: &model::Task) -> Self {
        let resources = &task.resources;
        Task {
            name: Some(task.name.clone()),
            driver: Some(task.driver.clone()),
            user: Some(task.user.clone()),
            lifecycle: task
                .lifecycle
                .as_ref()
                .map(|lifecycle| Lifecycle { hook: lifecycle.hook.clone(), sidecar: lifecycle.sidecar }),
            config: task.config.clone(),
            env: task.env.clone().into(),
            services: task.services.clone(),
            constraints: task.constraints.clone(),
            affinities: task.affinities.clone(),
            resources: Some(TaskResources {
                cpu: Some(resources.cpu),
                cores: Some(resources.cores),
                memory_mb: Some(resources.memory_mb),
                memory_max_mb: Some(resources.memory_max_mb),
                disk_mb: Some(resources.disk_mb),
                iops: Some(resources.iops),
                secrets_mb: Some(resources.secrets_mb),
                devices: resources.devices.clone(),
                numa: resources.numa.clone(),
                networks: group::networks(&resources.networks),
            }),
            restart_policy: Some(Restart::from(&task.restart_policy)),
            meta: task.meta.clone().into(),
            kill_timeout: Some(Ns(task.kill_timeout_ns)),
            kill_signal: Some(task.kill_signal.clone()),
            log_config: Some(Logs {
                max_files: Some(task.log_config.max_files),
                max_file_size_mb: Some(task.log_config.max_file_size_mb),
                disabled: Some(task.log_config.disabled),
                ship: task.log_config.stays_on_node.then_some(false),
            }),
            leader: Some(task.leader),
            shutdown_delay: Some(Ns(task.shutdown_delay_ns)),
            kind: Some(task.kind.clone()),
            actions: task.actions.clone(),
            pre_stop: task.pre_stop.clone(),
            artifacts: task.artifacts.clone(),
            templates: task.templates.clone(),
            consul: task.consul.clone(),
            vault: task.vault.clone(),
            secrets: task.secrets.clone(),
            identity: task.identity.clone(),
            identities: task.identities.clone(),
            dispatch_payload: task.dispatch_payload.clone(),
            csi_plugin_config: task.csi_plugin_config.clone(),
            volume_mounts: task.volume_mounts.clone(),
            scaling_policies: task.scaling_policies.clone(),
            schedule: task.schedule.clone(),
        }
    }
}
