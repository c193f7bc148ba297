//! Writes intentions and the authority, and keeps each name of the mesh in one namespace.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::Job;
use model::mesh::{Authority, Intention};
use sorting::Inserted;

use super::DONE;
use crate::apply::Tx;
use crate::state::mesh::intention_key;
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
                Some(owner) if party.namespace.is_empty() => party.namespace = owner.to_owned(),
                // The leader has checked the caller's rights in that namespace.
                Some(owner) if party.namespace != owner => return Err(Refusal::MeshHasChanged),
                _ => {}
            }
        }
        for key in remove.iter().map(|(source, destination)| intention_key(source, destination)) {
            Arc::make_mut(&mut self.state.mesh).set_intention(&key, None);
            self.note_mesh_row(&key);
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
            for party in [&mut intention.source, &mut intention.destination]
                .into_iter()
                .filter(|party| new.contains(&*party.name))
            {
                party.namespace.clone_from(&job.namespace);
            }
            self.put_intention(intention);
        }
    }

    fn put_intention(&mut self, intention: Intention) {
        let key = intention_key(&intention.source.name, &intention.destination.name);
        Arc::make_mut(&mut self.state.mesh).set_intention(&key, Some(Arc::new(intention)));
        self.note_mesh_row(&key);
    }

    fn note_mesh_row(&mut self, key: &str) {
        self.dirty.push(RowKey::mesh(key));
        self.touch_table(Table::Mesh);
    }
}
