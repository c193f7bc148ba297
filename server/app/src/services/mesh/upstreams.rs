//! Says why a job cannot call an upstream, before its registration and while it runs.

use std::collections::BTreeSet;

use acl::Capability;
use catalog::intentions::{lack_of_instances, verdict};
use model::Job;
use model::mesh::GATEWAY_TAKES_NO_CALLS;
use model::shell::drover;
use sorting::Inserted;
use state::State;

use crate::Mesh;
use crate::requests::caller::Caller;

/// Each suggestion reads all names of the mesh.
const WARNINGS_MAX: usize = 20;

impl Mesh<'_> {
    /// A sentence for each upstream that a job cannot call now.
    pub fn broken_upstreams(self, state: &State, job: &Job) -> BTreeSet<String> {
        let broken = self.calls(job).into_iter().filter_map(|(source, destination)| {
            // A mistyped name matches only a wildcard, and no intention would make its calls work.
            let denial =
                denial(state, source, destination).filter(|_| !state.mesh_instances(destination).is_empty());
            Some(sentence(source, destination, &denial.or_else(|| lack_of_instances(state, destination))?))
        });
        broken.inserted()
    }

    /// A warning for each upstream that is unknown or denied. Health may change before the job runs, and does not count.
    pub(crate) fn upstream_warnings(self, caller: &Caller, job: &Job) -> Vec<String> {
        let (state, own): (_, BTreeSet<_>) = (self.app.state(), job.mesh_names().inserted());
        let reads = |namespace: &str| caller.rights.namespace(namespace, &[Capability::ReadJob]);
        let warnings = self.calls(job).into_iter().filter_map(|(source, destination)| {
            if !own.contains(destination) && state.is_mesh_gateway(destination) {
                return Some(sentence(source, destination, GATEWAY_TAKES_NO_CALLS));
            }
            if own.contains(destination) || state.has_mesh_service(destination) {
                let why = sentence(source, destination, &denial(&state, source, destination)?);
                let is_apart = state.mesh_owner(destination).is_some_and(|owner| owner != job.namespace);
                let mut create = drover("intention create").argument(source).argument(destination);
                if is_apart {
                    create = create.flag("-source-namespace=", &job.namespace);
                }
                return Some(format!("{why} To allow it, run: {create}"));
            }
            if state.services_everywhere(destination).any(|service| reads(&service.namespace)) {
                return Some(sentence(source, destination, "that service has no connect block"));
            }
            let known = state.mesh_names().filter(|(_, namespace)| reads(namespace)).map(|(name, _)| name);
            let others = own.iter().copied().chain(known).filter(|name| *name != source);
            let similar =
                gotext::spelling::closest(destination, others).map(|name| format!(" Did you mean {name:?}?"));
            Some(
                sentence(source, destination, "the name is unknown in the mesh")
                    + &similar.unwrap_or_default(),
            )
        });
        caller.read_of_jobs(&job.namespace, warnings.take(WARNINGS_MAX).collect())
    }

    /// The sources and destinations about which the servers can judge.
    fn calls(self, job: &Job) -> BTreeSet<(&str, &str)> {
        let services = job.mesh_services().filter(|_| !job.stop && !self.is_consuls());
        services
            .flat_map(|service| service.destinations().map(|name| (service.name.as_str(), name)))
            .inserted()
    }
}

fn denial(state: &State, source: &str, destination: &str) -> Option<String> {
    let (is_allowed, why) = verdict(state, source, destination);
    (!is_allowed).then(|| format!("the call is denied, because {why}"))
}

fn sentence(source: &str, destination: &str, why: &str) -> String {
    format!("Service {source} cannot call its upstream {destination}: {why}.")
}
