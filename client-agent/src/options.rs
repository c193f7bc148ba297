//! What an operator decides about a client agent. Reads no file and no environment: the caller has done that.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use model::node::{HostNetwork, HostVolume, ReservedResources};

pub use crate::driver::docker::settings::Settings as DockerSettings;
pub use crate::driver::exec::settings::Settings as ExecSettings;
pub use crate::driver::qemu::settings::Settings as QemuSettings;
pub use crate::driver::raw_exec::settings::Settings as RawExecSettings;
pub use crate::driver::users::UserRules;

/// Port on which servers take agents' sessions unless an address names another.
pub const DEFAULT_SERVER_PORT: u16 = 4647;

/// Settings of one client agent.
#[derive(Debug, Clone)]
pub struct Options {
    /// Where the agent remembers what it runs and who it is.
    pub state_dir: PathBuf,
    /// Where allocations have their directories.
    pub alloc_dir: PathBuf,
    /// Servers to join, `host` or `host:port`; the port is [`DEFAULT_SERVER_PORT`] unless given, and a name may
    /// stand for many addresses.
    pub servers: Vec<String>,
    /// Name of the node; the host's name when empty.
    pub name: String,
    /// Datacenter of the node.
    pub datacenter: String,
    /// Region of the node.
    pub region: String,
    /// Class of the node; free text.
    pub node_class: String,
    /// Pool of the node.
    pub node_pool: String,
    /// Free metadata, `${meta.KEY}` in job files.
    pub meta: BTreeMap<String, String>,
    /// `host:port` under which this agent's HTTP server is reached.
    pub http_advertise: String,
    /// CPU of the node, MHz, instead of what is measured.
    pub cpu_total_compute: Option<i64>,
    /// Memory of the node, MiB, instead of what is measured.
    pub memory_total_mb: Option<i64>,
    /// Disk of the node, MiB, instead of what is measured.
    pub disk_total_mb: Option<i64>,
    /// Free disk of the node, MiB, which it offers in place of all of it.
    pub disk_free_mb: Option<i64>,
    /// Speed of its network, Mbit/s.
    pub network_mbits: Option<i64>,
    /// The only cores that tasks get; all when empty.
    pub reservable_cores: BTreeSet<u16>,
    /// Take jobs whose services have `provider = "nomad"`.
    pub service_discovery: bool,
    /// When ended allocations are removed; without limits they stay until the servers forget them.
    pub gc: Option<crate::gc::GcLimits>,
    /// What of the node is not for tasks.
    pub reserved: ReservedResources,
    /// Directories that jobs may mount, by name.
    pub host_volumes: BTreeMap<String, HostVolume>,
    /// Where those are that operators make at run time.
    pub volumes: crate::VolumeSettings,
    /// Allocations that the node takes at a time; 0 for any number.
    pub max_allocs: u32,
    /// Named networks that ports can be opened on.
    pub host_networks: BTreeMap<String, HostNetwork>,
    /// Lowest port that the scheduler may choose.
    pub min_dynamic_port: u16,
    /// Highest port that the scheduler may choose.
    pub max_dynamic_port: u16,
    /// Network interface that tasks are reached on; the first with an address unless given.
    pub network_interface: Option<String>,
    /// Where groups with a bridge network live.
    pub bridge_network: BridgeNetwork,
    /// Offer the `raw_exec` driver, which runs commands without any isolation.
    pub raw_exec_enabled: bool,
    /// What it is allowed.
    pub raw_exec: RawExecSettings,
    /// Users that tasks may not run as.
    pub users: UserRules,
    /// The `exec` driver.
    pub exec: ExecSettings,
    /// The `java` driver.
    pub java: JavaOptions,
    /// The `qemu` driver.
    pub qemu: QemuOptions,
    /// Networks that CNI plugins make.
    pub cni: crate::cni::Settings,
    /// Control group that those of tasks lie in.
    pub cgroup_parent: String,
    /// Run commands beside tasks for those who may ask for it.
    pub remote_exec: bool,
    /// The `docker` driver.
    pub docker: DockerSettings,
    /// Offer the `mock_driver`, which runs nothing.
    pub mock_driver_enabled: bool,
    /// How files of tasks are made from templates.
    pub templates: runtime::config::Template,
    /// Longest time that a task gets between its kill signal and SIGKILL, ns.
    pub max_kill_timeout_ns: i64,
    /// The program that is run as `<exe> supervisor <spec.json>` for every task.
    pub supervisor_exe: PathBuf,
    /// How much an artifact may be and how long it may take.
    pub artifact_limits: artifact::Limits,
    /// Variables of the agent that processes which fetch artifacts get.
    pub artifact_variables: Vec<String>,
    /// Development mode: loopback addresses, and tasks end with the agent.
    pub dev: bool,
    /// Version that `${attr.nomad.version}` shows, a plain `x.y.z`.
    pub compat_version: String,
    /// Status updates are gathered for this long before they are sent, ms.
    pub status_gather_ms: u64,
    /// Pause between two looks at what allocations take of the disk, ms.
    pub disk_look_ms: u64,
    /// How long measurements of the host and for metrics are used again.
    pub collection_interval: Duration,
    /// First pause before the servers are tried again, ms; it doubles up to `reconnect_max_ms`.
    pub reconnect_min_ms: u64,
    /// Longest pause before the servers are tried again, ms.
    pub reconnect_max_ms: u64,
}

