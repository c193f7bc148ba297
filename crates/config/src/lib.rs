//! The agent's configuration as types, one file per block.
//!
//! The comments on fields are the manual: the arch suite writes them into `docs/reference/configuration.md`. Loading refuses
//! unknown and unsupported keys, opens no socket and creates no directory.

mod acl;
mod address;
mod artifact;
mod audit;
mod autopilot;
mod autoscaling;
mod callers;
mod client;
mod closed_defaults;
mod consul;
mod decode;
mod discovery;
mod docker_options;
mod duration;
mod endpoint;
mod findings;
mod flags;
mod followed_address;
mod hcl;
mod ignored;
mod introduction;
mod join;
mod json;
mod limits;
mod load;
mod log_sink;
mod merge;
mod node;
mod node_cloud;
mod notifications;
mod plugin;
mod server;
mod shown;
mod snapshot_schedule;
mod telemetry;
mod template;
mod tls;
mod ui;
mod unknown_names;
mod unsupported;
mod validate;
mod vault;
mod written;

pub use acl::Acl;
pub use address::{Addresses, Advertise, Ports};
pub use artifact::{Artifacts, bytes};
pub use audit::{Audit, AuditFilter, AuditSink};
pub use autopilot::Autopilot;
pub use autoscaling::Autoscaling;
pub use callers::{Callers, NoSuchUser, OpenPort, RefusedCaller, TrustedNetwork};
pub use client::{Client, END_TASKS_WITH_AGENT, HostNetwork, HostVolume, Reserved};
pub use closed_defaults::ClosedDefault;
pub use consul::Consul;
pub use discovery::{Beside, Discovery, USUAL_CONSUL_URL};
pub use endpoint::EndpointError;
pub use flags::Overrides;
pub use followed_address::{DeviceAddresses, FollowedAddress};
pub use introduction::ClientIntroduction;
pub use join::ServerJoin;
pub use limits::Limits;
pub use load::{Loaded, load, load_all, parse, values};
pub use log_sink::{LogSink, SinkProtocol};
pub use node_cloud::NodeCloud;
pub use notifications::Notifications;
pub use plugin::Plugin;
pub use server::{PreemptionConfig, RaftTiming, SchedulerConfig, Search, Server};
pub use snapshot_schedule::SnapshotSchedule;
pub use telemetry::Telemetry;
pub use template::{Retry, Template, Wait};
pub use tls::Tls;
pub use ui::{ContentSecurityPolicy, Ui, UiLabel, UiLink};
pub use unsupported::{NO_GOSSIP, WITHOUT_EFFECT, WithoutEffect};
pub use validate::ValidateError;
pub use vault::{Vault, VaultIdentity};
pub use written::Written;

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;
use thiserror::Error;

