//! Queries of the service mesh. Its writes advance [`crate::Table::Mesh`].

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use model::ServiceRegistration;
use model::mesh::{Authority, Intention, Party, SIDECAR_SUFFIX, deciding};

use crate::table::job_links::note_in;
use crate::table::named::Named;
use crate::{Refusal, State};

#[derive(Debug, Clone, Default)]
pub(crate) struct Mesh {
    pub(crate) authority: Option<Arc<Authority>>,
    /// By [`intention_key`].
    pub(crate) intentions: Named<Intention>,
    /// For each name that intentions hold for a namespace, the keys of those.
    holders: OrdMap<String, OrdSet<String>>,
}

impl Mesh {
    /// Stores an intention, or with `None` removes it.
    pub(crate) fn set_intention(&mut self, key: &str, new: Option<Arc<Intention>>) {
        for (intention, present) in [(&self.intentions.remove(key), false), (&new, true)] {
            for party in intention.iter().flat_map(|intention| held_by(intention)) {
                note_in(&mut self.holders, party.name.clone(), &key.to_owned(), present);
            }
        }
        if let Some(new) = new {
            self.intentions.put(key, new);
        }
    }
}

fn held_by(intention: &Intention) -> impl Iterator<Item = &Party> {
    [&intention.source, &intention.destination].into_iter().filter(|party| !party.namespace.is_empty())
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
        deciding(source, destination, |source, destination| self.intention(source, destination))
    }

    /// The sidecars and native instances that take a service's calls.
    pub fn mesh_instances(&self, name: &str) -> Vec<&Arc<ServiceRegistration>> {
        let of_sidecars = format!("{name}{SIDECAR_SUFFIX}");
        let named = self.services_everywhere(name).chain(self.services_everywhere(&of_sidecars));
        named.filter(|one| one.entrance().is_some_and(|(service, _)| service == name)).collect()
    }

    /// The names in the mesh that jobs have, each with its namespace.
    pub fn mesh_names(&self) -> impl Iterator<Item = (&str, &str)> {
        self.jobs
            .links
            .mesh_names
            .iter()
            .filter_map(|(name, jobs)| Some((name.as_str(), jobs.get_min()?.namespace())))
    }

    /// True if a job or a running instance has this name in the mesh.
    pub fn has_mesh_service(&self, name: &str) -> bool {
        self.jobs.links.mesh_names.contains_key(name) || !self.mesh_instances(name).is_empty()
    }

    /// The intention that holds a name, if nothing else does.
    pub fn only_holder(&self, name: &str) -> Option<&Arc<Intention>> {
        let keys =
            self.mesh.holders.get(name).filter(|keys| keys.len() == 1 && !self.has_mesh_service(name))?;
        self.mesh.intentions.get(keys.get_min()?)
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
            let holder = self.mesh.intentions.get(self.mesh.holders.get(name)?.get_min()?)?;
            Some(&held_by(holder).find(|party| party.name == name)?.namespace)
        })
    }
}
