//! The names and addresses that the tasks of a namespace get in `/etc/hosts`.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use model::Node;
use model::mesh::SIDECAR_SUFFIX;
use model::service_registration::Health;
use state::State;

use crate::{Instance, node_address};

/// A task reads its whole file for each lookup.
const NAMES_MAX: usize = 1_000;
const ADDRESSES_MAX: usize = 4;

#[derive(Debug, Default, Hash)]
pub struct ShortNames {
    by_name: Vec<(String, Candidates)>,
    /// Some names are beyond the limit.
    pub is_cut: bool,
}

/// Whether the instance is critical, and its address. So the best come first.
type Candidate = (bool, IpAddr);

#[derive(Debug, Default, Hash)]
struct Candidates {
    for_all: BTreeSet<Candidate>,
    /// The addresses that only one machine reaches, by that machine.
    local: BTreeMap<String, BTreeSet<Candidate>>,
}

impl ShortNames {
    pub fn of(state: &State, namespace: &str) -> Self {
        let mut names = BTreeMap::<String, Candidates>::new();
        for one in state.services_of_namespace(namespace).filter_map(|service| Instance::of(state, service)) {
            let address = if one.address().is_empty() { node_address(one.node) } else { one.address() };
            let name = one.service.service_name.to_ascii_lowercase();
            if let (true, Ok(address)) = (is_short(&name), address.parse()) {
                let Candidates { for_all, local } = names.entry(name).or_default();
                let candidates = if one.is_local(state) {
                    local.entry(one.node.machine().to_owned()).or_default()
                } else {
                    for_all
                };
                candidates.insert((one.health() == Health::Critical, address));
                if candidates.len() > ADDRESSES_MAX {
                    candidates.pop_last();
                }
            }
        }
        ShortNames { is_cut: names.len() > NAMES_MAX, by_name: names.into_iter().take(NAMES_MAX).collect() }
    }

    /// The entries for the tasks of a node, by name and address. A service with only critical instances keeps their
    /// addresses, so that its name is not sought elsewhere.
    pub fn entries(&self, caller: &Node) -> Vec<(&str, IpAddr)> {
        let (mut entries, machine, none) = (Vec::new(), caller.machine(), BTreeSet::new());
        for (name, Candidates { for_all, local }) in &self.by_name {
            let reachable = for_all.union(local.get(machine).unwrap_or(&none));
            let are_all_critical = reachable.clone().all(|(is_critical, _)| *is_critical);
            let best = reachable.filter(|(is_critical, _)| *is_critical == are_all_critical);
            entries.extend(best.take(ADDRESSES_MAX).map(|(_, address)| (name.as_str(), *address)));
        }
        entries
    }
}

/// A name with a dot could stand in for a host of the internet.
fn is_short(name: &str) -> bool {
    (1..64).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
        && name != "localhost"
        && !name.ends_with(SIDECAR_SUFFIX)
}
