//! The options of a container that have a syntax of their own. A node reads them when it creates the container.

use std::net::{IpAddr, Ipv6Addr};

use super::Options;
use crate::{ConfigError, ConfigReader};

/// The default period of the hard limit for CPU.
const CPU_PERIOD_US: i64 = 100_000;
/// In `extra_hosts`, this stands for the machine's address on the engine's default bridge.
pub const HOST_GATEWAY: &str = "host-gateway";

/// An entry of `volumes`.
pub struct Volume {
    pub source: String,
    pub target: String,
    pub mode: String,
}

impl Options {
    /// Accepts a single string too, as the engine does.
    pub fn entrypoint(&self) -> Result<Vec<String>, ConfigError> {
        self.reader.texts("entrypoint").or_else(|not_a_list| {
            let word = self.reader.text("entrypoint").map_err(|_| not_a_list)?;
            Ok(Vec::from_iter(Some(word).filter(|word| !word.is_empty())))
        })
    }

    pub fn hostname(&self) -> Result<String, ConfigError> {
        hostname(&self.reader)
    }

    pub fn volumes(&self) -> Result<Vec<Volume>, ConfigError> {
        let volume = |text: &String| {
            let mut parts = text.splitn(3, ':').map(str::to_owned);
            let (source, target) = parts.next().zip(parts.next()).ok_or_else(|| {
                self.reader
                    .invalid("volumes", format!("invalid docker volume: {text:?}; write \"SOURCE:TARGET\""))
            })?;
            Ok(Volume { source, target, mode: parts.next().unwrap_or_default() })
        };
        self.reader.texts("volumes")?.iter().map(volume).collect()
    }

    /// Each name with its soft and its hard limit. One number stands for both.
    pub fn ulimits(&self) -> Result<Vec<(String, i64, i64)>, ConfigError> {
        let limit = |(name, text): (String, String)| {
            let (soft, hard) = text.split_once(':').unwrap_or((&text, &text));
            let (soft, hard) = soft.trim().parse().ok().zip(hard.trim().parse().ok()).ok_or_else(|| {
                self.reader.invalid(
                    "ulimit",
                    format!("Malformed ulimit {name}: {text:?}; write \"SOFT:HARD\" in numbers"),
                )
            })?;
            Ok((name, soft, hard))
        };
        self.reader.map("ulimit")?.into_iter().map(limit).collect()
    }

    pub fn cpu_period_us(&self) -> Result<i64, ConfigError> {
        match self.reader.number("cpu_cfs_period")? {
            0 => Ok(CPU_PERIOD_US),
            period @ 1_000..=1_000_000 => Ok(period),
            _ => Err(self
                .reader
                .invalid("cpu_cfs_period", "invalid value for cpu_cfs_period; use 1000 to 1000000")),
        }
    }

    /// `gateway` is the address of [`HOST_GATEWAY`].
    pub fn extra_hosts(&self, gateway: &str) -> Result<Vec<(String, IpAddr)>, ConfigError> {
        let wrong =
            |text| self.reader.invalid("extra_hosts", format!("{text:?} is not of the form name:address"));
        self.reader
            .texts("extra_hosts")?
            .into_iter()
            .map(|text| host(&text, gateway).ok_or_else(|| wrong(text)))
            .collect()
    }

    /// Reads all that the creation of a container reads on every node.
    pub(crate) fn check_values(&self) -> Result<(), ConfigError> {
        const TEXTS: &[&str] = &[
            "command",
            "cpuset_cpus",
            "ipc_mode",
            "mac_address",
            "pid_mode",
            "runtime",
            "userns_mode",
            "uts_mode",
            "volume_driver",
            "work_dir",
        ];
        let reader = &self.reader;
        reader
            .options()
            .filter(|option| TEXTS.contains(option))
            .try_for_each(|option| reader.text(option).map(drop))?;
        if !reader.text("network_mode")?.is_empty() {
            reader.text("ipv4_address").and(reader.text("ipv6_address"))?;
        }
        if reader.flag("cpu_hard_limit")? {
            self.cpu_period_us()?;
        }
        self.hostname()?;
        self.entrypoint().and(self.volumes()).and(self.ulimits()).and(self.extra_hosts("::"))?;
        for mount in self.mounts.iter().filter(|mount| mount.kind == "bind") {
            let option = if reader.has("mount") { "mount" } else { "mounts" };
            propagation(&mount.propagation).map_err(|why| reader.invalid(option, why))?;
        }
        match reader.texts("dns_servers")?.iter().find(|server| !is_dns_server(server)) {
            Some(server) => Err(reader.invalid("dns_servers", format!("{server:?} is not an IP address"))),
            None => Ok(()),
        }
    }
}

/// The engine's word for the propagation of a mount.
pub fn propagation(mode: &str) -> Result<&str, String> {
    match mode {
        "host-to-task" => Ok("rslave"),
        "bidirectional" => Ok("rshared"),
        "" | "private" | "rprivate" | "slave" | "rslave" | "shared" | "rshared" => Ok(mode),
        other => Err(format!("unknown propagation mode {other:?}")),
    }
}

/// An IPv6 address may name its interface, as in `fe80::1%eth0`.
pub fn is_dns_server(text: &str) -> bool {
    match text.split_once('%') {
        Some((address, zone)) => {
            address.parse::<Ipv6Addr>().is_ok() && !zone.is_empty() && !zone.contains(char::is_whitespace)
        }
        None => text.parse::<IpAddr>().is_ok(),
    }
}

/// False for a text that would not stay on its line of `/etc/hosts` or `resolv.conf`.
pub fn fits_one_line(text: &str) -> bool {
    !text.contains(|character: char| character.is_control() && character != '\t')
}

pub(crate) fn hostname(reader: &ConfigReader) -> Result<String, ConfigError> {
    match reader.text("hostname")? {
        name if fits_one_line(&name) => Ok(name),
        name => {
            Err(reader.invalid("hostname", format!("{name:?} has a line break or another control character")))
        }
    }
}

fn host(text: &str, gateway: &str) -> Option<(String, IpAddr)> {
    let (name, address) =
        text.split_once([':', '=']).filter(|(name, _)| !name.is_empty() && fits_one_line(name))?;
    let address = if address == HOST_GATEWAY { gateway } else { address.trim_matches(['[', ']']) };
    Some((name.to_owned(), address.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extra_hosts_come_in_several_forms() {
        let address = |text| host(text, "192.0.2.1").map(|(name, address)| format!("{name} {address}"));
        assert_eq!(address("db:::1").unwrap(), "db ::1");
        assert_eq!(address("db=[fd00::1]").unwrap(), "db fd00::1");
        assert_eq!(address("machine:host-gateway").unwrap(), "machine 192.0.2.1");
        assert_eq!((address("db"), address("db:other"), address(":192.0.2.2")), (None, None, None));
        assert_eq!(address("db\n192.0.2.9 other:192.0.2.2"), None);
    }
}
