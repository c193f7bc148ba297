//! Queries of the service mesh. Its writes advance [`crate::Table::Mesh`].

use std::sync::Arc;

use model::ServiceRegistration;
use model::mesh::{ANY, Authority, Intention, SIDECAR_SUFFIX};

use crate::table::named::Named;
use crate::{Refusal, State};

#[derive(Debug, Clone, Default)]
pub(crate) struct Mesh {
    pub(crate) authority: Option<Arc<Authority>>,
    /// By [`intention_key`].
    pub(crate) intentions: Named<Intention>,
}

pub(crate) fn intention_key(source: &str, destination: &str) -> String {
    format!("{destination}\0{source}")
}

impl State {
    /// `None` until a certificate is first asked for.
    pub fn mesh_authority(&self) -> Option<&Arc<Authority>> {
        self.mesh.authority.as_ref()
    }

    pub fn intentions(&self) -> impl Iterator<Item = &Arc<Intention>> {
        self.mesh.intentions.starting_with("")
    }

    /// Those with exactly this destination.
    pub fn intentions_to(&self, destination: &str) -> impl Iterator<Item = &Arc<Intention>> + use<'_> {
        self.mesh.intentions.starting_with(&intention_key("", destination))
    }

    /// The one with exactly these names.
    pub fn intention(&self, source: &str, destination: &str) -> Option<&Arc<Intention>> {
        self.mesh.intentions.get(&intention_key(source, destination))
    }

    /// The one that decides about a call. Without one, the call is allowed.
    pub fn deciding_intention(&self, source: &str, destination: &str) -> Option<&Arc<Intention>> {
        let by_precedence = [(source, destination), (ANY, destination), (source, ANY), (ANY, ANY)];
        by_precedence.into_iter().find_map(|(source, destination)| self.intention(source, destination))
    }

    /// The sidecars and native instances that take a service's calls.
    pub fn mesh_instances(&self, name: &str) -> Vec<&Arc<ServiceRegistration>> {
        let of_sidecars = format!("{name}{SIDECAR_SUFFIX}");
        let named = self.services_everywhere(name).chain(self.services_everywhere(&of_sidecars));
        named.filter(|one| one.entrance().is_some_and(|(service, _)| service == name)).collect()
    }

    /// Refuses a job that has a name of another namespace.
    pub(crate) fn check_mesh_names(&self, job: &model::Job) -> Result<(), Refusal> {
        let taken =
            job.mesh_names().find(|name| self.mesh_owner(name).is_some_and(|owner| owner != job.namespace));
        taken.map_or(Ok(()), |name| Err(Refusal::MeshNameIsTaken { name: name.to_owned() }))
    }

    /// The namespace that a name in the mesh belongs to.
    pub fn mesh_owner(&self, name: &str) -> Option<&str> {
        let of_job = self.jobs.links.mesh_names.get(name).and_then(|jobs| Some(jobs.get_min()?.namespace()));
        of_job.or_else(|| Some(&self.mesh_instances(name).first()?.namespace)).or_else(|| {
            let mut parties = self.intentions().flat_map(|one| [&one.source, &one.destination]);
            Some(&parties.find(|party| party.name == name && !party.namespace.is_empty())?.namespace)
        })
    }
}
