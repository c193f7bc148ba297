//! Counts what each group of a job has and wants, in one walk over the job's allocations.

use std::collections::{BTreeMap, BTreeSet};

use model::{Allocation, DeploymentId, Job, JobStatus, JobType, NodeId, TaskGroup};
use sorting::Inserted;
use state::{State, Work};

use super::current::{runs, runs_everywhere};
use super::defect::Defect;
use crate::kind::desired_total;

/// The allocations of one group that matter now.
#[derive(Default)]
pub(super) struct Members<'a> {
    /// Those of any version that have not ended.
    pub(super) live: Vec<&'a Allocation>,
    work: Vec<(&'a Allocation, Work)>,
    /// Some group of the job has batch work.
    has_begun: bool,
}

impl<'a> Members<'a> {
    /// By the name of the group.
    pub(super) fn of(state: &'a State, job: &'a Job) -> BTreeMap<&'a str, Members<'a>> {
        let work = state.batch_work(job);
        let has_begun = !work.is_empty();
        let empty = |group: &'a TaskGroup| (group.name.as_str(), Members { has_begun, ..Members::default() });
        let mut groups: BTreeMap<_, _> = job.task_groups.iter().map(empty).inserted();
        for alloc in state.allocs_of_job(&job.key()).filter(|alloc| !alloc.terminal()) {
            groups.entry(&alloc.task_group).and_modify(|members| members.live.push(alloc));
        }
        for (alloc, work) in work {
            groups.entry(&alloc.task_group).and_modify(|members| members.work.push((alloc, work)));
        }
        groups
    }

    /// A sysbatch job still wants the work that it has begun on a node which has left since. Once it has ended, it wants
    /// no further node, unless it has not had any.
    pub(super) fn wanted(&self, state: &State, job: &Job, group: &TaskGroup) -> i64 {
        let has_left = |alloc: &Allocation| !state.node(alloc.node_id).is_some_and(|node| node.ready());
        let has_ended = job.status == JobStatus::Dead && !job.stop;
        match job.kind {
            JobType::Sysbatch if has_ended && self.has_begun => count(self.work.iter()),
            JobType::Sysbatch if has_ended => group.count,
            JobType::Sysbatch => desired_total(state, job, group)
                .saturating_add(count(self.work.iter().filter(|(alloc, _)| has_left(alloc)))),
            _ => desired_total(state, job, group),
        }
    }

    /// One that surges counts as one with its replacement.
    pub(super) fn alive(&self, state: &State) -> i64 {
        let is_relieved =
            |alloc: &Allocation| alloc.surges() && state.relief_of(alloc).is_some_and(|new| !new.terminal());
        count(self.live.iter().filter(|alloc| !is_relieved(alloc)))
    }

    pub(super) fn done(&self) -> i64 {
        count(self.succeeded())
    }

    /// The places in which the present version runs or has succeeded. Allocations of the `active` deployment must be
    /// healthy too, because a task that is about to crash also runs for a moment.
    pub(super) fn ready(&self, state: &State, job: &Job, active: Option<DeploymentId>) -> i64 {
        let serving = self.live.iter().copied().filter(|alloc| {
            let is_judged = active == Some(alloc.deployment_id);
            let works = || job.kind.runs_to_completion() || Defect::of(state, alloc).is_none();
            alloc.is_of(job) && runs(alloc) && works() && (!is_judged || alloc.verdict() == Some(true))
        });
        let places: BTreeSet<_> = serving.chain(self.succeeded()).map(Allocation::place).inserted();
        count(places.iter())
    }

    /// The nodes on which a group that runs everywhere has an allocation that is alive or has done its work.
    pub(super) fn served_nodes(&self, job: &Job) -> BTreeSet<NodeId> {
        let serving = self.live.iter().copied().chain(self.succeeded());
        serving.filter(|_| runs_everywhere(job)).map(|alloc| alloc.node_id).inserted()
    }

    fn succeeded(&self) -> impl Iterator<Item = &'a Allocation> {
        self.work.iter().filter(|(_, work)| *work == Work::Done).map(|(alloc, _)| *alloc)
    }
}

fn count(items: impl Iterator) -> i64 {
    i64::try_from(items.count()).unwrap_or(i64::MAX)
}
