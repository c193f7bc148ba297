//! The client agent's settings. The caller reads them from configuration files and the environment.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use drivers::DriverSettings;
use ipnet::IpNet;
use model::node::{HostNetwork, HostVolume, ReservedResources};

pub use drivers::denied_users::UserRules;
pub use drivers::docker::plugin_config::Settings as DockerSettings;
pub use drivers::exec::plugin_config::Settings as ExecSettings;
pub use drivers::network::BridgeNetwork;
pub use drivers::qemu::plugin_config::Settings as QemuSettings;
pub use drivers::raw_exec::plugin_config::Settings as RawExecSettings;
pub use drivers::{JavaOptions, QemuOptions};

/// Port on which servers take agents' sessions unless an address names another.
pub const DEFAULT_SERVER_PORT: u16 = 4647;

/// Credentials in the agent's environment, which tasks do not inherit by default.
const ENV_DENYLIST: &[&str] = &[
    "CONSUL_TOKEN",
    "CONSUL_HTTP_TOKEN",
    "CONSUL_HTTP_TOKEN_FILE",
    "CONSUL_HTTP_AUTH",
    "CONSUL_LICENSE",
    "VAULT_TOKEN",
    "VAULT_LICENSE",
    "AWS_ACCESS_KEY_ID",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN",
    "GOOGLE_APPLICATION_CREDENTIALS",
];

/// The process's memory budget for responses, in which the streams to a server count too.
pub trait StreamBudget: std::fmt::Debug + Send + Sync {
    /// Reserves memory until the result is dropped. `namespace` is `None` while ACLs are off.
    ///
    /// # Errors
    /// There is no room.
    fn reserve(&self, namespace: Option<&str>, bytes: usize) -> Result<Box<dyn Send>, NoRoom>;
}

#[derive(Debug, thiserror::Error)]
#[error("too many streams at this node; try again, or raise its limits.http_answer_memory_mb")]
pub struct NoRoom;

