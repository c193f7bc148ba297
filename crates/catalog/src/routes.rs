//! Decides which job has each host that a tag `https=HOST` asks for, and where its requests go.
//! See `docs/internals/ingress.md`.

use std::collections::{BTreeMap, BTreeSet};

use api::ingress::{self, AllowList};
use model::mesh::Entrance;
use model::service_registration::Health;
use model::{Job, JobKey, Node, ServiceRegistration};
use serde_json::{Value, json};
use sorting::Inserted;
use state::State;

use crate::Instance;

/// It holds no index, so its hash changes only when a proxy has to act.
#[derive(Default, Hash)]
pub struct Routes<'a> {
    by_host: BTreeMap<&'a str, Route<'a>>,
    /// Why tags of jobs that are not stopped lead nowhere, in whole sentences.
    refusals: BTreeSet<String>,
    /// The `ip:port` of the ACME client, if that is local to another machine.
    unreachable: BTreeSet<String>,
}

#[derive(Hash)]
struct Route<'a> {
    namespace: &'a str,
    job_id: &'a str,
    /// An instance is registered on its own port, whatever its health is.
    is_registered: bool,
    /// The `ip:port` of each instance whose checks pass, and that the proxy's machine reaches.
    backends: BTreeSet<String>,
}

/// One job's request for one host.
struct Claim<'a> {
    job: &'a Job,
    instances: Vec<&'a ServiceRegistration>,
}

/// The host, whether the job is stopped, and its create index and id. So the strongest claim to a host comes first.
type Rank<'a> = (&'a str, bool, u64, &'a str);

impl<'a> Routes<'a> {
    /// The routes of a proxy on this node. A namespace that the caller does not see keeps its hosts, and has no routes.
    pub fn of(
        state: &'a State,
        proxy: &Node,
        allowed: &'a AllowList,
        sees_namespace: &dyn Fn(&str) -> bool,
    ) -> Self {
        let namespaces = allowed.namespaces().into_iter().filter(|name| sees_namespace(name)).inserted();
        let mut routes = Routes { unreachable: unreachable_challenges(state, proxy), ..Routes::default() };
        for ((host, ..), claim) in claims(state, &namespaces) {
            if allowed.namespace_of(host) != Some(claim.job.namespace.as_str()) {
                routes.refuse(host, claim.job, "the allow list does not give that host to its namespace");
            } else if let Some(owner) = routes.by_host.get(host).map(|route| route.job_id) {
                routes.refuse(host, claim.job, &format!("the older job {owner:?} has that host"));
            } else {
                routes.add(state, proxy, host, claim);
            }
        }
        routes
    }

    /// The result of the template function `httpsRoutes`.
    pub fn to_json(&self) -> Value {
        let routes = self.by_host.iter().map(|(host, route)| {
            json!({
                "Host": host, "Namespace": route.namespace, "JobID": route.job_id,
                "Registered": route.is_registered, "Backends": route.backends,
            })
        });
        json!({"Routes": Value::from_iter(routes), "Refusals": self.refusals, "Unreachable": self.unreachable})
    }

    fn add(&mut self, state: &State, proxy: &Node, host: &'a str, Claim { job, instances }: Claim<'a>) {
        let mut route = Route {
            namespace: &job.namespace,
            job_id: &job.id,
            is_registered: false,
            backends: BTreeSet::new(),
        };
        for service in instances {
            let Some(alloc) = state.alloc(service.alloc_id) else { continue };
            // With `ignore_collision`, a port may be another allocation's.
            let mut ports = alloc.resources.ports.iter().filter(|port| !port.shared);
            if !ports.any(|port| port.host_ip == service.address && i64::from(port.value) == service.port) {
                let why = format!(
                    "the service {:?} is not on a port that its allocation has on the node",
                    service.service_name
                );
                self.refuse(host, job, &why);
                continue;
            }
            route.is_registered = true;
            let serves =
                |one: Instance<'_>| one.health() == Health::Passing && one.is_reachable_from(state, proxy);
            if Instance::of(state, service).is_some_and(serves) {
                route.backends.insert(gotext::host_port(&service.address, service.port));
            }
        }
        self.by_host.insert(host, route);
    }

    fn refuse(&mut self, host: &str, job: &Job, why: &str) {
        if !job.stop {
            self.refusals.insert(format!(
                "The job {:?} in {} gets no route for {host}: {why}.",
                job.id, job.namespace
            ));
        }
    }
}

/// The ACME client names its own address in a variable, which every proxy reads.
fn unreachable_challenges(state: &State, proxy: &Node) -> BTreeSet<String> {
    let mut addresses = BTreeSet::new();
    for alloc in state.allocs_of_job(&JobKey::new(ingress::NAMESPACE, ingress::ACME_JOB)) {
        let Some(node) = state.node(alloc.node_id).filter(|node| node.machine() != proxy.machine()) else {
            continue;
        };
        let is_local = |ip: &str| node.resources.networks.iter().any(|one| one.ip == ip && one.is_local());
        let ports = alloc.resources.ports.iter().filter(|port| is_local(&port.host_ip));
        addresses.extend(ports.map(|port| gotext::host_port(&port.host_ip, port.value)));
    }
    addresses
}

/// A job's own tags keep its hosts while it has no instance. Registrations add the tags of canaries and of earlier
/// versions, and those that a node has interpolated.
fn claims<'a>(state: &'a State, namespaces: &BTreeSet<&'a str>) -> BTreeMap<Rank<'a>, Claim<'a>> {
    let mut claims = BTreeMap::new();
    let mut add = |host: &'a str, job: &'a Job, instance: Option<&'a ServiceRegistration>| {
        let rank = (host, job.stop, job.create_index, job.id.as_str());
        claims.entry(rank).or_insert(Claim { job, instances: Vec::new() }).instances.extend(instance);
    };
    let jobs = namespaces.iter().flat_map(|namespace| state.jobs_with_prefix(namespace, ""));
    for (job, _) in jobs.filter(|(job, _)| !job.kind.runs_to_completion()) {
        for host in ingress::services(job).flat_map(|service| ingress::hosts(&service.tags)) {
            add(host, job, None);
        }
    }
    for service in state.services().filter(|service| namespaces.contains(service.namespace.as_str())) {
        // A sidecar inherits its service's tags, and speaks only the mesh's TLS.
        if matches!(service.entrance(), Some((_, Entrance::Sidecar { .. }))) {
            continue;
        }
        for host in ingress::hosts(&service.tags) {
            if let Some(job) = state.job(&JobKey::new(&service.namespace, &service.job_id)) {
                add(host, job, Some(service));
            }
        }
    }
    claims
}
