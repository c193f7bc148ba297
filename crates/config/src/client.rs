//! The `client` block.
//!
//! The keys are Nomad's. Keys of features that do not exist here have no field:
//! `unsupported.rs` takes them out of the file first, with an error or a warning.

use super::{NodeCloud, artifact::Artifacts, duration, join::ServerJoin, template::Template};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// The key in `client.options` for disposable clusters: tasks stop with the agent, as in development mode.
pub const END_TASKS_WITH_AGENT: &str = "drover.end_tasks_with_agent";

/// `client { … }`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Client {
    /// Whether this agent runs tasks.
    pub enabled: bool,
    /// Where the agent remembers its tasks. Default `<data_dir>/client`.
    pub state_dir: String,
    /// Where allocations live. Default `<data_dir>/alloc`.
    pub alloc_dir: String,
    /// `host` or `host:port` (RPC) of servers.
    pub servers: Vec<String>,
    /// How to find servers that `servers` does not name.
    pub server_join: ServerJoin,
    /// The value of `${node.class}` in constraints.
    pub node_class: String,
    /// A new node gets a random id. With `false` it gets the machine's UUID; if it then loses its `state_dir`, it
    /// is refused until it gets a new id in `client/client-id`, and `node reclaim` then gives it its volumes back.
    pub no_host_uuid: bool,
    /// The node pool.
    pub node_pool: String,
    /// The token from `node intro create`. Default: the file `intro_token.jwt` in `state_dir`.
    #[serde(skip_serializing)]
    pub intro_token: String,
    /// Texts that constraints can ask for as `${meta.key}`.
    pub meta: BTreeMap<String, String>,
    /// The cloud that the agent asks for [the node's attributes](clouds.md#attributes-of-nodes).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cloud: Option<NodeCloud>,
    /// Lists with commas: `driver.allowlist` and `driver.denylist` say which drivers the node offers, `env.allowlist` and
    /// `env.denylist` which of [the agent's variables](processes.md#environment-variables) tasks get, and `user.denylist` as
    /// whom the `user.checked_drivers` run nothing.
    pub options: BTreeMap<String, String>,
    /// The interface whose addresses tasks get, or one IP address. Default: that of the default route.
    pub network_interface: String,
    /// `ipv4` or `ipv6`: which of the interface's addresses tasks get if it has both. Default: `ipv4`.
    pub preferred_address_family: String,
    /// Mbit/s that the node reports. Default: detected.
    pub network_speed: u32,
    /// MHz that the node offers. Default: detected.
    pub cpu_total_compute: u32,
    /// MB of memory that the node offers. Default: detected.
    #[serde(rename(serialize = "MemoryMB"))]
    pub memory_total_mb: u64,
    /// MB of disk that the node offers, unless `disk_free_mb` is set. Default: detected.
    #[serde(rename(serialize = "DiskTotalMB"))]
    pub disk_total_mb: u64,
    /// MB of disk that the node offers. Default: detected.
    #[serde(rename(serialize = "DiskFreeMB"))]
    pub disk_free_mb: u64,
    /// First port of the dynamic range.
    pub min_dynamic_port: u16,
    /// Last port of the dynamic range.
    pub max_dynamic_port: u16,
    /// Resources that the node does not offer.
    pub reserved: Reserved,
    /// Cores that tasks may use, such as `0-3,7`. Also spelled `reserveable_cores`. Default: all.
    #[serde(alias = "reserveable_cores")]
    pub reservable_cores: String,
    /// The longest wait for a task to stop. A longer `kill_timeout` is cut to this.
    #[serde(with = "duration")]
    pub max_kill_timeout: Duration,
    /// Interval of the collection of ended allocations. It removes their files, oldest first, except a `sticky` or
    /// `migrate` disk that a successor may need.
    #[serde(rename(serialize = "GCInterval"), with = "duration")]
    pub gc_interval: Duration,
    /// Allocations removed at the same time.
    #[serde(rename(serialize = "GCParallelDestroys"))]
    pub gc_parallel_destroys: u32,
    /// Per cent of disk use above which ended allocations are removed.
    #[serde(rename(serialize = "GCDiskUsageThreshold"))]
    pub gc_disk_usage_threshold: f64,
    /// Per cent of inode use above which ended allocations are removed.
    #[serde(rename(serialize = "GCInodeUsageThreshold"))]
    pub gc_inode_usage_threshold: f64,
    /// Number of allocations, running or not, above which ended ones are removed.
    #[serde(rename(serialize = "GCMaxAllocs"))]
    pub gc_max_allocs: u32,
    /// Refuse `alloc exec` on this node.
    pub disable_remote_exec: bool,
    /// Take new containers, and do not warn, although [a task could swap a mount's source](nodes.md#unsafe-mounts).
    pub accept_mount_swap_risk: bool,
    /// Directories of the machine that jobs may mount, by name.
    pub host_volume: BTreeMap<String, HostVolume>,
    /// Networks that ports may be bound to, by name.
    pub host_network: BTreeMap<String, HostNetwork>,
    /// Where the node sends the output of its tasks.
    #[serde(skip_serializing)]
    pub log_sink: BTreeMap<String, crate::LogSink>,
    /// Open the ports of `bridge` and `cni/*` networks on every address, unless the node has a `host_network`. Default:
    /// `false` with `network_interface` or `-dev`, and otherwise `true`.
    pub bind_wildcard_default_host_network: Option<bool>,
    /// Parent of the control groups of tasks.
    pub cgroup_parent: String,
    /// The name or number of a group of the machine that [may read the tasks' logs](tasks.md#log-collectors), and nothing else.
    pub task_log_group: String,
    /// The machine's paths that isolated tasks see, mapped to their paths in the task. Default: programs, libraries and
    /// settings.
    pub chroot_env: BTreeMap<String, String>,
    /// Directories with CNI plugins. Default: `/opt/cni/bin`, `/usr/lib/cni`, `/usr/libexec/cni`.
    pub cni_path: String,
    /// Directory with CNI configurations. Default: `/opt/cni/config`.
    pub cni_config_dir: String,
    /// The Docker network for `mode = "bridge"`; the agent creates it if needed. Default: the engine's default network.
    pub bridge_network_name: String,
    /// Subnet of a bridge network that the agent creates.
    pub bridge_network_subnet: String,
    /// Whether the bridge lets an allocation reach itself through its own published port.
    pub bridge_network_hairpin_mode: bool,
    /// Whether the agent puts back the firewall rules and bridges of CNI networks. If not, it only reports their loss.
    pub repair_networks: bool,
    /// Whether the node tests its tasks' networks by sending packets, and needs attention if they are lost.
    pub probe_networks: bool,
    /// Whether the node drops visitors' calls to [private ports](../operate/ports.md).
    pub guard_private_ports: bool,
    /// Whether the node keeps jobs off the ports on which [the machine's daemons](task-networks.md#ports-of-the-machines-daemons)
    /// listen.
    pub reserve_listening_ports: bool,
    /// Let containers and tasks in a bridge call [the cloud's metadata service](task-networks.md#the-clouds-metadata-service).
    pub allow_cloud_metadata: bool,
    /// Whether the node takes jobs with services of `provider = "nomad"`.
    pub nomad_service_discovery: bool,
    /// Most allocations on this node; 0 for no limit.
    pub node_max_allocs: u32,
    /// A node that the servers do not know yet begins ineligible, until an operator enables it.
    pub default_ineligible: bool,
    /// Drain the node before the agent ends on a signal for which `leave_on_interrupt` or `leave_on_terminate` is set.
    pub drain_on_shutdown: Option<DrainOnShutdown>,
    /// Resource limits of `exec`, `raw_exec`, `java` and `qemu` tasks, by name, as `"SOFT:HARD"` or one value for both.
    /// [Processes](processes.md#what-a-task-inherits) has the names and defaults.
    pub task_rlimits: BTreeMap<String, String>,
    /// Do not ask the firmware for the CPU's speed.
    pub cpu_disable_dmidecode: bool,
    /// Where dynamic host volumes are made. Default `<data_dir>/host_volumes`.
    pub host_volumes_dir: String,
    /// Programs that make dynamic host volumes. Default `<data_dir>/host_volume_plugins`.
    pub host_volume_plugin_dir: String,
    /// Its directory `secrets` has the programs that `secret` blocks name as providers. Default
    /// `<data_dir>/common_plugins`.
    pub common_plugin_dir: String,
    /// How artifacts are fetched.
    pub artifact: Artifacts,
    /// How files of tasks are made from templates.
    #[serde(rename(serialize = "TemplateConfig"))]
    pub template: Template,
}

