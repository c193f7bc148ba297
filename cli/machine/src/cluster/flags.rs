//! The flags that `cluster init` and `cluster join` share.

use commands::flags;
use config::Config;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

flags! {
    pub(super) struct MachineFlags {
        /// The machine's name in the cluster. Default: its host name
        pub(super) name: Option<String> = value("name"),
        /// The address of this machine at which the others reach it. Default: detected
        pub(super) advertise: Option<IpAddr> = value("ip"),
        /// The datacenter that jobs can select. Default dc1
        pub(super) datacenter: Option<String> = value("name"),
        /// A further DNS name or IP address for a server's certificate. May be repeated
        pub(super) additional_name: Vec<String> = value("name"),
        /// Where agent.hcl is written. Default /etc/drover
        pub(super) config_dir: Option<PathBuf> = value("path"),
        /// Where the agent keeps its data and its keys. Default /var/lib/drover
        pub(super) data_dir: Option<PathBuf> = value("path"),
        /// Where a server writes the hourly backups. Default /var/backups/drover
        pub(super) backup_dir: Option<PathBuf> = value("path"),
        /// The port of the API. Default 4646
        pub(super) http_port: Option<u16> = value("port"),
        /// A server's port for other machines. Default 4647
        pub(super) rpc_port: Option<u16> = value("port"),
        /// A server's second such port. Default 4648
        pub(super) serf_port: Option<u16> = value("port"),
        /// A node's port for service DNS, on loopback; 0 turns it off. Default 8600
        pub(super) dns_port: Option<u16> = value("port"),
        /// Print the command that starts the agent instead of starting its systemd unit
        pub(super) no_start: bool,
        /// How long to wait for the started agent to be in the cluster. Default 1m
        pub(super) timeout: Option<Duration> = value("duration"),
    }
}

impl MachineFlags {
    /// The given flags to which the configuration says something else.
    pub(super) fn contradicted_by(&self, config: &Config) -> Vec<&'static str> {
        let text = |flag: &Option<String>, value: &str| flag.as_ref().is_some_and(|flag| flag != value);
        let port = |flag: Option<u16>, value: u16| flag.is_some_and(|flag| flag != value);
        let path = |flag: &Option<PathBuf>, value: &str| {
            flag.as_ref().is_some_and(|flag| absolute(flag) != Path::new(value))
        };
        let (is_server, backups) = (config.server.enabled, config.server.snapshot_schedule.as_ref());
        let has_names = self.additional_name.iter().all(|name| config.tls.additional_names.contains(name));
        let flags = [
            ("-name", text(&self.name, &config.name)),
            (
                "-advertise",
                self.advertise.is_some_and(|ip| Some(ip) != super::network::advertised(config).ok()),
            ),
            ("-datacenter", text(&self.datacenter, &config.datacenter)),
            ("-additional-name", is_server && !has_names),
            ("-data-dir", path(&self.data_dir, &config.data_dir)),
            ("-backup-dir", is_server && path(&self.backup_dir, backups.map_or("", |backups| &backups.path))),
            ("-http-port", port(self.http_port, config.ports.http)),
            ("-rpc-port", is_server && port(self.rpc_port, config.ports.rpc)),
            ("-serf-port", is_server && port(self.serf_port, config.ports.serf)),
            ("-dns-port", config.client.enabled && port(self.dns_port, config.discovery.dns_port)),
        ];
        flags.into_iter().filter(|(_, differs)| *differs).map(|(flag, _)| flag).collect()
    }
}

/// The absolute path of a flag or of its default.
pub(super) fn dir_or(flag: Option<&Path>, default: &str) -> PathBuf {
    absolute(flag.unwrap_or(Path::new(default)))
}

/// Without a working directory the path stays relative, which the configuration's check refuses.
fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}
