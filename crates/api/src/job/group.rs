//! The JSON form of a task group.

use model::JobType;
use model::job::defaults::DEFAULT_PORT_NETWORK;
use model::job::{
    Affinity, Cni, Constraint, Consul, Dependency, Disconnect, Dns, EphemeralDisk, MigrateStrategy,
    NetworkAsk, PortAsk, ReschedulePolicy, RestartPolicy, ScalingPolicy, Service, Spread, UpdateStrategy,
    VolumeRequest,
};
use model::wire::{Dict, List, Map};

use super::Task;
use super::block::{Migrate, Reschedule, Restart, Update};
use crate::shape::shape;
use crate::time::Ns;

shape! {
    /// Tasks that run together on one node. Each running instance of a group is an allocation.
    TaskGroup {
        /// Preferences among the nodes, beside those of the job.
        "Affinities" affinities: List<Affinity>,
        /// Conditions that a node must meet, beside those of the job.
        "Constraints" constraints: List<Constraint>,
        /// Which Consul the group's services and templates use.
        "Consul" consul: Option<Consul>,
        /// How many allocations run. A system job has 0 or 1 on each node. With `Scaling`, the default is its minimum,
        /// or the present count while `server.autoscaling` is enabled.
        "Count" count: Option<i64>,
        /// The jobs that this group waits for, beside those of the job. Nomad does not have this.
        "DependsOn" depends_on: Option<Vec<Dependency>> = empty,
        /// What becomes of the allocations on a node that loses contact with the servers.
        "Disconnect" disconnect: Option<Disconnect>,
        /// The disk space that the tasks share.
        "EphemeralDisk" ephemeral_disk: Option<Disk>,
        /// Obsolete and discarded. Use `Disconnect`.
        "MaxClientDisconnect" max_client_disconnect: Option<Ns>,
        /// Stops an allocation of a batch or sysbatch job this long after it reached its node. Its status is
        /// then `complete`, but its work has not succeeded.
        "MaxRunDuration" max_run_duration: Option<Ns>,
        /// Metadata for the group's tasks. It takes precedence over the job's.
        "Meta" meta: Dict,
        /// How the allocations leave a node that is drained.
        "Migrate" migrate: Option<Migrate>,
        /// The name, unique in the job.
        "Name" name: Option<String>,
        /// The network that the tasks share, and its ports.
        "Networks" networks: List<Network>,
        /// Obsolete and discarded. Use `Disconnect`.
        "PreventRescheduleOnLost" prevent_reschedule_on_lost: Option<bool>,
        /// If true, the group is never preempted, it stays with the host volumes that it writes, and a drain stops it
        /// only if it can run elsewhere. Nomad does not have this.
        "Protected" protected: Option<bool> = empty,
        /// How the servers replace a failed allocation.
        "ReschedulePolicy" reschedule_policy: Option<Reschedule>,
        /// How the node restarts failed tasks.
        "RestartPolicy" restart_policy: Option<Restart>,
        /// The limits within which `Count` may be scaled.
        "Scaling" scaling: Option<ScalingPolicy>,
        /// Services that each allocation registers while it runs.
        "Services" services: List<Service>,
        /// How long the node waits between deregistering the group's services and stopping its tasks.
        "ShutdownDelay" shutdown_delay: Option<Ns>,
        /// How to distribute the allocations over the nodes.
        "Spreads" spreads: List<Spread>,
        /// Obsolete and discarded. Use `Disconnect`.
        "StopAfterClientDisconnect" stop_after_client_disconnect: Option<Ns>,
        /// The tasks. At least one must be a main task, without a lifecycle hook.
        "Tasks" tasks: Option<Vec<Task>>,
        /// How a new version replaces the allocations.
        "Update" update: Option<Update>,
        /// The volumes that the tasks may mount, by name.
        "Volumes" volumes: Map<VolumeRequest>,
    }
    /// The disk space of an allocation, for its files and logs.
    Disk as "EphemeralDisk" {
        /// If true, a sticky or migrating disk is only a cache, so a replacement may start without its files. Nomad does
        /// not have this.
        "Cache" cache: Option<bool> = empty,
        /// If true, a replacement gets the data of its predecessor, also from another node.
        "Migrate" migrate: Option<bool>,
        /// The space to reserve, in MiB. Tasks that write more get an event and are not stopped.
        "SizeMB" size_mb: Option<i64>,
        /// If true, a replacement gets the files of its predecessor, and waits for that node if there are any.
        "Sticky" sticky: Option<bool>,
    }
    /// The network that a group asks for.
    Network {
        /// Has no effect.
        "CIDR" cidr: String,
        /// Arguments for the CNI plugins that make the network.
        "CNI" cni: Option<Cni> = empty,
        /// The resolver settings of the tasks.
        "DNS" dns: Option<Dns> = empty,
        /// Has no effect.
        "Device" device: String,
        /// Ports whose numbers the scheduler chooses.
        "DynamicPorts" dynamic_ports: List<Port> = empty,
        /// The host name of the tasks in a `bridge` or `cni/NAME` network.
        "Hostname" hostname: String,
        /// Has no effect.
        "IP" ip: String,
        /// Obsolete. A job that sets it gets a warning.
        "MBits" mbits: Option<i64>,
        /// `host` or empty for the node's network, `bridge` for a network of the allocation's own, `cni/NAME` for one
        /// of the operator's, or `none`.
        "Mode" mode: String,
        /// Ports with fixed numbers.
        "ReservedPorts" reserved_ports: List<Port> = empty,
    }
    /// A port on the node. Tasks find its number in `NOMAD_PORT_<label>`.
    Port {
        /// The node's `host_network` whose address the port gets.
        "HostNetwork" host_network: Option<String>,
        /// If true, several allocations on a node may have this fixed port. Only for the mode `host`.
        "IgnoreCollision" ignore_collision: bool,
        /// The name by which services, checks and tasks refer to the port.
        "Label" label: String,
        /// The port inside the allocation's network or the container to which this one is forwarded. -1 means the same
        /// number as on the node.
        "To" to: i64,
        /// The fixed number on the node. With 0, the scheduler chooses one.
        "Value" value: i64,
    }
}

