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

use crate::order::replace;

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