impl Default for Client {
    fn default() -> Self {
        Client {
            enabled: false,
            state_dir: String::new(),
            alloc_dir: String::new(),
            servers: Vec::new(),
            server_join: ServerJoin::default(),
            node_class: String::new(),
            no_host_uuid: true,
            node_pool: "default".to_owned(),
            intro_token: String::new(),
            meta: BTreeMap::new(),
            cloud: None,
            options: BTreeMap::new(),
            network_interface: String::new(),
            preferred_address_family: String::new(),
            network_speed: 0,
            cpu_total_compute: 0,
            memory_total_mb: 0,
            disk_total_mb: 0,
            disk_free_mb: 0,
            min_dynamic_port: 20000,
            max_dynamic_port: 32000,
            reserved: Reserved::default(),
            reservable_cores: String::new(),
            max_kill_timeout: Duration::from_secs(30),
            gc_interval: Duration::from_secs(60),
            gc_parallel_destroys: 2,
            gc_disk_usage_threshold: 80.0,
            gc_inode_usage_threshold: 70.0,
            gc_max_allocs: 50,
            disable_remote_exec: false,
            accept_mount_swap_risk: false,
            host_volume: BTreeMap::new(),
            host_network: BTreeMap::new(),
            log_sink: BTreeMap::new(),
            bind_wildcard_default_host_network: None,
            cgroup_parent: "nomad.slice".to_owned(),
            task_log_group: String::new(),
            chroot_env: BTreeMap::new(),
            cni_path: String::new(),
            cni_config_dir: String::new(),
            bridge_network_name: String::new(),
            bridge_network_subnet: String::new(),
            bridge_network_hairpin_mode: false,
            repair_networks: true,
            probe_networks: true,
            guard_private_ports: true,
            reserve_listening_ports: true,
            allow_cloud_metadata: false,
            nomad_service_discovery: true,
            node_max_allocs: 0,
            default_ineligible: false,
            drain_on_shutdown: None,
            task_rlimits: BTreeMap::new(),
            cpu_disable_dmidecode: false,
            host_volumes_dir: String::new(),
            host_volume_plugin_dir: String::new(),
            common_plugin_dir: String::new(),
            artifact: Artifacts::default(),
            template: Template::default(),
        }
    }
}