#[derive(Debug, Clone)]
pub struct Options {
    /// Directory for the node identity and client state.
    pub state_dir: PathBuf,
    /// Where allocations have their directories.
    pub alloc_dir: PathBuf,
    /// Servers to join, `host` or `host:port`; the port is [`DEFAULT_SERVER_PORT`] unless given, and a name may
    /// stand for many addresses.
    pub servers: Vec<String>,
    /// While `servers` is empty, the agent looks for them in the Consul of `consul`.
    pub servers_from_consul: bool,
    /// Name of the node; the host's name when empty.
    pub name: String,
    pub datacenter: String,
    pub region: String,
    pub node_class: String,
    pub node_pool: String,
    /// Introduces a new node to the servers; empty to look for a file.
    pub intro_token: String,
    /// Free metadata, `${meta.KEY}` in job files.
    pub meta: BTreeMap<String, String>,
    /// `host:port` under which this agent's HTTP server is reached.
    pub http_advertise: String,
    /// Opens the connections to the servers and to that HTTP server.
    pub transport: transport::Transport,
    /// A new node takes the machine's UUID as its id.
    pub id_from_host: bool,
    /// The id under which the machine has joined its cluster. Its node must have the same.
    pub machine_id: Option<model::NodeId>,
    /// CPU of the node, MHz, instead of what is measured.
    pub cpu_total_compute: Option<i64>,
    /// Memory of the node, MiB, instead of what is measured.
    pub memory_total_mb: Option<i64>,
    /// Disk of the node, MiB, instead of what is measured.
    pub disk_total_mb: Option<i64>,
    /// Free disk, MiB, offered to the scheduler instead of the total.
    pub disk_free_mb: Option<i64>,
    /// Speed of its network, Mbit/s.
    pub network_mbits: Option<i64>,
    /// The only cores that tasks get; all when empty.
    pub reservable_cores: BTreeSet<u16>,
    /// Take jobs whose services have `provider = "nomad"`.
    pub service_discovery: bool,
    /// When ended allocations are removed; without limits they stay until the servers forget them.
    pub gc: Option<GcLimits>,
    /// Resources withheld from tasks.
    pub reserved: ReservedResources,
    /// Directories that jobs may mount, by name.
    pub host_volumes: BTreeMap<String, HostVolume>,
    /// Settings for dynamic host volumes.
    pub volumes: VolumeSettings,
    /// Where the agent looks for devices.
    pub devices: drivers::device_settings::Settings,
    /// Maximum concurrent allocations; 0 for no limit.
    pub max_allocs: u32,
    /// The servers are to place nothing on a new node until an operator enables it.
    pub begins_ineligible: bool,
    /// Read the processor's speed from the firmware's tables if the kernel names none.
    pub asks_firmware: bool,
    /// The cloud that is asked for the node's attributes.
    pub cloud: Option<config::NodeCloud>,
    pub task_rlimits: supervisor::Rlimits,
    /// Named networks that ports can be opened on.
    pub host_networks: BTreeMap<String, HostNetwork>,
    pub log_sinks: BTreeMap<String, config::LogSink>,
    /// Lowest port that the scheduler may choose.
    pub min_dynamic_port: u16,
    /// Highest port that the scheduler may choose.
    pub max_dynamic_port: u16,
    /// Network interface that tasks are reached on; the first with an address unless given.
    pub network_interface: Option<String>,
    /// The interface's IPv6 addresses come before its IPv4 addresses.
    pub prefers_ipv6: bool,
    /// The Docker network for `mode = "bridge"`.
    pub bridge_network: BridgeNetwork,
    /// Test the tasks' networks by sending packets.
    pub probes_networks: bool,
    /// Keep visitors away from private ports.
    pub guards_private_ports: bool,
    /// Callers that reach private ports, besides private addresses and the cluster's machines.
    pub trusted_networks: Vec<IpNet>,
    /// The addresses of metadata services, which are closed to tasks with a network of their own but for DNS.
    pub closed_metadata: Vec<IpAddr>,
    /// Keep jobs off the ports on which the machine's other programs listen.
    pub reserves_listening_ports: bool,
    /// `cluster init` or `join` has set the machine up for a cluster that others reach, so its network is there for tasks.
    pub owns_network: bool,
    /// Offer the `raw_exec` driver, which runs commands without any isolation.
    pub raw_exec_enabled: bool,
    pub raw_exec: RawExecSettings,
    /// `driver.allowlist`: if it is not empty, the node offers no other driver. It does not enable one.
    pub driver_allowlist: Vec<String>,
    /// `driver.denylist`: drivers that the node does not offer.
    pub driver_denylist: Vec<String>,
    /// `env.allowlist`: further variables of the agent for tasks of other drivers than `raw_exec`. A name may end in `*`.
    pub env_allowlist: Vec<String>,
    /// `env.denylist`: variables of the agent that tasks and templates do not get. They never get `NOMAD_*` and
    /// `DROVER_*`.
    pub env_denylist: Vec<String>,
    /// Users that tasks may not run as.
    pub users: UserRules,
    pub exec: ExecSettings,
    pub java: JavaOptions,
    pub qemu: QemuOptions,
    pub cni: drivers::cni::Settings,
    /// The parent of all task cgroups.
    pub cgroup_parent: String,
    /// The id of the group that may read the tasks' logs.
    pub task_log_group: Option<u32>,
    /// What answers at Consul's usual address. `None` if the agent does not look.
    pub consul_beside: Option<tokio::sync::watch::Receiver<config::Beside>>,
    /// `None` sets no limit.
    pub stream_budget: Option<std::sync::Arc<dyn StreamBudget>>,
    /// Allow `alloc exec`.
    pub remote_exec: bool,
    /// The operator accepts that a task may be able to swap the source of a container's mount.
    pub accepts_mount_swap_risk: bool,
    pub docker: DockerSettings,
    /// Offer the `podman` driver.
    pub podman: Option<DockerSettings>,
    /// Offer the `mock_driver`, which runs nothing.
    pub mock_driver_enabled: bool,
    pub templates: config::Template,
    /// Where DNS for services listens, if it does.
    pub dns: Option<std::net::SocketAddr>,
    /// Who may ask there.
    pub callers: std::sync::Arc<config::Callers>,
    /// A DNS name without a namespace covers only one.
    pub separate_namespaces: bool,
    /// Tasks get the services of their namespace in `/etc/hosts`.
    pub short_names: bool,
    pub consul: config::Consul,
    pub vault: config::Vault,
    /// Longest time that a task gets between its kill signal and SIGKILL, ns.
    pub max_kill_timeout_ns: i64,
    /// The program that is run as `<exe> supervisor <spec.json>` for every task.
    pub supervisor_exe: PathBuf,
    pub artifact_limits: artifact::Limits,
    pub artifact_isolation: artifact::Isolation,
    /// Environment variables passed on to artifact fetches.
    pub artifact_variables: Vec<String>,
    /// Development mode: loopback addresses, and tasks end with the agent.
    pub dev: bool,
    /// The directory of the programs that `secret` blocks name as providers.
    pub secret_plugin_dir: PathBuf,
    /// Version that `${attr.nomad.version}` shows, a plain `x.y.z`.
    pub compat_version: String,
    /// Status updates are gathered for this long before they are sent, ms.
    pub status_gather_ms: u64,
    /// Interval between disk usage scans.
    pub disk_scan_interval_ms: u64,
    /// Interval between the samples of the usage history.
    pub history_interval_ms: u64,
    /// How long host and task statistics are cached.
    pub collection_interval: Duration,
    /// First pause before the servers are tried again, ms; it doubles up to `reconnect_max_ms`.
    pub reconnect_min_ms: u64,
    /// Longest pause before the servers are tried again, ms.
    pub reconnect_max_ms: u64,
}

