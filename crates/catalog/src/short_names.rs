//! The names and addresses that the tasks of a namespace get in `/etc/hosts`.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use model::mesh::SIDECAR_SUFFIX;
use model::service_registration::Health;
use state::State;

use crate::{Instance, node_address};

/// A task reads its whole file for each lookup.
const NAMES_MAX: usize = 1_000;
const ADDRESSES_MAX: usize = 4;

#[derive(Debug, Default, Hash)]
pub struct ShortNames {
    /// By name and address.
    pub entries: Vec<(String, IpAddr)>,
    /// Some names are beyond the limit.
    pub is_cut: bool,
}

impl ShortNames {
    /// A service with only critical instances keeps their addresses, so that its name is not sought elsewhere.
    pub fn of(state: &State, namespace: &str) -> Self {
        let mut names = BTreeMap::<String, BTreeSet<(bool, IpAddr)>>::new();
        for one in state.services_of_namespace(namespace).filter_map(|service| Instance::of(state, service)) {
            let address = if one.address().is_empty() { node_address(one.node) } else { one.address() };
            let name = one.service.service_name.to_ascii_lowercase();
            if let (true, Ok(address)) = (is_short(&name), address.parse()) {
                names.entry(name).or_default().insert((one.health() == Health::Critical, address));
            }
        }
        let mut entries = Vec::new();
        for (name, addresses) in names.iter().take(NAMES_MAX) {
            let are_all_critical = addresses.iter().all(|(is_critical, _)| *is_critical);
            let best = addresses.iter().filter(|(is_critical, _)| *is_critical == are_all_critical);
            entries.extend(best.take(ADDRESSES_MAX).map(|(_, address)| (name.clone(), *address)));
        }
        ShortNames { entries, is_cut: names.len() > NAMES_MAX }
    }
}

/// A name with a dot could stand in for a host of the internet.
fn is_short(name: &str) -> bool {
    (1..64).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
        && name != "localhost"
        && !name.ends_with(SIDECAR_SUFFIX)
}