/// `drain_on_shutdown { … }`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct DrainOnShutdown {
    /// After this time the remaining allocations are stopped.
    #[serde(with = "duration")]
    pub deadline: Duration,
    /// Stop all allocations at once.
    pub force: bool,
    /// Leave the allocations of system jobs running.
    pub ignore_system_jobs: bool,
}

impl Default for DrainOnShutdown {
    fn default() -> Self {
        DrainOnShutdown { deadline: Duration::from_secs(3600), force: false, ignore_system_jobs: false }
    }
}

/// `reserved { … }`: subtracted from what the node offers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Reserved {
    /// CPU time in MHz.
    #[serde(rename(serialize = "CPU"))]
    pub cpu: u32,
    /// Memory in MB.
    #[serde(rename(serialize = "MemoryMB"))]
    pub memory: u64,
    /// Disk in MB.
    #[serde(rename(serialize = "DiskMB"))]
    pub disk: u64,
    /// Cores, such as `0-1`. Their MHz are not offered either.
    pub cores: String,
    /// Ports and ranges, such as `22,80,8000-8100`.
    pub reserved_ports: String,
}

/// `host_volume "name" { path read_only }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct HostVolume {
    /// Directory on the machine.
    pub path: String,
    /// Whether jobs may only read it.
    pub read_only: bool,
}

/// `host_network "name" { cidr interface reserved_ports }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct HostNetwork {
    /// Addresses that belong to the network.
    #[serde(rename(serialize = "CIDR"))]
    pub cidr: String,
    /// Interface that belongs to the network.
    pub interface: String,
    /// Ports that are not handed out there.
    pub reserved_ports: String,
}
