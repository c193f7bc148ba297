//! Tells the firewall rules of an attachment from all others, and plans how to put them back.
//!
//! Calling the plugins again would not do: they insert their jumps in front of the operator's rules.

use std::collections::{BTreeMap, BTreeSet};

use sorting::Inserted;

use super::{Settings, forwarding};
use crate::firewall::{Firewall, Rule, Table};

pub(crate) const FORWARD: &str = "CNI-FORWARD";
const PORTS: &str = "CNI-HOSTPORT-DNAT";
const MASQUERADE: &str = "CNI-HOSTPORT-MASQ";
const MARK: &str = "CNI-HOSTPORT-SETMARK";

/// The rules that the standard plugins have made for the allocation of this id, with those that lead to them.
pub(super) fn of(firewall: &Firewall, id: &str, addresses: &[&str], settings: &Settings) -> Vec<Rule> {
    let names_address = |word: &str| word.split_once('/').is_some_and(|(ip, _)| addresses.contains(&ip));
    let is_named = |rule: &Rule| match rule.chain.as_str() {
        FORWARD => rule.target() == "ACCEPT" && rule.text.split(' ').any(names_address),
        _ => rule.text.contains(id) && is_private(rule.target()),
    };
    let named: Vec<_> = firewall.rules.iter().filter(|rule| is_named(rule)).collect();
    let is_needed = |rule: &&Rule| {
        let mut named = named.iter().filter(|own| own.table == rule.table);
        let serves = match (rule.chain.as_str(), rule.target()) {
            ("FORWARD", FORWARD) => FORWARD,
            _ if calls_operator(rule) || accepts_bridge(rule, settings) => FORWARD,
            ("PREROUTING" | "OUTPUT", PORTS) | ("POSTROUTING", MASQUERADE) | (MASQUERADE | MARK, _) => PORTS,
            (chain, _) => return named.any(|own| own == rule || own.target() == chain),
        };
        named.any(|own| own.chain == serves)
    };
    let mut seen = BTreeSet::new();
    firewall.rules.iter().filter(is_needed).filter(|rule| seen.insert(*rule)).cloned().collect()
}

/// True for the rule of [`forwarding::accept`]. Nomad and Drover 0.5 put it into the operator's chain.
pub(crate) fn accepts_bridge(rule: &Rule, settings: &Settings) -> bool {
    let text = |subnet: ipnet::IpNet| format!("-d {} -o {} -j ACCEPT", subnet.trunc(), settings.bridge);
    let is_for = |subnet: &&str| subnet.parse().is_ok_and(|subnet| rule.text == text(subnet));
    [FORWARD, forwarding::CHAIN].contains(&rule.chain.as_str()) && settings.subnets().iter().any(is_for)
}

/// True for the jump to the chain that the `firewall` plugin leaves to the operator.
pub(crate) fn calls_operator(rule: &Rule) -> bool {
    rule.chain == FORWARD && rule.text.contains("CNI firewall plugin admin overrides")
}

/// True for a chain of one allocation, whose name ends in a hash.
fn is_private(chain: &str) -> bool {
    let is_hash = |end: &str| end.len() > 16 && end.bytes().all(|byte| byte.is_ascii_hexdigit());
    chain.starts_with("CNI-") && chain.rsplit('-').next().is_some_and(is_hash)
}

/// The commands that add what is missing of `wanted`. They remove no rule of the operator.
pub(crate) fn repair(firewall: &Firewall, wanted: &[&Rule]) -> BTreeMap<Table, Vec<String>> {
    let mut present: BTreeSet<&Rule> = firewall.rules.iter().inserted();
    let (mut chains, mut emptied) = (firewall.chains.clone(), BTreeSet::new());
    let mut plan = BTreeMap::<_, Vec<_>>::new();
    for rule in wanted.iter().filter(|rule| !present.contains(**rule)) {
        let commands = plan.entry(rule.table.clone()).or_default();
        for chain in [rule.chain.as_str(), rule.target()] {
            let is_made = chain.starts_with("CNI-") || chain == forwarding::CHAIN || calls_operator(rule);
            if is_made && chains.insert((rule.table.clone(), chain.to_owned())) {
                commands.push(format!("-N {chain}"));
            }
        }
        // The order within such a chain matters, so all of it is written again.
        if is_private(&rule.chain) && emptied.insert((&rule.table, &rule.chain)) {
            commands.push(format!("-F {}", rule.chain));
        }
    }
    present.retain(|rule| !emptied.contains(&(&rule.table, &rule.chain)));
    for rule in wanted.iter().filter(|rule| present.insert(**rule)) {
        // A saved firewall may have brought back a dead allocation's rule for the same port.
        let action = if calls_operator(rule) || rule.chain == PORTS { "-I" } else { "-A" };
        plan.entry(rule.table.clone()).or_default().push(format!("{action} {} {}", rule.chain, rule.text));
    }
    plan
}
