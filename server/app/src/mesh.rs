//! The servers' part in the service mesh. See `docs/internals/mesh.md`.

mod authority;
pub mod intentions;
pub mod leaves;

use std::collections::BTreeSet;

use catalog::intentions::{lack_of_instances, verdict};
use model::Job;
use sorting::Inserted;
use state::State;

use crate::Mesh;
use crate::error::ApiError;

/// The path of the roots below Consul's `/v1/`.
pub const ROOTS: &str = "agent/connect/ca/roots";
/// The same for a leaf, up to its name.
pub const LEAF: &str = "agent/connect/ca/leaf/";

impl Mesh<'_> {
    /// True if the proxies take their certificates and intentions from a real Consul.
    pub fn is_consuls(self) -> bool {
        !self.app.options.consul.address.is_empty() || self.app.uses_found_consul()
    }

    /// # Errors
    /// The mesh is Consul's, so that nothing which is stored here would be in force.
    pub fn require_own(self) -> Result<(), ApiError> {
        let text = "this cluster uses Consul, which has the intentions and the certificates of the mesh; ask it instead";
        if self.is_consuls() { Err(ApiError::BadRequest(text.to_owned())) } else { Ok(()) }
    }

    /// A sentence for each upstream that a job cannot call.
    pub fn broken_upstreams(self, state: &State, job: &Job) -> BTreeSet<String> {
        let services = job.mesh_services().filter(|_| !job.stop && !self.is_consuls());
        let calls = services.flat_map(|service| {
            service.upstreams().map(|upstream| (&service.name, &upstream.destination_name))
        });
        let broken = calls.filter_map(|(source, destination)| {
            let why = match verdict(state, source, destination) {
                (true, _) => lack_of_instances(state, destination)?,
                // A mistyped name matches only a wildcard, and no intention would make its calls work.
                (false, _) if state.mesh_instances(destination).is_empty() => {
                    lack_of_instances(state, destination)?
                }
                (false, why) => format!("the call is denied, because {why}"),
            };
            Some(format!("Service {source} cannot call its upstream {destination}: {why}."))
        });
        broken.inserted()
    }
}
