//! The names and addresses that the tasks of a namespace get in `/etc/hosts`.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use model::Node;
use model::job::service_names::is_short;
use model::service_registration::Health;
use state::State;

use crate::{Instance, node_address};

/// A task reads its whole file for each lookup.
const NAMES_MAX: usize = 1_000;
const ADDRESSES_MAX: usize = 4;
/// Pairs of a name and a job.
const OWN_NAMES_MAX: usize = 4 * NAMES_MAX;

#[derive(Debug, Default, Hash)]
pub struct ShortNames {
    by_name: Vec<(String, Candidates)>,
    /// The same by name and job.
    by_job: Vec<((String, String), Candidates)>,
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
        let mut own_names = BTreeMap::<(String, String), Candidates>::new();
        for one in state.services_of_namespace(namespace).filter_map(|service| Instance::of(state, service)) {
            let address = if one.address().is_empty() { node_address(one.node) } else { one.address() };
            let name = one.service.service_name.to_ascii_lowercase();
            if let (true, Ok(address)) = (is_short(&name), address.parse()) {
                let machine = one.is_local(state).then(|| one.node.machine());
                let candidate = (one.health() == Health::Critical, address);
                own_names
                    .entry((name.clone(), one.service.job_id.clone()))
                    .or_default()
                    .add(machine, candidate);
                names.entry(name).or_default().add(machine, candidate);
            }
        }
        ShortNames {
            is_cut: names.len() > NAMES_MAX || own_names.len() > OWN_NAMES_MAX,
            by_name: names.into_iter().take(NAMES_MAX).collect(),
            by_job: own_names.into_iter().take(OWN_NAMES_MAX).collect(),
        }
    }

    /// The names and addresses for those tasks of a node whose job has no service of the name.
    pub fn entries(&self, caller: &Node) -> Vec<(&str, IpAddr)> {
        let each = self
            .by_name
            .iter()
            .flat_map(|(name, all)| all.best(caller).map(|address| (name.as_str(), address)));
        each.collect()
    }

    /// The jobs with the names and addresses of their own services.
    pub fn own_entries(&self, caller: &Node) -> Vec<(&str, &str, IpAddr)> {
        let each = self.by_job.iter().flat_map(|((name, job), all)| {
            all.best(caller).map(|address| (job.as_str(), name.as_str(), address))
        });
        each.collect()
    }
}

impl Candidates {
    /// `machine` is the only one that reaches the address, if it is local.
    fn add(&mut self, machine: Option<&str>, candidate: Candidate) {
        let known = match machine {
            Some(machine) => self.local.entry(machine.to_owned()).or_default(),
            None => &mut self.for_all,
        };
        known.insert(candidate);
        if known.len() > ADDRESSES_MAX {
            known.pop_last();
        }
    }

    /// A service with only critical instances keeps their addresses, so that its name is not sought elsewhere.
    fn best(&self, caller: &Node) -> impl Iterator<Item = IpAddr> + use<> {
        let none = BTreeSet::new();
        let reachable = self.for_all.union(self.local.get(caller.machine()).unwrap_or(&none));
        let are_all_critical = reachable.clone().all(|(is_critical, _)| *is_critical);
        let best = reachable.filter(|(is_critical, _)| *is_critical == are_all_critical);
        Vec::from_iter(best.take(ADDRESSES_MAX).map(|(_, address)| *address)).into_iter()
    }
}