/// Job-level blocks that act as defaults for each group.
pub(super) struct JobDefaults {
    pub(super) update: Option<Update>,
    pub(super) reschedule: Option<Reschedule>,
    pub(super) migrate: Option<Migrate>,
}

impl TaskGroup {
    /// The group's own services, and then those of its tasks.
    pub fn all_services(&self) -> impl Iterator<Item = &Service> {
        self.services.iter().chain(self.tasks.iter().flatten().flat_map(|task| &task.services))
    }

    pub(super) fn into_model(self, kind: &JobType, of_job: &JobDefaults) -> model::TaskGroup {
        let job_update = of_job.update.as_ref();
        let reschedule = Reschedule::merged(self.reschedule_policy, of_job.reschedule.as_ref());
        let migrate = Migrate::merged(self.migrate, of_job.migrate.as_ref());
        let service = matches!(kind, JobType::Service);
        let restart_policy =
            self.restart_policy.unwrap_or_default().into_model(&RestartPolicy::default_for(kind));
        let disk = self.ephemeral_disk.unwrap_or_default();
        let default_disk = EphemeralDisk::default_group();
        let rolls = matches!(kind, JobType::Service | JobType::System);
        let tasks = self.tasks.unwrap_or_default().into_iter();
        model::TaskGroup {
            name: self.name.unwrap_or_default(),
            count: self.count.unwrap_or_else(|| default_count(self.scaling.as_ref())),
            // Keep a block that this job type does not support, so that validation can report it.
            update: (rolls || self.update.is_some() || job_update.is_some_and(|update| !update.is_empty()))
                .then(|| -> UpdateStrategy {
                    let job_update = job_update.cloned().unwrap_or_default();
                    self.update.unwrap_or_default().into_model(&job_update)
                }),
            migrate: (service || migrate.is_some())
                .then(|| -> MigrateStrategy { migrate.unwrap_or_default().into_model() }),
            constraints: self.constraints,
            affinities: self.affinities,
            spreads: self.spreads,
            reschedule_policy: match (ReschedulePolicy::default_for(kind), reschedule) {
                (None, None) => None,
                (default, given) => Some(given.unwrap_or_default().into_model(default.unwrap_or_default())),
            },
            tasks: tasks.map(|task| task.into_model(&restart_policy)).collect(),
            restart_policy,
            ephemeral_disk: EphemeralDisk {
                sticky: disk.sticky.unwrap_or(default_disk.sticky),
                size_mb: disk.size_mb.unwrap_or(default_disk.size_mb),
                migrate: disk.migrate.unwrap_or(default_disk.migrate),
                cache: disk.cache.unwrap_or(default_disk.cache),
            },
            meta: self.meta.0,
            networks: self.networks.0.into_iter().map(Network::into_model).collect(),
            services: self.services,
            scaling: self.scaling,
            volumes: self.volumes,
            consul: self.consul,
            disconnect: self.disconnect,
            max_client_disconnect: self.max_client_disconnect,
            stop_after_client_disconnect: self.stop_after_client_disconnect,
            prevent_reschedule_on_lost: self.prevent_reschedule_on_lost.unwrap_or(false),
            max_run_duration: self.max_run_duration,
            protected: self.protected.unwrap_or(false),
            depends_on: self.depends_on.unwrap_or_default(),
            shutdown_delay_ns: self.shutdown_delay.map(|ns| ns.0),
        }
    }
}

