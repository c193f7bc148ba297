//! Rows of which many are made and most soon changed: evaluations and deployments, by creation and by id. Those of a job
//! are named in its record.
//!
//! They lie in the order in which they were made, not in that of their ids, which are random: what is made, and soon after
//! changed, together lies together, and the nodes of the tree on the way to it are copied once for many.

use std::sync::Arc;

use imbl::OrdMap;
use model::id::{DeploymentId, EvalId};
use model::{Deployment, Evaluation};
use uuid::Uuid;

use crate::state::seek::{self, Rows, Seek};

/// What such a table can hold.
pub(crate) trait Created {
    type Id: Ord + Copy + 'static;
    fn id(&self) -> Self::Id;
    fn create_index(&self) -> u64;
}

impl Created for Evaluation {
    type Id = EvalId;
    fn id(&self) -> EvalId {
        self.id
    }
    fn create_index(&self) -> u64 {
        self.create_index
    }
}

impl Created for Deployment {
    type Id = DeploymentId;
    fn id(&self) -> DeploymentId {
        self.id
    }
    fn create_index(&self) -> u64 {
        self.create_index
    }
}

/// All rows of one kind.
#[derive(Debug, Clone)]
pub(crate) struct ByCreation<T: Created> {
    /// By create index and id.
    rows: OrdMap<(u64, T::Id), Arc<T>>,
    /// Create indexes.
    by_id: OrdMap<T::Id, u64>,
}

impl<T: Created> Default for ByCreation<T> {
    fn default() -> Self {
        ByCreation { rows: OrdMap::new(), by_id: OrdMap::new() }
    }
}

impl<T: Created> ByCreation<T> {
    pub(crate) fn get(&self, id: T::Id) -> Option<&Arc<T>> {
        self.at(*self.by_id.get(&id)?, id)
    }

    /// The same where the create index is known.
    pub(crate) fn at(&self, create_index: u64, id: T::Id) -> Option<&Arc<T>> {
        self.rows.get(&(create_index, id))
    }

    /// Those that are named by id and create index.
    pub(crate) fn named<'a>(
        &'a self,
        names: impl IntoIterator<Item = (&'a T::Id, &'a u64)>,
    ) -> impl Iterator<Item = &'a Arc<T>> {
        names.into_iter().filter_map(|(id, create_index)| self.at(*create_index, *id))
    }

    /// By creation.
    pub(crate) fn all(&self) -> impl Iterator<Item = &Arc<T>> {
        self.rows.values()
    }

    pub(crate) fn all_by_id(&self) -> impl Iterator<Item = &Arc<T>> {
        self.named(&self.by_id)
    }

    pub(crate) fn seek(&self, seek: &Seek, id: fn(Uuid) -> T::Id) -> Rows<'_, T> {
        match seek {
            Seek::Ids(range) => Box::new(
                self.by_id.range(seek::ids(range, id)).filter_map(|(id, index)| self.at(*index, *id)),
            ),
            Seek::Created(range) => Box::new(self.rows.range(seek::created(range, id)).map(|(_, row)| row)),
        }
    }

    /// Answers the row that was there before.
    pub(crate) fn put(&mut self, row: Arc<T>) -> Option<Arc<T>> {
        let (id, create_index) = (row.id(), row.create_index());
        let old = self.rows.insert((create_index, id), row);
        if old.is_some() {
            return old;
        }
        // One that is made again takes the place of the first.
        let before = self.by_id.insert(id, create_index)?;
        self.rows.remove(&(before, id))
    }

    pub(crate) fn remove(&mut self, id: T::Id) -> Option<Arc<T>> {
        let create_index = self.by_id.remove(&id)?;
        self.rows.remove(&(create_index, id))
    }

    /// Fills the empty table.
    pub(crate) fn load(&mut self, mut rows: Vec<Arc<T>>) {
        let mut created: Vec<_> = rows.iter().map(|row| (row.id(), row.create_index())).collect();
        created.sort_unstable();
        self.by_id.extend(created);
        rows.sort_unstable_by_key(|row| (row.create_index(), row.id()));
        self.rows.extend(rows.into_iter().map(|row| ((row.create_index(), row.id()), row)));
    }
}
