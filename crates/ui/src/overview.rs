//! One small row for each job and node, which lists filter and sort. See docs/internals/web-interface.md.

mod allocs;
mod job;
mod node;

use std::sync::Arc;

use model::Job;
use state::State;

pub(crate) use allocs::JobAllocs;
pub(crate) use job::{JobRow, kind};
pub(crate) use node::NodeRow;

/// The rows of one snapshot, whatever a viewer may see of them. A clone is O(1).
#[derive(Clone, Default)]
pub struct Overview {
    state: State,
    /// By namespace and id.
    jobs: Arc<Vec<Arc<JobRow>>>,
    /// By id.
    nodes: Arc<Vec<Arc<NodeRow>>>,
}

impl Overview {
    /// The overview of another snapshot, newer or older. Only the rows that differ are made anew.
    pub fn moved_to(mut self, state: &State) -> Overview {
        replace(
            &mut self.jobs,
            state.jobs_that_differ(&self.state),
            |row| &row.key,
            |key| JobRow::of(state, key),
        );
        replace(
            &mut self.nodes,
            state.nodes_that_differ(&self.state),
            |row| &row.id,
            |id| NodeRow::of(state, *id),
        );
        Overview { state: state.clone(), ..self }
    }

    /// Each namespace with its jobs, so that rights are checked once for all of them.
    pub(crate) fn jobs_by_namespace(&self) -> impl Iterator<Item = (&str, &[Arc<JobRow>])> {
        let mut rest = self.jobs.as_slice();
        std::iter::from_fn(move || {
            let namespace = rest.first()?.key.namespace();
            Some((namespace, rest.split_off(..rest.partition_point(|row| row.key.namespace() == namespace))?))
        })
    }

    /// The row of a job of the same snapshot.
    pub(crate) fn job(&self, job: &Job) -> &JobRow {
        let at = self.jobs.binary_search_by_key(&&job.key(), |row| &row.key);
        &self.jobs[at.expect("each job of the snapshot has a row")]
    }

    /// The jobs that a periodic or parameterized job has launched.
    pub(crate) fn children(&self, parent: &Job) -> impl Iterator<Item = &JobRow> {
        let prefix = model::JobKey::new(&parent.namespace, &format!("{}/", parent.id));
        let later = self.jobs[self.jobs.partition_point(|row| row.key < prefix)..].iter().map(|row| &**row);
        later
            .take_while(move |row| row.key.text().starts_with(prefix.text()))
            .filter(|row| *row.parent_id == parent.id)
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = &NodeRow> {
        self.nodes.iter().map(|row| &**row)
    }
}

/// Replaces, adds or removes the rows with these keys. Rows and keys are in the same order.
fn replace<K: Ord, R>(
    rows: &mut Arc<Vec<Arc<R>>>,
    keys: Vec<&K>,
    key_of: fn(&R) -> &K,
    make: impl Fn(&K) -> Option<R>,
) {
    if keys.is_empty() {
        return;
    }
    let mut new = Vec::with_capacity(rows.len() + keys.len());
    let mut old = Arc::unwrap_or_clone(std::mem::take(rows)).into_iter();
    for key in keys {
        let found = old.as_slice().binary_search_by_key(&key, |row| key_of(row));
        let (Ok(before) | Err(before)) = found;
        new.extend(old.by_ref().take(before));
        if found.is_ok() {
            old.next();
        }
        new.extend(make(key).map(Arc::new));
    }
    new.extend(old);
    *rows = Arc::new(new);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_set_of_rows_becomes_any_other_and_readers_keep_theirs() {
        let members = |set: u8| (0..5).filter(|bit| set >> bit & 1 == 1).collect::<Vec<u8>>();
        let rows = |set| Arc::new(members(set).into_iter().map(Arc::new).collect::<Vec<_>>());
        for (from, to) in (0..32).flat_map(|from| (0..32).map(move |to| (from, to))) {
            let (read, changed) = (rows(from), members((from ^ to) | 0b100));
            let mut moved = read.clone();
            replace(
                &mut moved,
                changed.iter().collect(),
                |row| row,
                |key| members(to).contains(key).then_some(*key),
            );
            assert_eq!((read, moved), (rows(from), rows(to)));
        }
    }
}