/// An agent's whole configuration. It serializes as `config` in `/v1/agent/self`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Config {
    /// The agent's region. Servers of different regions form no cluster.
    pub region: String,
    /// The datacenter that jobs select with `datacenters`.
    pub datacenter: String,
    /// The agent's name, unique in the region. Default: the host name.
    #[serde(rename(serialize = "NodeName"))]
    pub name: String,
    /// Absolute path of the agent's data. Required except in development mode.
    pub data_dir: String,
    /// IP address to listen on: `0.0.0.0` is all of IPv4, and `::` all of both families. Default: [all, as far as that is
    /// safe](networks.md#ipv6).
    #[serde(serialize_with = "endpoint::show_bind_addr")]
    pub bind_addr: String,
    /// Entries such as `"eth0=10.0.0.1"`. When the machine has lost that address, [the agent takes the device's new
    /// one](../operate/nodes.md#change-the-ip-address-of-a-node-or-a-server). Nomad has no such key.
    #[serde(skip_serializing)]
    pub follow_addresses: Vec<FollowedAddress>,
    /// Ranges and addresses, such as `"192.0.2.0/24"`, that [may call](callers.md) the ports without ACLs or TLS, and the tasks'
    /// private ports. Nomad has no such key.
    #[serde(skip_serializing)]
    pub trusted_networks: Vec<TrustedNetwork>,
    /// Names, such as `"*.example.com"`, under which [the API is served](callers.md#host-names) beside the agent's own. With
    /// any entry, the agent refuses all other names. Nomad has no such key.
    #[serde(skip_serializing)]
    pub trusted_hosts: Vec<String>,
    /// [The machine's users](callers.md#users-of-the-machine) who may call those ports, beside root and the one who has started
    /// the agent; `"*"` is all. Nomad has no such key.
    #[serde(skip_serializing)]
    pub trusted_users: Vec<String>,
    /// `TRACE`, `DEBUG`, `INFO`, `WARN`, `ERROR` or `OFF`, in any case.
    pub log_level: String,
    /// Log lines as JSON.
    pub log_json: bool,
    /// Also append log lines to this file, or to `nomad.log` in this directory.
    pub log_file: String,
    /// Size at which the log file is rotated; 0 for no limit.
    pub log_rotate_bytes: u64,
    /// Age at which the log file is rotated. Default: 24h if another `log_rotate_*` key is set, else never.
    #[serde(deserialize_with = "duration::deserialize", serialize_with = "duration::as_text")]
    pub log_rotate_duration: Duration,
    /// Rotated files that are kept; 0 for all, -1 for none.
    pub log_rotate_max_files: i64,
    /// Each log line names the place in Drover's source that has written it.
    pub log_include_location: bool,
    /// Also send log lines to syslog, with the tag `drover`. Lines that it does not take are lost to it.
    pub enable_syslog: bool,
    /// Their facility, such as `DAEMON` or `LOCAL3`.
    #[serde(deserialize_with = "facility")]
    pub syslog_facility: String,
    /// The Unix socket at which syslog takes datagrams. Nomad has no such key.
    #[serde(skip_serializing)]
    pub syslog_socket: String,
    /// On SIGINT, a server leaves the cluster until its next start. A client agent follows `client.drain_on_shutdown`.
    #[serde(rename(serialize = "LeaveOnInt"))]
    pub leave_on_interrupt: bool,
    /// The same on SIGTERM.
    #[serde(rename(serialize = "LeaveOnTerm"))]
    pub leave_on_terminate: bool,
    /// A server serves `/v1/agent/host` and `/v1/agent/pprof/cmdline` even without access control.
    pub enable_debug: bool,
    /// Headers added to every response of the HTTP API.
    #[serde(rename(serialize = "HTTPAPIResponseHeaders"))]
    pub http_api_response_headers: BTreeMap<String, String>,
    /// Ports to listen on; 0 lets the kernel choose.
    pub ports: Ports,
    /// Addresses to listen on in place of `bind_addr`.
    pub addresses: Addresses,
    /// The `host` or `host:port` at which others reach this agent.
    #[serde(rename(serialize = "AdvertiseAddrs"))]
    pub advertise: Advertise,
    /// The server's settings.
    pub server: Server,
    /// The health of servers, and the removal of dead ones. The first leader with this block stores it, unless an
    /// operator has stored other settings. After that, use `operator autopilot set-config`.
    pub autopilot: Autopilot,
    /// The client agent's settings.
    pub client: Client,
    /// Settings of task drivers, by driver name.
    #[serde(rename(serialize = "Plugins"))]
    pub plugin: BTreeMap<String, Plugin>,
    /// DNS and Consul's read API on a client agent. Nomad has no such block.
    pub discovery: Discovery,
    /// A real Consul.
    #[serde(skip_serializing)]
    pub consul: Consul,
    /// Secrets for tasks.
    pub vault: Vault,
    /// Encryption and certificates.
    #[serde(rename(serialize = "TLSConfig"))]
    pub tls: Tls,
    /// The audit log.
    pub audit: Audit,
    /// The web interface.
    #[serde(rename(serialize = "UI"))]
    pub ui: Ui,
    /// Metrics.
    pub telemetry: Telemetry,
    /// Limits on callers. Each agent counts for itself.
    pub limits: Limits,
    /// Access control.
    #[serde(rename(serialize = "ACL"))]
    pub acl: Acl,
    /// Whether the agent was started with `-dev`: it keeps nothing beyond its own end.
    #[serde(skip_deserializing)]
    pub dev_mode: bool,
}

impl Default for Config {
    fn default() -> Self {
        Config {
            region: "global".to_owned(),
            datacenter: "dc1".to_owned(),
            name: String::new(),
            data_dir: String::new(),
            bind_addr: String::new(),
            follow_addresses: Vec::new(),
            trusted_networks: Vec::new(),
            trusted_hosts: Vec::new(),
            trusted_users: Vec::new(),
            log_level: "INFO".to_owned(),
            log_json: false,
            log_file: String::new(),
            log_rotate_bytes: 0,
            log_rotate_duration: Duration::ZERO,
            log_rotate_max_files: 0,
            log_include_location: false,
            enable_syslog: false,
            syslog_facility: "LOCAL0".to_owned(),
            syslog_socket: "/dev/log".to_owned(),
            leave_on_interrupt: false,
            leave_on_terminate: false,
            enable_debug: false,
            http_api_response_headers: BTreeMap::new(),
            ports: Ports::default(),
            addresses: Addresses::default(),
            advertise: Advertise::default(),
            server: Server::default(),
            autopilot: Autopilot::default(),
            client: Client::default(),
            plugin: BTreeMap::new(),
            discovery: Discovery::default(),
            consul: Consul::default(),
            vault: Vault::default(),
            tls: Tls::default(),
            audit: Audit::default(),
            ui: Ui::default(),
            telemetry: Telemetry::default(),
            limits: Limits::default(),
            acl: Acl::default(),
            dev_mode: false,
        }
    }
}

