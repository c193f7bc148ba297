//! Keeps the backup's version of a group from its data while a node that has not reported may know a newer one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::alloc::Leaving;
use model::job::defaults::ALL_NODE_POOL;
use model::{Allocation, DesiredStatus, EvalStatus, Job, JobKey, JobStatus, NodeId, Trigger};
use sorting::Inserted;

use crate::Rule;
use crate::apply::Tx;
use crate::state::takeover::may_meet_newer_data;

impl Tx<'_> {
    /// Call this as the last step of the wait for the nodes.
    pub(super) fn begin_wait_for_late_nodes(&mut self) {
        let undecided = self.state.jobs().filter(|(_, job, _)| {
            self.state.is_undecided(job)
                && job.task_groups.iter().any(|group| may_meet_newer_data(job, group))
        });
        let waiting_jobs = undecided.map(|(key, ..)| key.clone()).inserted();
        let late = self.state.nodes().filter(|node| node.owes_inventory);
        let late_nodes = late.map(|node| (node.id, node.node_pool.clone())).inserted();
        self.change_takeover(|takeover| {
            takeover.decided_jobs.clear();
            takeover.waiting_jobs = waiting_jobs;
            takeover.late_nodes = late_nodes;
        });
        self.release_located_jobs();
    }

    /// [`Takeover::earlier_indexes`] for the backup that has just become the state.
    ///
    /// [`Takeover::earlier_indexes`]: model::takeover::Takeover::earlier_indexes
    pub(super) fn indexes_of_waiting_jobs(&self) -> BTreeMap<JobKey, u64> {
        match self.state.takeover().filter(|_| self.has_rule(Rule::WaitsOutlastBackups)) {
            Some(earlier) if earlier.awaits_nodes => earlier.earlier_indexes.clone(),
            Some(earlier) => {
                earlier.waiting_jobs.iter().map(|key| (key.clone(), self.known_index(key))).inserted()
            }
            None => BTreeMap::new(),
        }
    }

    pub(super) fn note_late_node(&mut self, id: NodeId) {
        if self.state.takeover().is_some_and(|takeover| !takeover.waiting_jobs.is_empty()) {
            self.change_takeover(|takeover| drop(takeover.late_nodes.remove(&id)));
            self.release_located_jobs();
        }
    }

    /// An operator has asked for this job to run as it is.
    pub(in crate::apply) fn note_decision(&mut self, job: &Job) {
        if self.state.is_undecided(job) && job.parent_id.is_empty() {
            self.change_takeover(|takeover| {
                takeover.waiting_jobs.remove(&job.key());
                takeover.decided_jobs.extend(takeover.awaits_nodes.then(|| job.key()));
            });
        }
    }

    fn release_located_jobs(&mut self) {
        let Some(takeover) = self.state.cluster.takeover.clone() else { return };
        let late_pools: BTreeSet<&str> = takeover.late_nodes.values().map(String::as_str).inserted();
        let mut waiting_jobs = BTreeSet::<JobKey>::new();
        for key in &takeover.waiting_jobs {
            let Some(job) = self.state.job(key).cloned() else { continue };
            let has_late_node =
                late_pools.iter().any(|pool| [pool, ALL_NODE_POOL].contains(&job.node_pool.as_str()));
            let waits = match self.whereabouts(&job) {
                Whereabouts::Known => false,
                Whereabouts::Unknown if !self.has_rule(Rule::NewServersHoldAllData) => has_late_node,
                // Its allocations were collected after it had done its work.
                Whereabouts::Unknown if job.kind.runs_to_completion() && job.status == JobStatus::Dead => {
                    has_late_node
                }
                Whereabouts::Unknown | Whereabouts::Moved => has_late_node || takeover.may_lack_nodes,
            };
            if waits {
                waiting_jobs.insert(key.clone());
            } else if self.state.evals_of_job(key).any(|eval| eval.status == EvalStatus::Blocked) {
                self.evaluate(&job, Trigger::Reconnect);
            }
        }
        self.change_takeover(|takeover| {
            takeover.late_nodes.retain(|_, _| !waiting_jobs.is_empty());
            takeover.waiting_jobs = waiting_jobs;
        });
    }

    /// The least that is known about any instance of the job's groups with data.
    fn whereabouts(&self, job: &Job) -> Whereabouts {
        let key = job.key();
        let mut newest = BTreeMap::<&str, BTreeMap<&str, &Arc<Allocation>>>::new();
        for alloc in self.state.allocs_of_job(&key) {
            let known = newest.entry(&alloc.task_group).or_default().entry(&alloc.name).or_insert(alloc);
            if (self.is_located(job, known), known.create_index)
                < (self.is_located(job, alloc), alloc.create_index)
            {
                *known = alloc;
            }
        }
        let groups = job.task_groups.iter().filter(|group| may_meet_newer_data(job, group));
        let of_groups = groups.map(|group| {
            let allocs = || newest.get(group.name.as_str()).into_iter().flat_map(BTreeMap::values);
            if allocs().filter(|alloc| self.is_located(job, alloc)).count() as i64 >= group.count {
                Whereabouts::Known
            } else if allocs().any(|alloc| self.has_left_for_another(alloc)) {
                Whereabouts::Moved
            } else {
                Whereabouts::Unknown
            }
        });
        of_groups.max().unwrap_or(Whereabouts::Known)
    }

    /// True if its node has reported that it stays there, or that its work is done.
    fn is_located(&self, job: &Job, alloc: &Allocation) -> bool {
        let has_reported = self.state.node(alloc.node_id).is_some_and(|node| !node.owes_inventory);
        has_reported && !alloc.terminal() && !alloc.is_moving()
            || alloc.is_of(job) && alloc.leaving() == Some(Leaving::Finished)
    }

    /// True if the former servers may have given it a successor.
    fn has_left_for_another(&self, alloc: &Allocation) -> bool {
        // One that the present servers have given up while its node was late has none.
        let is_own_decision = alloc.alloc_modify_index > self.state.restored_index;
        (alloc.desired_status != DesiredStatus::Run || alloc.is_moving())
            && !is_own_decision
            && !matches!(alloc.leaving(), Some(Leaving::JobStopped | Leaving::Finished))
    }
}

/// What the nodes that have reported say about a group's instances.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Whereabouts {
    /// They run all of them.
    Known,
    /// They lack one, which may never have started.
    Unknown,
    /// One has left its node, and none of them has a successor.
    Moved,
}
