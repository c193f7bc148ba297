//! The result of the template function `httpsRoutes`, for a proxy of the user's own or of release 0.5.0.

use std::collections::BTreeSet;

use model::ingress::{ACME_JOB, NAMESPACE};
use model::{JobKey, Node};
use serde_json::{Value, json};
use state::State;

use super::Routes;

impl Routes {
    /// Such a proxy knows no options. So a host with a restriction on any path has no backends.
    ///
    /// A job without instances has no service to read, and is shown only where `reads_jobs` holds for its namespace.
    pub fn for_template(&self, state: &State, proxy: &Node, reads_jobs: &dyn Fn(&str) -> bool) -> Value {
        let mut routes = Vec::new();
        for (name, host) in
            self.hosts.iter().filter(|(_, host)| host.is_registered() || reads_jobs(&host.namespace))
        {
            let Some(route) = host.routes.get("") else { continue };
            let is_open =
                host.routes.values().all(|route| route.closed.is_none() && !route.options.restricts());
            routes.push(json!({
                "Host": name, "Namespace": host.namespace, "JobID": route.job_id, "Registered": route.instances > 0,
                "Backends": Value::from_iter(route.backends_of(proxy).filter(|_| is_open)),
            }));
        }
        let refusals =
            self.refusals.iter().filter(|(namespace, _)| reads_jobs(namespace)).flat_map(|(_, all)| all);
        let refusals = Value::from_iter(refusals.map(|refusal| refusal.sentence.as_str()));
        json!({"Routes": routes, "Refusals": refusals, "Unreachable": unreachable_challenges(state, proxy)})
    }
}

/// The `ip:port` of the ACME client of 0.5.0, if that is local to another machine. Every proxy reads it from a variable.
fn unreachable_challenges(state: &State, proxy: &Node) -> BTreeSet<String> {
    let mut addresses = BTreeSet::new();
    for alloc in state.allocs_of_job(&JobKey::new(NAMESPACE, ACME_JOB)) {
        let Some(node) = state.node(alloc.node_id).filter(|node| node.machine() != proxy.machine()) else {
            continue;
        };
        let is_local = |ip: &str| node.resources.networks.iter().any(|one| one.ip == ip && one.is_local());
        let ports = alloc.resources.ports.iter().filter(|port| is_local(&port.host_ip));
        addresses.extend(ports.map(|port| gotext::host_port(&port.host_ip, port.value)));
    }
    addresses
}