/// The default count: the scaling policy's minimum, or 1.
fn default_count(scaling: Option<&ScalingPolicy>) -> i64 {
    scaling.and_then(|policy| policy.min).unwrap_or(1)
}

impl Network {
    pub(super) fn into_model(self) -> NetworkAsk {
        let ports = |ports: List<Port>| ports.0.into_iter().map(Port::into_model).collect();
        NetworkAsk {
            mode: self.mode,
            device: self.device,
            cidr: self.cidr,
            ip: self.ip,
            dns: self.dns,
            cni: self.cni,
            mbits: self.mbits.unwrap_or(0),
            hostname: self.hostname,
            reserved_ports: ports(self.reserved_ports),
            dynamic_ports: ports(self.dynamic_ports),
        }
    }
}

impl Port {
    fn into_model(self) -> PortAsk {
        let host_network = self
            .host_network
            .filter(|name| !name.is_empty())
            .unwrap_or_else(|| DEFAULT_PORT_NETWORK.to_owned());
        let ignore_collision = self.ignore_collision;
        PortAsk { label: self.label, value: self.value, to: self.to, host_network, ignore_collision }
    }
}

impl From<&model::TaskGroup> for TaskGroup {
    fn from(group: &model::TaskGroup) -> Self {
        let disk = &group.ephemeral_disk;
        TaskGroup {
            name: Some(group.name.clone()),
            count: Some(group.count),
            update: group.update.as_ref().map(Update::from),
            migrate: group.migrate.as_ref().map(Migrate::from),
            constraints: group.constraints.clone(),
            affinities: group.affinities.clone(),
            spreads: group.spreads.clone(),
            restart_policy: Some(Restart::from(&group.restart_policy)),
            reschedule_policy: group.reschedule_policy.as_ref().map(Reschedule::from),
            tasks: Some(group.tasks.iter().map(|task| task_of(group, task)).collect()),
            ephemeral_disk: Some(Disk {
                cache: disk.cache.then_some(true),
                sticky: Some(disk.sticky),
                size_mb: Some(disk.size_mb),
                migrate: Some(disk.migrate),
            }),
            meta: group.meta.clone().into(),
            networks: networks(&group.networks),
            services: group.services.clone(),
            scaling: group.scaling.clone(),
            volumes: group.volumes.clone(),
            consul: group.consul.clone(),
            disconnect: group.disconnect.clone(),
            max_client_disconnect: group.max_client_disconnect,
            stop_after_client_disconnect: group.stop_after_client_disconnect,
            prevent_reschedule_on_lost: Some(group.prevent_reschedule_on_lost),
            max_run_duration: group.max_run_duration,
            protected: group.protected.then_some(true),
            depends_on: (!group.depends_on.is_empty()).then(|| group.depends_on.clone()),
            shutdown_delay: group.shutdown_delay_ns.map(Ns),
        }
    }
}

/// Converts requested networks for a response.
pub(super) fn networks(asks: &[NetworkAsk]) -> List<Network> {
    List(asks.iter().map(Network::from).collect())
}

impl From<&NetworkAsk> for Network {
    fn from(ask: &NetworkAsk) -> Self {
        let ports = |ports: &[PortAsk]| List(ports.iter().map(Port::from).collect());
        Network {
            mode: ask.mode.clone(),
            device: ask.device.clone(),
            cidr: ask.cidr.clone(),
            ip: ask.ip.clone(),
            dns: ask.dns.clone(),
            cni: ask.cni.clone(),
            hostname: ask.hostname.clone(),
            mbits: Some(ask.mbits),
            reserved_ports: ports(&ask.reserved_ports),
            dynamic_ports: ports(&ask.dynamic_ports),
        }
    }
}

impl From<&PortAsk> for Port {
    fn from(ask: &PortAsk) -> Self {
        let host_network = Some(ask.host_network.clone());
        let ignore_collision = ask.ignore_collision;
        Port { label: ask.label.clone(), value: ask.value, to: ask.to, host_network, ignore_collision }
    }
}

/// A key that Nomad lacks is left out while it is false, unless the task would then inherit the group's value.
fn task_of(group: &model::TaskGroup, task: &model::Task) -> Task {
    let mut shown = Task::from(task);
    if let Some(restart) = shown.restart_policy.as_mut().filter(|_| group.restart_policy.clean_exit_is_normal)
    {
        restart.clean_exit_is_normal = Some(task.restart_policy.clean_exit_is_normal);
    }
    shown
}
