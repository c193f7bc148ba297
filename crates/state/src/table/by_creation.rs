//! The table type for evaluations, deployments and allocations, which are created often and changed soon after.
//!
//! Rows are ordered by creation, not by their random ids. Rows that change together are then adjacent, so one copied
//! path of the persistent tree serves many writes.

use std::sync::Arc;

use imbl::OrdMap;
use model::id::{AllocId, DeploymentId, EvalId};
use model::{Allocation, Deployment, Evaluation};
use uuid::Uuid;

use crate::state::seek::{self, Rows, Seek};

/// For fewer rows, a search for each costs less than to begin a scan.
const SCANNED_ROWS_MIN: usize = 32;
const SCANS_MAX: usize = 8;

/// A row with an id and a create index.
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

impl Created for Allocation {
    type Id = AllocId;
    fn id(&self) -> AllocId {
        self.id
    }
    fn create_index(&self) -> u64 {
        self.create_index
    }
}

#[derive(Debug, Clone)]
pub(crate) struct ByCreation<T: Created> {
    /// By create index and id.
    rows: OrdMap<(u64, T::Id), Arc<T>>,
    /// The create index of each id.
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

    /// Like `get`, but faster when the create index is known.
    pub(crate) fn at(&self, create_index: u64, id: T::Id) -> Option<&Arc<T>> {
        self.rows.get(&(create_index, id))
    }

    pub(crate) fn get_mut(&mut self, id: T::Id) -> Option<&mut Arc<T>> {
        self.rows.get_mut(&(*self.by_id.get(&id)?, id))
    }

    /// Looks up rows by (id, create index).
    pub(crate) fn named<'a>(
        &'a self,
        names: impl IntoIterator<Item = (&'a T::Id, &'a u64)>,
    ) -> impl Iterator<Item = &'a Arc<T>> {
        names.into_iter().filter_map(|(id, create_index)| self.at(*create_index, *id))
    }

    /// Like `named`, for rows of which few commands have created most. Those of one command follow each other in the
    /// table too, so a scan finds the next without a search.
    pub(crate) fn named_together<'a>(
        &'a self,
        names: Option<&'a OrdMap<T::Id, u64>>,
    ) -> impl Iterator<Item = &'a Arc<T>> {
        let scans_max = names.map_or(0, |names| names.len() / SCANNED_ROWS_MIN).min(SCANS_MAX);
        let mut scans = Vec::new();
        names.into_iter().flatten().filter_map(move |(&id, &create_index)| {
            let at = scans.iter().take_while(|(scanned, _)| *scanned != create_index).count();
            if at == scans.len() && at < scans_max {
                scans.push((create_index, self.rows.range((create_index, id)..)));
            }
            match scans.get_mut(at).and_then(|(_, scan)| scan.next()) {
                Some((key, row)) if *key == (create_index, id) => Some(row),
                _ => self.at(create_index, id),
            }
        })
    }

    /// All rows in creation order.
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

    /// Returns the previous value.
    pub(crate) fn put(&mut self, row: Arc<T>) -> Option<Arc<T>> {
        let (id, create_index) = (row.id(), row.create_index());
        let old = self.rows.insert((create_index, id), row);
        if old.is_some() {
            return old;
        }
        // A row recreated with the same id replaces the old one.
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
