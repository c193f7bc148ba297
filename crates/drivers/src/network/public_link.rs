//! Keeps the machines on the public link away from private ports.
//!
//! Linux accepts a packet for any of its addresses on any link, so an address alone closes nothing. The rules are in a
//! table of nftables that outlasts the agent, because the tasks do.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::net::IpAddr;
use std::ops::RangeInclusive;

use crate::firewall::changes::Changes;
use crate::firewall::{FirewallError, run};

const TABLE: &str = "inet drover-private";

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rules {
    pub public_devices: BTreeSet<String>,
    /// The bridges and the private link. Bridges need forwarding, which would make the machine a router into them.
    pub private_devices: BTreeSet<String>,
    pub private_addresses: BTreeSet<IpAddr>,
    /// The ports of tasks. Other ports, such as those of SSH and of the agent, are not Drover's to close.
    pub ports: Vec<RangeInclusive<u16>>,
    /// The addresses of the cluster's machines, some of which may have no other way here.
    pub machines: BTreeSet<IpAddr>,
}

#[derive(Default)]
pub struct Guard {
    changes: Changes,
    /// The rules that were written last, and how nft has listed them.
    written: Option<(Rules, String)>,
}

impl Guard {
    /// Writes the rules unless they are in force.
    ///
    /// # Errors
    /// `nft` is missing, or refuses them.
    pub async fn keep(&mut self, rules: Rules) -> Result<(), FirewallError> {
        if let Some((written, listed)) = &self.written
            && *written == rules
            && (!self.changes.take().await || list().await.is_ok_and(|now| now == *listed))
        {
            return Ok(());
        }
        self.written = None;
        run("nft", &["--file", "-"], &rules.script()).await?;
        self.written = Some((rules, list().await?));
        Ok(())
    }
}

/// # Errors
/// The table exists, and `nft` refuses to delete it.
pub async fn remove() -> Result<(), FirewallError> {
    if list().await.is_err() {
        return Ok(());
    }
    run("nft", &[&format!("delete table {TABLE}")], "").await.map(drop)
}

async fn list() -> Result<String, FirewallError> {
    run("nft", &[&format!("list table {TABLE}")], "").await
}

impl Rules {
    /// Replaces the table in one step.
    fn script(&self) -> String {
        let quoted = |devices: &BTreeSet<String>| joined(devices.iter().map(|device| format!("{device:?}")));
        let ports = self.ports.iter().map(|ports| format!("{}-{}", ports.start(), ports.end()));
        let mut rules = vec![
            format!("iifname != {{ {} }} accept", quoted(&self.public_devices)),
            "ct state established,related accept".to_owned(),
            // IPsec delivers a private network's packets on the public device.
            "meta ipsec exists accept".to_owned(),
            "ip daddr != { 10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16 } accept".to_owned(),
            "ip6 daddr != fc00::/7 accept".to_owned(),
        ];
        for (family, is_ipv4) in [("ip", true), ("ip6", false)] {
            let of_family = |all: &BTreeSet<IpAddr>| {
                Some(joined(all.iter().filter(|address| address.is_ipv4() == is_ipv4)))
                    .filter(|list| !list.is_empty())
            };
            rules.extend(of_family(&self.machines).map(|list| format!("{family} saddr {{ {list} }} accept")));
            let closed = |list| {
                format!("{family} daddr {{ {list} }} meta l4proto {{ tcp, udp }} th dport @ports drop")
            };
            rules.extend(of_family(&self.private_addresses).map(closed));
        }
        rules.push(format!("fib daddr oifname {{ {} }} drop", quoted(&self.private_devices)));
        // This priority comes after the tracking of connections, and before the translation of published ports.
        format!(
            "table {TABLE}\ndelete table {TABLE}\ntable {TABLE} {{\n\
             set ports {{ type inet_service; flags interval; auto-merge; elements = {{ {} }}; }}\n\
             chain prerouting {{\ntype filter hook prerouting priority mangle;\n{}\n}}\n}}\n",
            joined(ports),
            rules.join("\n")
        )
    }
}

fn joined(items: impl Iterator<Item = impl Display>) -> String {
    Vec::from_iter(items.map(|item| item.to_string())).join(", ")
}
