//! The DNS settings that a driver gives a task, and the `resolv.conf` that holds them.

use std::net::IpAddr;

use driver_options::docker::values::{fits_one_line, is_dns_server};

use crate::{TaskConfig, TaskNetwork};

const MACHINE: &str = "/etc/resolv.conf";
/// The resolvers that systemd-resolved asks.
const UPSTREAM: &str = "/run/systemd/resolve/resolv.conf";

/// A group's DNS settings; empty if it has none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Dns {
    pub servers: Vec<String>,
    pub searches: Vec<String>,
    pub options: Vec<String>,
}

/// A setting that a resolver would skip or misread in silence.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum InvalidDns {
    #[error("the DNS server {0:?} is not an IP address")]
    Server(String),
    #[error("the DNS search domain or option {0:?} has an unknown variable or a line break")]
    Word(String),
    #[error("network.hostname {0:?} has a line break or another control character")]
    Hostname(String),
}

/// Checks that `/etc/hosts` can hold the host name of a group's network.
pub(crate) fn check_hostname(name: &str) -> Result<(), InvalidDns> {
    if fits_one_line(name) { Ok(()) } else { Err(InvalidDns::Hostname(name.to_owned())) }
}

impl Dns {
    /// Checks that `resolv.conf` can hold the settings.
    pub(crate) fn check(&self) -> Result<(), InvalidDns> {
        if let Some(server) = self.servers.iter().find(|server| !is_dns_server(server)) {
            return Err(InvalidDns::Server(server.clone()));
        }
        let mut words = self.searches.iter().chain(&self.options);
        let broken = words.find(|word| word.contains("${") || !fits_one_line(word));
        broken.map_or(Ok(()), |word| Err(InvalidDns::Word(word.clone())))
    }

    /// The group's settings. What they leave out comes from the plugins of its network.
    pub(crate) fn of_task(task: &TaskConfig) -> Self {
        match &task.network {
            TaskNetwork::Shared(network) => task.dns.or(&network.dns),
            TaskNetwork::Host => task.dns.clone(),
        }
    }

    /// Takes each empty part from `other`.
    pub(crate) fn or(&self, other: &Dns) -> Self {
        let or = |own: &[String], other: &[String]| if own.is_empty() { other } else { own }.to_vec();
        Dns {
            servers: or(&self.servers, &other.servers),
            searches: or(&self.searches, &other.searches),
            options: or(&self.options, &other.options),
        }
    }

    /// The machine's settings. A network of its own does not reach a resolver on the machine's loopback interface.
    pub(crate) fn of_machine(own_network: bool) -> Self {
        let usual = Dns::read(MACHINE);
        let local = |server: &String| server.parse().is_ok_and(|address: IpAddr| address.is_loopback());
        if own_network && usual.servers.iter().all(local) { Dns::read(UPSTREAM).or(&usual) } else { usual }
    }

    #[expect(clippy::disallowed_methods, reason = "the file is the machine's")]
    fn read(path: &str) -> Self {
        Dns::parse(&std::fs::read_to_string(path).unwrap_or_default())
    }

    fn parse(text: &str) -> Self {
        let values = |key: &str| {
            let lines = text.lines().map(str::split_whitespace);
            let found = lines.filter_map(|mut words| (words.next() == Some(key)).then_some(words));
            found.flatten().map(str::to_owned).collect()
        };
        Dns { servers: values("nameserver"), searches: values("search"), options: values("options") }
    }

    /// The content of `resolv.conf`.
    pub(crate) fn text(&self) -> String {
        let mut text = String::new();
        // A single dot means no search domains.
        if !self.searches.is_empty() && self.searches != ["."] {
            text.push_str(&format!("search {}\n", self.searches.join(" ")));
        }
        for server in &self.servers {
            text.push_str(&format!("nameserver {server}\n"));
        }
        if !self.options.is_empty() {
            text.push_str(&format!("options {}\n", self.options.join(" ")));
        }
        text
    }
}

/// The name servers of the machine.
pub fn machine_resolvers() -> Vec<IpAddr> {
    Dns::read(MACHINE).servers.iter().filter_map(|server| server.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unset_dns_settings_come_from_the_host() {
        let machine =
            Dns::parse("# by hand\nnameserver 10.0.0.1\nnameserver 10.0.0.2\nsearch corp\noptions edns0\n");
        let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        let own = Dns { servers: texts(&["1.1.1.1"]), searches: texts(&["."]), options: Vec::new() };
        assert_eq!(own.or(&machine).text(), "nameserver 1.1.1.1\noptions edns0\n");
        let own = Dns { options: texts(&["ndots:2"]), ..Dns::default() };
        let expected = "search corp\nnameserver 10.0.0.1\nnameserver 10.0.0.2\noptions ndots:2\n";
        assert_eq!(own.or(&machine).text(), expected);
    }
}
