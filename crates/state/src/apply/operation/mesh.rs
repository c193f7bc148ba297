//! Writes intentions and the authority, and keeps each name of the mesh in one namespace.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::Job;
use model::mesh::{Authority, Intention, Party};
use sorting::Inserted;

use super::DONE;
use crate::apply::Tx;
use crate::state::mesh::{intention_key, set_aside_key};
use crate::{Answer, Refusal, RowKey, Table};

impl Tx<'_> {
    pub(super) fn put_authority(&mut self, authority: &Authority) -> Result<Answer, Refusal> {
        if self.state.mesh_authority().map_or(0, |old| old.modify_index) != authority.modify_index {
            return Err(Refusal::MeshHasChanged);
        }
        let stored = Authority { modify_index: self.index, ..authority.clone() };
        Arc::make_mut(&mut self.state.mesh).authority = Some(Arc::new(stored));
        self.note_mesh_row("");
        Ok(DONE)
    }

    pub(super) fn change_intentions(
        &mut self,
        remove: &[(String, String)],
        put: &[Intention],
    ) -> Result<Answer, Refusal> {
        let mut put = put.to_vec();
        for party in put.iter_mut().flat_map(|one| [&mut one.source, &mut one.destination]) {
            match self.state.mesh_owner(&party.name) {
                // The leader has checked the caller's rights in that namespace.
                Some(owner) if !party.namespace.is_empty() && party.namespace != owner => {
                    return Err(Refusal::MeshHasChanged);
                }
                Some(owner) => (party.namespace, party.is_awaited) = (owner.to_owned(), false),
                None => {}
            }
        }
        for (source, destination) in remove {
            self.set_intention(&intention_key(source, destination), None);
        }
        for mut intention in put {
            (intention.modify_index, intention.modify_time_ns) = (self.index, self.now_ns);
            if intention.create_index == 0 {
                (intention.create_index, intention.create_time_ns) = (self.index, self.now_ns);
            }
            self.put_intention(intention);
        }
        Ok(DONE)
    }

    /// Notes a job's namespace in the intentions that name its services, so that the names outlast the job.
    pub(in crate::apply) fn claim_mesh_names(&mut self, job: &Job) {
        let new: BTreeSet<_> =
            job.mesh_names().filter(|name| !self.state.jobs.links.mesh_names.contains_key(*name)).inserted();
        if new.is_empty() {
            return;
        }
        let naming = self
            .state
            .intentions()
            .filter(|one| new.contains(&*one.source.name) || new.contains(&*one.destination.name));
        for mut intention in Vec::from_iter(naming.map(|one| Intention::clone(one))) {
            let is_taken = |party: &Party| {
                party.is_awaited && party.namespace != job.namespace && new.contains(&*party.name)
            };
            // What a team has written about its future service must not apply to that of another.
            if is_taken(&intention.destination) || intention.allows && is_taken(&intention.source) {
                self.displace(intention);
                continue;
            }
            for party in [&mut intention.source, &mut intention.destination] {
                if new.contains(&*party.name) {
                    (party.namespace, party.is_awaited) = (job.namespace.clone(), false);
                }
            }
            self.put_intention(intention);
        }
        new.into_iter().for_each(|name| self.take_up_denies(job, name));
    }

    /// A deny is kept. Otherwise another team could remove it by having the name for a moment.
    fn displace(&mut self, intention: Intention) {
        let Intention { source, destination, .. } = &intention;
        self.set_intention(&intention_key(&source.name, &destination.name), None);
        if !intention.allows {
            let key = set_aside_key(&destination.namespace, &source.name, &destination.name);
            self.set_intention(&key, Some(intention));
        }
    }

    /// Puts the denies that were set aside for one of the job's names in force again.
    fn take_up_denies(&mut self, job: &Job, name: &str) {
        let kept = self.state.mesh.set_aside.starting_with(&set_aside_key(&job.namespace, "", name));
        for mut deny in Vec::from_iter(kept.map(|deny| Intention::clone(deny))) {
            self.set_intention(&set_aside_key(&job.namespace, &deny.source.name, name), None);
            if self.state.intention(&deny.source.name, name).is_none() {
                let owner = self.state.mesh_owner(&deny.source.name).unwrap_or_default().to_owned();
                (deny.source.namespace, deny.source.is_awaited) = (owner, false);
                (deny.destination.is_awaited, deny.modify_index) = (false, self.index);
                self.put_intention(deny);
            }
        }
    }

    /// Removes the intentions about a deleted namespace's services. Other teams keep their denies of those.
    pub(in crate::apply) fn release_mesh_names(&mut self, namespace: &str) {
        let is_its = |party: &Party| party.namespace == namespace;
        let naming = self.state.intentions().filter(|one| is_its(&one.source) || is_its(&one.destination));
        for mut intention in Vec::from_iter(naming.map(|one| Intention::clone(one))) {
            if intention.allows || is_its(&intention.destination) {
                self.set_intention(&intention_key(&intention.source.name, &intention.destination.name), None);
            } else {
                intention.source = Party { name: intention.source.name, ..Party::default() };
                self.put_intention(intention);
            }
        }
        let kept = self.state.intentions_set_aside().filter(|deny| is_its(&deny.destination));
        let key = |deny: &Arc<Intention>| set_aside_key(namespace, &deny.source.name, &deny.destination.name);
        for key in Vec::from_iter(kept.map(key)) {
            self.set_intention(&key, None);
        }
    }

    /// Templates would otherwise get new leaves as the agents are upgraded, and restart their tasks.
    pub(in crate::apply) fn keep_todays_leaves(&mut self) {
        if let Some(authority) = self.state.mesh_authority() {
            let plain_until = Some(self.now_ns / 1_000_000_000);
            let kept = Authority { plain_until, ..Authority::clone(authority) };
            Arc::make_mut(&mut self.state.mesh).authority = Some(Arc::new(kept));
            self.note_mesh_row("");
        }
    }

    fn put_intention(&mut self, intention: Intention) {
        self.set_intention(
            &intention_key(&intention.source.name, &intention.destination.name),
            Some(intention),
        );
    }

    fn set_intention(&mut self, key: &str, intention: Option<Intention>) {
        Arc::make_mut(&mut self.state.mesh).set_intention(key, intention.map(Arc::new));
        self.note_mesh_row(key);
    }

    fn note_mesh_row(&mut self, key: &str) {
        self.dirty.push(RowKey::mesh(key));
        self.touch_table(Table::Mesh);
    }
}