/// A network of the Docker engine.
#[derive(Debug, Clone, Default)]
pub struct BridgeNetwork {
    /// Its name; the engine's usual network when empty. It is made where it is missing.
    pub name: String,
    /// Addresses of a network that is made, such as `172.26.64.0/20`; the engine chooses when empty.
    pub subnet: String,
}

/// The `java` driver. Off by default, since looking for Java starts it.
#[derive(Debug, Clone, Default)]
pub struct JavaOptions {
    /// Offer it where Java is installed.
    pub enabled: bool,
    /// How its tasks are isolated.
    pub isolation: ExecSettings,
}

/// The `qemu` driver. Off by default, since looking for the emulator starts it.
#[derive(Debug, Clone, Default)]
pub struct QemuOptions {
    /// Offer it where the emulator is installed.
    pub enabled: bool,
    /// What its tasks are allowed.
    pub settings: QemuSettings,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            state_dir: PathBuf::from("/var/lib/drover/client"),
            alloc_dir: PathBuf::from("/var/lib/drover/alloc"),
            servers: vec!["127.0.0.1".to_owned()],
            name: String::new(),
            datacenter: "dc1".to_owned(),
            region: "global".to_owned(),
            node_class: String::new(),
            node_pool: "default".to_owned(),
            meta: BTreeMap::new(),
            http_advertise: "127.0.0.1:4646".to_owned(),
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
            volumes: crate::VolumeSettings::default(),
            max_allocs: 0,
            host_networks: BTreeMap::new(),
            min_dynamic_port: 20_000,
            max_dynamic_port: 32_000,
            network_interface: None,
            bridge_network: BridgeNetwork::default(),
            raw_exec_enabled: false,
            raw_exec: RawExecSettings::default(),
            users: UserRules::default(),
            exec: ExecSettings::default(),
            java: JavaOptions::default(),
            qemu: QemuOptions::default(),
            cni: Default::default(),
            cgroup_parent: "nomad.slice".to_owned(),
            remote_exec: true,
            docker: DockerSettings::default(),
            mock_driver_enabled: false,
            templates: Default::default(),
            max_kill_timeout_ns: 30_000_000_000,
            supervisor_exe: PathBuf::from("/proc/self/exe"),
            artifact_limits: artifact::Limits::default(),
            artifact_variables: Vec::new(),
            dev: false,
            compat_version: runtime::COMPAT_VERSION.to_owned(),
            status_gather_ms: 25,
            disk_look_ms: 30_000,
            collection_interval: Duration::from_secs(1),
            reconnect_min_ms: 100,
            reconnect_max_ms: 5_000,
        }
    }
}
