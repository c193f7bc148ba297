//! The defaults that are closed here and open in Nomad and in release 0.6.0, and which of them concern a configuration.

use std::fmt;
use std::net::IpAddr;

use super::{Config, OpenPort, Written};

const LIST_RANGES: &str = "list the other callers' ranges in trusted_networks";
const PODMAN: [&str; 2] = ["nomad-driver-podman", "podman"];

/// One such default. It prints as two sentences.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClosedDefault {
    /// What holds now, without a full stop.
    holds: &'static str,
    /// The end of the sentence "To keep that open,".
    advice: &'static str,
}

impl fmt::Display for ClosedDefault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}. To keep that open, {}.", self.holds, self.advice)
    }
}

/// Whether the default concerns the agent, what holds, the dotted key whose presence settles the matter, and the advice.
type Row = (bool, &'static str, &'static str, &'static str);

impl Config {
    /// The closed defaults that can change what this agent does, unless its files have set their keys.
    pub fn closed_defaults(&self, written: &Written) -> Vec<ClosedDefault> {
        let of_node = self.of_tasks().into_iter().chain(self.of_podman()).filter(|_| self.client.enabled);
        let rows = self.of_callers().into_iter().chain(self.of_teams()).chain(of_node);
        let open = rows.filter(|(concerns, _, key, _)| *concerns && !written.has(key));
        open.map(|(_, holds, _, advice)| ClosedDefault { holds, advice }).collect()
    }

    fn of_callers(&self) -> [Row; 5] {
        let (networks, ranges) = ("trusted_networks", LIST_RANGES);
        let listens = |own: &str, is_meant: fn(IpAddr) -> bool| {
            let words = [own, &self.bind_addr, "0.0.0.0"].into_iter().find(|words| !words.trim().is_empty());
            // A name or a template may stand for any address on the agent's machine.
            words
                .into_iter()
                .flat_map(str::split_whitespace)
                .any(|word| word.parse().ok().is_none_or(is_meant))
        };
        let beyond_loopback = |own: &str| listens(own, |ip| !ip.is_loopback());
        let on_loopback = listens(&self.addresses.http, |ip| ip.is_loopback() || ip.is_unspecified());
        let has_open_api = !(self.acl.enabled || self.tls.http && self.tls.verify_https_client);
        let discovery = &self.discovery;
        let is_exposed = |port: u16| self.client.enabled && port != 0 && !discovery.bind_addr.is_loopback();
        let has_open_consul = !self.acl.enabled && self.client.enabled && discovery.consul_port != 0;
        [
            (
                has_open_api && beyond_loopback(&self.addresses.http)
                    || has_open_consul && is_exposed(discovery.consul_port),
                OpenPort::Api.serves(),
                networks,
                ranges,
            ),
            (
                self.has_plain_rpc() && beyond_loopback(&self.addresses.rpc),
                self.acl.open_rpc_port().serves(),
                networks,
                ranges,
            ),
            (is_exposed(discovery.dns_port), OpenPort::Dns.serves(), networks, ranges),
            (
                has_open_api && !self.tls.http && on_loopback || has_open_consul,
                "Without ACLs, an agent's API serves no foreign host name on loopback, such as that of a reverse proxy",
                "trusted_hosts",
                "list those names in trusted_hosts",
            ),
            (
                self.has_plain_rpc() && self.acl.enabled,
                "With ACLs and without TLS, RPC serves only root and the server's own user on its machine",
                "trusted_users",
                "list the other agents' users in trusted_users",
            ),
        ]
    }

    fn of_teams(&self) -> [Row; 3] {
        let has_names = self.server.enabled || self.discovery.dns_port != 0;
        [
            (
                has_names,
                "A service's name in DNS and in Consul's API means one namespace",
                "discovery.separate_namespaces",
                "set discovery.separate_namespaces = false on every agent",
            ),
            (
                self.acl.enabled && self.server.enabled,
                "Saving a backup needs the capability snapshot-save, and not only operator:write",
                "acl.explicit_snapshot_save",
                "set acl.explicit_snapshot_save = false",
            ),
            (
                // A client agent follows its servers, whatever its own block says.
                self.acl.enabled || !self.server.enabled,
                "With ACLs, metrics name jobs and namespaces only to a token that may read them",
                "telemetry.public_job_metrics",
                "set telemetry.public_job_metrics = true",
            ),
        ]
    }

    fn of_tasks(&self) -> [Row; 7] {
        let client = &self.client;
        let has_interface = !client.network_interface.is_empty();
        let lists_qemu = |option: &str| client.options.get(option).map(|list| list.contains("qemu"));
        let offered_qemu =
            lists_qemu("driver.denylist") != Some(true) && lists_qemu("driver.allowlist") != Some(false);
        [
            (
                true,
                "Tasks other than raw_exec's get of the agent's environment only PATH, the locale, the time zone and proxies without a password",
                "client.options.env.allowlist",
                "list the other names in the client option env.allowlist",
            ),
            (
                !client.artifact.disable_file_sources,
                "Artifacts have no file sources",
                "client.artifact.file_source_dirs",
                "list their directories in client.artifact.file_source_dirs",
            ),
            (
                offered_qemu && !self.plugin.contains_key("qemu"),
                "The driver qemu is off",
                "plugin.qemu",
                "add the block plugin \"qemu\" {}",
            ),
            (
                has_interface && client.host_network.is_empty(),
                "A bridge's port is open only on the address of network_interface",
                "client.bind_wildcard_default_host_network",
                "set client.bind_wildcard_default_host_network = true",
            ),
            (
                has_interface || self.tls.managed,
                if client.bind_wildcard_default_host_network == Some(true) && has_interface {
                    "A task's port on a private address refuses callers with a public one, unless a bridge holds it"
                } else {
                    "A task's port on a private address refuses callers with a public one"
                },
                "client.guard_private_ports",
                "give the job's port host_network = \"public\" and the node such a block, or set client.guard_private_ports = false",
            ),
            (
                true,
                "Containers and tasks in a bridge cannot call the cloud's metadata service",
                "client.allow_cloud_metadata",
                "set client.allow_cloud_metadata = true",
            ),
            (
                true,
                "No job gets a port on which a daemon of the machine listens",
                "client.reserve_listening_ports",
                "set client.reserve_listening_ports = false",
            ),
        ]
    }

    fn of_podman(&self) -> [Row; 3] {
        let block = PODMAN.iter().find_map(|name| self.plugin.get(*name)).map(|plugin| &plugin.config);
        let lacks = |key: &str| block.is_some_and(|block| !block.contains_key(key));
        let has_volumes_key = block
            .and_then(|block| block.get("volumes"))
            .is_some_and(|volumes| volumes.to_string().contains("enabled"));
        [
            (
                lacks("allow_privileged"),
                "Podman runs no privileged container",
                "allow_privileged",
                "set allow_privileged = true in its plugin block",
            ),
            (
                block.is_some() && !has_volumes_key,
                "Podman mounts no path of the machine",
                "volumes.enabled",
                "set volumes { enabled = true } in its plugin block",
            ),
            (
                lacks("allow_caps"),
                "Podman allows only Docker's capabilities",
                "allow_caps",
                "set allow_caps = [\"all\"] in its plugin block",
            ),
        ]
    }
}

#[cfg(test)]
mod tests {
    const SERVER: &str = "server { enabled = true }\n";
    const NODE: &str = "client { enabled = true }\n";

    fn named(text: &str) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        let loaded = crate::load(&[file.path().to_owned()], false).unwrap();
        Vec::from_iter(loaded.config.closed_defaults(&loaded.written).iter().map(ToString::to_string))
            .join("\n")
    }

    #[test]
    fn a_default_is_named_until_its_key_is_set_or_it_cannot_matter() {
        let tls = "tls { rpc = true }";
        for (base, words, settling) in [
            (SERVER, "an agent's API serves only", "trusted_networks = [\"192.0.2.0/24\"]"),
            (SERVER, "an agent's API serves only", "bind_addr = \"127.0.0.1\""),
            (SERVER, "an agent's API serves only", "acl { enabled = true }"),
            (SERVER, "Without TLS, a server's RPC", tls),
            (SERVER, "trusted_hosts", "bind_addr = \"10.0.0.1\""),
            (SERVER, "separate_namespaces", "discovery { separate_namespaces = false }"),
            (&format!("{SERVER}acl {{ enabled = true }}\n"), "serves only its own machine", tls),
            (
                &format!("{SERVER}acl {{ enabled = true }}\n"),
                "snapshot-save",
                "acl { explicit_snapshot_save = true }",
            ),
            (
                &format!("{NODE}client {{ network_interface = \"eth1\" }}\n"),
                "host_network = \"public\"",
                "client { guard_private_ports = false }",
            ),
            (NODE, "public_job_metrics", "telemetry { public_job_metrics = true }"),
            (NODE, "env.allowlist", "client { options { \"env.allowlist\" = \"A\" } }"),
            (NODE, "file_source_dirs", "client { artifact { file_source_dirs = [\"/srv\"] } }"),
            (NODE, "qemu", "plugin \"qemu\" {}"),
            (NODE, "qemu", "client { options { \"driver.denylist\" = \"qemu\" } }"),
            (NODE, "allow_cloud_metadata", "client { allow_cloud_metadata = false }"),
            (NODE, "reserve_listening_ports", "client { reserve_listening_ports = false }"),
            (
                &format!("{NODE}client {{ network_interface = \"eth1\" }}\n"),
                "bind_wildcard",
                "client { bind_wildcard_default_host_network = true }",
            ),
            (
                &format!("{NODE}plugin \"podman\" {{}}\n"),
                "Podman mounts",
                "plugin \"podman\" { config { volumes { enabled = true } } }",
            ),
        ] {
            assert!(named(base).contains(words), "{words} is missing in {}", named(base));
            assert!(!named(&format!("{base}{settling}")).contains(words), "{words} remains after {settling}");
        }
        assert!(!named(SERVER).contains("env.allowlist") && !named(NODE).contains("Podman"));
    }
}