/// The keys `client.gc_*`.
#[derive(Debug, Clone, Copy)]
pub struct GcLimits {
    pub interval: Duration,
    /// Allocations of the node, running ones included; 0 for no limit.
    pub max_allocs: usize,
    /// Disk usage threshold; 0 for no limit.
    pub disk_percent: f64,
    /// Inode usage threshold; 0 for no limit.
    pub inode_percent: f64,
    /// Allocations that are removed at the same time.
    pub at_once: usize,
}

/// Where dynamic host volumes and their plugins are.
#[derive(Debug, Clone, Default)]
pub struct VolumeSettings {
    /// Where plugins make volumes.
    pub volumes_dir: PathBuf,
    /// Every executable in this directory is a plugin.
    pub plugin_dir: PathBuf,
}

impl Options {
    pub(crate) fn drivers(&self) -> DriverSettings<'_> {
        DriverSettings {
            state_dir: &self.state_dir,
            cgroup_parent: &self.cgroup_parent,
            supervisor_exe: &self.supervisor_exe,
            rlimits: &self.task_rlimits,
            docker: &self.docker,
            podman: self.podman.as_ref(),
            raw_exec_enabled: self.raw_exec_enabled,
            raw_exec: &self.raw_exec,
            exec: &self.exec,
            java: &self.java,
            qemu: &self.qemu,
            mock_driver_enabled: self.mock_driver_enabled,
            allowlist: &self.driver_allowlist,
            denylist: &self.driver_denylist,
        }
    }
}

impl Default for Options {
    fn default() -> Self {
        Options {
            state_dir: PathBuf::from("/var/lib/drover/client"),
            alloc_dir: PathBuf::from("/var/lib/drover/alloc"),
            servers: vec!["127.0.0.1".to_owned()],
            servers_from_consul: false,
            name: String::new(),
            datacenter: "dc1".to_owned(),
            region: "global".to_owned(),
            node_class: String::new(),
            node_pool: "default".to_owned(),
            meta: BTreeMap::new(),
            http_advertise: "127.0.0.1:4646".to_owned(),
            intro_token: String::new(),
            transport: transport::Transport::default(),
            id_from_host: false,
            machine_id: None,
            cpu_total_compute: None,
            memory_total_mb: None,
            disk_total_mb: None,
            disk_free_mb: None,
            network_mbits: None,
            reservable_cores: BTreeSet::new(),
            service_discovery: true,
            gc: None,
            reserved: ReservedResources::default(),
            host_volumes: BTreeMap::new(),
            volumes: VolumeSettings::default(),
            devices: Default::default(),
            max_allocs: 0,
            begins_ineligible: false,
            asks_firmware: true,
            cloud: None,
            task_rlimits: Default::default(),
            host_networks: BTreeMap::new(),
            log_sinks: BTreeMap::new(),
            min_dynamic_port: 20_000,
            max_dynamic_port: 32_000,
            network_interface: None,
            prefers_ipv6: false,
            bridge_network: BridgeNetwork::default(),
            probes_networks: false,
            guards_private_ports: false,
            trusted_networks: Vec::new(),
            closed_metadata: Vec::new(),
            reserves_listening_ports: false,
            owns_network: false,
            raw_exec_enabled: false,
            raw_exec: RawExecSettings::default(),
            driver_allowlist: Vec::new(),
            driver_denylist: Vec::new(),
            env_allowlist: Vec::new(),
            env_denylist: ENV_DENYLIST.iter().map(|name| (*name).to_owned()).collect(),
            users: UserRules::default(),
            exec: ExecSettings::default(),
            java: JavaOptions::default(),
            qemu: QemuOptions::default(),
            cni: Default::default(),
            cgroup_parent: "nomad.slice".to_owned(),
            task_log_group: None,
            consul_beside: None,
            stream_budget: None,
            remote_exec: true,
            accepts_mount_swap_risk: false,
            docker: DockerSettings::default(),
            podman: None,
            mock_driver_enabled: false,
            templates: Default::default(),
            dns: None,
            callers: Default::default(),
            separate_namespaces: true,
            short_names: false,
            consul: Default::default(),
            vault: Default::default(),
            max_kill_timeout_ns: 30_000_000_000,
            supervisor_exe: PathBuf::from("/proc/self/exe"),
            artifact_limits: artifact::Limits::default(),
            artifact_isolation: artifact::Isolation::default(),
            artifact_variables: Vec::new(),
            dev: false,
            secret_plugin_dir: PathBuf::new(),
            compat_version: runtime::COMPAT_VERSION.to_owned(),
            status_gather_ms: 25,
            disk_scan_interval_ms: 30_000,
            history_interval_ms: 30_000,
            collection_interval: Duration::from_secs(1),
            reconnect_min_ms: 100,
            reconnect_max_ms: 5_000,
        }
    }
}
