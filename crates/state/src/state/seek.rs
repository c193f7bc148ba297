//! Range scans over the large tables in each list order, so that a page costs nothing for the rows before it.

use std::ops::{Bound, RangeInclusive};
use std::sync::Arc;

use model::id::{AllocId, DeploymentId, EvalId, JobKey, NodeId};
use model::{Allocation, Deployment, Evaluation, Job, Node};
use uuid::Uuid;

use super::State;
use crate::table::jobs::JobSummary;

/// Rows, to be read from either end.
pub type Rows<'a, T> = Box<dyn DoubleEndedIterator<Item = &'a Arc<T>> + 'a>;

/// A range of rows and their order.
#[derive(Debug, Clone)]
pub enum Seek {
    /// By id.
    Ids(RangeInclusive<Uuid>),
    /// By create index.
    Created(RangeInclusive<u64>),
}

/// Converts a UUID range to a range of typed ids.
pub(crate) fn ids<I>(range: &RangeInclusive<Uuid>, id: fn(Uuid) -> I) -> RangeInclusive<I> {
    id(*range.start())..=id(*range.end())
}

/// Converts an index range to a range of (create index, id) keys.
pub(crate) fn created<I>(range: &RangeInclusive<u64>, id: fn(Uuid) -> I) -> RangeInclusive<(u64, I)> {
    (*range.start(), id(Uuid::nil()))..=(*range.end(), id(Uuid::max()))
}

impl State {
    pub fn seek_evals(&self, seek: &Seek) -> Rows<'_, Evaluation> {
        self.evals.seek(seek, EvalId)
    }

    pub fn seek_deployments(&self, seek: &Seek) -> Rows<'_, Deployment> {
        self.deployments.seek(seek, DeploymentId)
    }

    pub fn seek_allocs(&self, seek: &Seek) -> Rows<'_, Allocation> {
        self.allocs.rows.seek(seek, AllocId)
    }

    pub fn seek_nodes(&self, range: &RangeInclusive<Uuid>) -> Rows<'_, Node> {
        Box::new(self.nodes.by_id.range(ids(range, NodeId)).map(|(_, node)| node))
    }

    /// The jobs in an inclusive key range.
    pub fn seek_jobs(
        &self,
        range: RangeInclusive<JobKey>,
    ) -> impl DoubleEndedIterator<Item = (&Arc<Job>, &Arc<JobSummary>)> {
        let entries = self.jobs.records.range(range).filter_map(|(_, record)| record.entry.as_ref());
        entries.map(|entry| (&entry.job, &entry.summary))
    }

    /// The jobs whose modify index is in the range, in that order.
    pub fn seek_jobs_by_change(&self, range: &RangeInclusive<u64>) -> Rows<'_, Job> {
        let before = |index| (index, JobKey::default());
        let end = range.end().checked_add(1).map_or(Bound::Unbounded, |next| Bound::Excluded(before(next)));
        let keys = self.jobs.by_change.range((Bound::Included(before(*range.start())), end));
        Box::new(keys.filter_map(|(_, key)| self.job(key)))
    }

    /// The jobs that have scaling policies, by name.
    pub fn scaled_jobs(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.jobs.scaled.iter().filter_map(|key| self.job(key))
    }
}
