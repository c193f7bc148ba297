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
    /// The denies for a destination that a team awaited and another has taken, by [`set_aside_key`]. They are not in force.
    pub(crate) set_aside: Named<Intention>,
    /// For each name that intentions hold for a namespace, the keys of those.
    holders: OrdMap<String, OrdSet<String>>,
}

impl Mesh {
    /// Stores an intention, or with `None` removes it.
    pub(crate) fn set_intention(&mut self, key: &str, new: Option<Arc<Intention>>) {
        if key.starts_with(SET_ASIDE) {
            return match new {
                Some(new) => self.set_aside.put(key, new),
                None => drop(self.set_aside.remove(key)),
            };
        }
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
    let parties = [&intention.source, &intention.destination].into_iter();
    parties.filter(|party| !party.namespace.is_empty() && !party.is_awaited)
}

/// No destination begins with this.
const SET_ASIDE: char = '\0';

pub(crate) fn set_aside_key(namespace: &str, source: &str, destination: &str) -> String {
    format!("{SET_ASIDE}{namespace}\0{}", intention_key(source, destination))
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

    /// The denies that wait until their team gets the name of their destination.
    pub fn intentions_set_aside(&self) -> impl Iterator<Item = &Arc<Intention>> {
        self.mesh.set_aside.starting_with("")
    }

    /// The namespaces whose intentions name a service that they do not run yet. One may come several times.
    pub fn namespaces_awaiting<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a str> {
        let parties = self.intentions().flat_map(|one| [&one.source, &one.destination]);
        parties
            .filter(move |party| party.is_awaited && party.name == name)
            .map(|party| party.namespace.as_str())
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
        self.entrances(name).filter(|one| !one.is_lost).collect()
    }

    /// The same, and those of lost allocations that are [unattended](Self::is_unattended).
    pub fn mesh_instances_that_may_run(&self, name: &str) -> Vec<&Arc<ServiceRegistration>> {
        self.entrances(name).filter(|one| self.may_run(one)).collect()
    }

    fn entrances<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a Arc<ServiceRegistration>> {
        let of_sidecars = format!("{name}{SIDECAR_SUFFIX}");
        let named = self.services.everywhere(name).chain(self.services.everywhere(&of_sidecars));
        named.filter(move |one| one.entrance().is_some_and(|(service, _)| service == name))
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

    /// True if the jobs that have this name in the mesh have it only for gateways.
    pub fn is_mesh_gateway(&self, name: &str) -> bool {
        let is_gateway = |key| self.job(key).is_some_and(|job| job.is_only_gateway(name));
        self.jobs.links.mesh_names.get(name).is_some_and(|jobs| jobs.iter().all(is_gateway))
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
