//! Makes one route from the claim that has won it: its instances, and who may ask.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::ingress::{InvalidTag, Options};
use model::service_registration::Health;
use model::{Node, ServiceRegistration};
use state::State;

use super::Rules;
use super::claims::Claim;
use crate::instance::{Instance, to_call};

/// The most users, allowed ranges and instances in the routes of one namespace. They are all in one file of the proxy.
const ENTRIES_MAX: usize = 10_000;

#[derive(Hash)]
pub struct Route {
    pub job_id: String,
    /// How many are registered on a port of their own, whatever their health is.
    pub instances: usize,
    /// The instances that get requests.
    pub backends: Arc<BTreeSet<Backend>>,
    /// No node reports a healthy instance, so the requests go to unattended ones.
    pub is_last_resort: bool,
    pub options: Options,
    /// Lines of `htpasswd`.
    pub users: Arc<Vec<String>>,
    /// Why no request may pass.
    pub closed: Option<String>,
}

#[derive(Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct Backend {
    /// As `ip:port`.
    pub address: String,
    /// The only machine on which the address leads to the instance, if there is only one.
    local_to: Option<String>,
}

/// What the routes of one namespace have so far. Equal lists are shared, and count once.
#[derive(Default)]
pub(super) struct Room {
    entries: usize,
    backends: BTreeSet<Arc<BTreeSet<Backend>>>,
    users: BTreeMap<String, Result<Arc<Vec<String>>, String>>,
}

impl Route {
    /// The addresses to which the proxy of this node sends requests.
    pub fn backends_of<'a>(&'a self, proxy: &'a Node) -> impl Iterator<Item = &'a str> {
        let open = self.backends.iter().filter(|_| self.closed.is_none());
        let reached =
            open.filter(|backend| backend.local_to.as_ref().is_none_or(|own| own == proxy.machine()));
        reached.map(|backend| backend.address.as_str())
    }

    /// Also returns why the route is closed, or leaves instances out.
    pub(super) fn of(
        state: &State,
        rules: &Rules<'_>,
        room: &mut Room,
        claim: &Claim<'_>,
    ) -> (Route, Vec<String>) {
        let (own, others): (Vec<_>, Vec<_>) =
            claim.instances.iter().partition(|service| has_own_port(state, service));
        let mut faults = Vec::from_iter(others.first().map(|service: &&ServiceRegistration| {
            format!(
                "the service {:?} is not on a port that its allocation has on the node",
                service.service_name
            )
        }));
        let mut backends = BTreeSet::new();
        let instances = own.iter().filter_map(|service| Instance::of(state, service));
        let mut called = to_call(state, instances.collect(), Health::Passing);
        let is_last_resort = called.iter().any(|instance| instance.node.is_unreachable());
        called.retain(|instance| !is_last_resort || !is_port_given_again(state, *instance));
        for instance in called {
            backends.insert(Backend {
                address: gotext::host_port(&instance.service.address, instance.service.port),
                local_to: instance.is_local(state).then(|| instance.node.machine().to_owned()),
            });
        }
        let mut route = Route {
            job_id: claim.job.id.clone(),
            instances: own.len(),
            backends: room.share(backends),
            is_last_resort,
            options: Options::default(),
            users: Arc::default(),
            closed: None,
        };
        route.closed = route.restrict(rules, room, claim).err();
        faults.extend(route.closed.clone());
        (route, faults)
    }

    fn restrict(&mut self, rules: &Rules<'_>, room: &mut Room, claim: &Claim<'_>) -> Result<(), String> {
        self.options = options(claim)?;
        room.entries += self.options.allowed.len();
        if let Some(path) = &self.options.logins {
            let users = room.users.entry(path.clone()).or_insert_with(|| {
                let users = (rules.logins)(&claim.job.namespace, path)?;
                room.entries += users.len();
                Ok(Arc::new(users))
            });
            self.users = users.clone()?;
        }
        if room.entries > ENTRIES_MAX {
            return Err(format!(
                "its namespace's routes have more than {ENTRIES_MAX} users, ranges and instances"
            ));
        }
        Ok(())
    }
}

impl Room {
    fn share(&mut self, backends: BTreeSet<Backend>) -> Arc<BTreeSet<Backend>> {
        if let Some(known) = self.backends.get(&backends) {
            return Arc::clone(known);
        }
        self.entries += backends.len();
        let shared = Arc::new(backends);
        self.backends.insert(Arc::clone(&shared));
        shared
    }
}

/// A restriction of the current version holds at once, and one of an earlier version until its last instance is gone.
fn options(claim: &Claim<'_>) -> Result<Options, String> {
    let declared = strictest(&claim.declared)?;
    let mut options = if declared.restricts() { declared } else { strictest(&claim.registered)? };
    // The instances decide, since they are what the proxy talks to.
    let speakers = if claim.registered.is_empty() { &claim.declared } else { &claim.registered };
    options.is_grpc = speakers.iter().flatten().any(|options| options.is_grpc);
    Ok(options)
}

fn strictest(all: &BTreeSet<Result<Options, InvalidTag>>) -> Result<Options, String> {
    let mut found = Options::default();
    for options in all {
        let options = Options { is_grpc: false, ..options.clone().map_err(|error| error.to_string())? };
        if options.restricts() && found.restricts() && options != found {
            return Err("its tags for that host and path have different restrictions".to_owned());
        } else if options.restricts() {
            found = options;
        }
    }
    Ok(found)
}

/// With `ignore_collision`, a port may be another allocation's.
fn has_own_port(state: &State, service: &ServiceRegistration) -> bool {
    let ports = state.alloc(service.alloc_id).into_iter().flat_map(|alloc| alloc.resources.ports.iter());
    ports
        .filter(|port| !port.shared)
        .any(|port| port.host_ip == service.address && i64::from(port.value) == service.port)
}

/// Another machine can have taken over the address of a dead one. Visitors must not get the pages of its tasks.
fn is_port_given_again(state: &State, Instance { service, node }: Instance<'_>) -> bool {
    let has_address =
        |other: &Node| other.resources.networks.iter().any(|network| network.ip == service.address);
    let others = state.nodes().filter(|other| other.id != node.id && has_address(other));
    let allocs = others.flat_map(|other| state.allocs_of_node(other.id)).filter(|alloc| alloc.occupies());
    let mut ports = allocs.flat_map(|alloc| alloc.resources.ports.iter());
    ports.any(|port| port.host_ip == service.address && i64::from(port.value) == service.port)
}