impl Config {
    /// The settings of `agent -dev`: server and client on 127.0.0.1 with `raw_exec`.
    pub fn dev() -> Config {
        let mut config = load::decode(&load::dev_tree(), std::path::Path::new("dev.hcl"))
            .expect("dev.hcl is part of the program and a test decodes it");
        config.dev_mode = true;
        config
    }

    /// The agent's name: `name`, or the host name when it is empty.
    pub fn node_name(&self) -> String {
        if self.name.is_empty() { host_name() } else { self.name.clone() }
    }

    /// Directory of the server's state: `server.data_dir` or `<data_dir>/server`.
    pub fn server_dir(&self) -> PathBuf {
        self.directory(&self.server.data_dir, "server")
    }

    /// Directory of the client agent's state: `client.state_dir` or `<data_dir>/client`.
    pub fn client_state_dir(&self) -> PathBuf {
        self.directory(&self.client.state_dir, "client")
    }

    /// Directory of the allocations: `client.alloc_dir` or `<data_dir>/alloc`.
    pub fn alloc_dir(&self) -> PathBuf {
        self.directory(&self.client.alloc_dir, "alloc")
    }

    fn directory(&self, set: &str, below: &str) -> PathBuf {
        if set.is_empty() { PathBuf::from(&self.data_dir).join(below) } else { PathBuf::from(set) }
    }

    /// Whether the driver `raw_exec` may be used: its plugin block decides, then the older client option.
    pub fn raw_exec_enabled(&self) -> bool {
        if let Some(enabled) = self.plugin.get("raw_exec").and_then(Plugin::enabled) {
            return enabled;
        }
        let option = self.client.options.get("driver.raw_exec.enable");
        option.is_some_and(|v| gotext::strconv::parse_bool(v) == Ok(true))
    }
}

/// Why configuration could not be loaded.
#[derive(Debug, Error)]
pub enum ConfigError {
    /// A file or directory could not be read.
    #[error("reading {}: {source}", .file.display())]
    Read { file: PathBuf, source: std::io::Error },
    /// The file is neither UTF-8 nor UTF-16.
    #[error("{}: {source}", .file.display())]
    Encoding { file: PathBuf, source: gotext::text_file::EncodingError },
    /// The file exceeds the size limit.
    #[error("{}: {size} bytes, more than the {limit} a configuration file may have", .file.display())]
    TooLarge {
        file: PathBuf,
        /// Its size in bytes.
        size: u64,
        /// The limit in bytes.
        limit: u64,
    },
    /// There are more files than the limit.
    #[error("more than {limit} configuration files")]
    TooMany { limit: usize },
    /// Neither HCL nor JSON.
    #[error("{}:{line}: {message}", .file.display())]
    Syntax {
        file: PathBuf,
        /// The line, from 1.
        line: u32,
        message: String,
    },
    /// A key that does not exist.
    #[error("{}: unexpected key {key}{}", place(.file, *.line), in_block(.block))]
    UnknownKey {
        file: PathBuf,
        /// The line, or 0 when it is not known.
        line: u32,
        key: String,
        /// The blocks around it, joined by dots; empty at the top.
        block: String,
    },
    /// A value of the wrong type or form.
    #[error("{}: {key}: {message}", place(.file, *.line))]
    Invalid {
        file: PathBuf,
        /// The line, or 0 when it is not known.
        line: u32,
        /// The key with the blocks around it, joined by dots.
        key: String,
        message: String,
    },
    /// A wrong value of one of Docker's keys in `client.options`.
    #[error("client.options: {option:?} cannot be {text:?}: {why}")]
    DockerOption { option: &'static str, text: String, why: &'static str },
    /// A block of Nomad's that would change the agent's behaviour and is not supported.
    #[error("{}: {what} is not supported yet", .file.display())]
    Unsupported {
        file: PathBuf,
        /// Block and key, joined by dots.
        what: String,
    },
}

pub fn host_name() -> String {
    match nix::unistd::gethostname() {
        Ok(name) if !name.is_empty() => name.to_string_lossy().into_owned(),
        _ => "localhost".to_owned(),
    }
}

fn facility<'de, D: serde::Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    let name = String::deserialize(from)?;
    match runtime::trace::parse_facility(&name) {
        Some(_) => Ok(name),
        None => Err(serde::de::Error::custom(format!("{name:?} is not a facility such as LOCAL0"))),
    }
}

fn place(file: &std::path::Path, line: u32) -> String {
    if line == 0 { file.display().to_string() } else { format!("{}:{line}", file.display()) }
}

fn in_block(block: &str) -> String {
    if block.is_empty() { String::new() } else { format!(" in block {block}") }
}

#[cfg(test)]
mod tests;
