//! The jobs table, with each job's versions, summary, tallies and evaluation ids.
//!
//! Everything that changes with a job is in one record. A write to a persistent tree copies the nodes on its path and
//! increments the reference count of each of their entries, so five separate tables would cost five times as much per
//! registration.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use litemap::LiteMap;
use model::id::{DeploymentId, EvalId, JobKey};
use model::job::{JobSubmission, ScalingEvents};
use model::{Allocation, ByGroup, ClientStatus, Deployment, Evaluation, Job, JobStatus};
use serde::{Deserialize, Serialize};

use super::by_creation::Created;
use super::job_links::JobLinks;

/// A job's current version and its summary.
#[derive(Debug, Clone)]
pub(crate) struct JobEntry {
    pub(crate) job: Arc<Job>,
    pub(crate) summary: Arc<JobSummary>,
}

/// Counts of a job's objects. They are kept for a purged job until its last object is gone.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    pub(crate) allocs: u64,
    pub(crate) allocs_live: u64,
    pub(crate) evals: u64,
    pub(crate) evals_live: u64,
    pub(crate) deployments_active: u64,
}

impl Tally {
    /// Follows the write or the removal of an allocation.
    pub(crate) fn count_alloc(&mut self, old: Option<&Allocation>, new: Option<&Allocation>) {
        let live = |alloc: Option<&Allocation>| u64::from(alloc.is_some_and(|alloc| !alloc.terminal()));
        self.allocs = self.allocs + u64::from(new.is_some()) - u64::from(old.is_some());
        self.allocs_live = self.allocs_live + live(new) - live(old);
    }
}

/// Allocations of a job by group and client status: `JobSummary` of the API.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct JobSummary {
    pub groups: ByGroup<GroupSummary>,
    pub children: ChildrenSummary,
    /// The API shows no children, as Nomad does once it has recounted a job that launches none.
    pub childless: bool,
    pub create_index: u64,
    pub modify_index: u64,
}

/// Jobs that a periodic or parameterized job launched, by status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ChildrenSummary {
    pub pending: i64,
    pub running: i64,
    pub dead: i64,
}

impl ChildrenSummary {
    /// True if any child is pending or running.
    pub fn alive(&self) -> bool {
        self.pending + self.running > 0
    }

    /// Moves one child between statuses. `from` is `None` for a new child, and `to` for a purged one.
    pub(crate) fn shift(&mut self, from: Option<JobStatus>, to: Option<JobStatus>) {
        for (status, step) in [(from, -1), (to, 1)] {
            let count = match status {
                None => continue,
                Some(JobStatus::Pending) => &mut self.pending,
                Some(JobStatus::Running) => &mut self.running,
                Some(JobStatus::Dead) => &mut self.dead,
            };
            *count = (*count + step).max(0);
        }
    }
}

/// Allocations of one group by client status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct GroupSummary {
    /// Not yet placed.
    pub queued: i64,
    pub complete: i64,
    pub failed: i64,
    pub running: i64,
    /// Placed, not yet running.
    pub starting: i64,
    /// On a node that is down.
    pub lost: i64,
    /// On a disconnected node.
    pub unknown: i64,
}

impl GroupSummary {
    fn count(&mut self, status: ClientStatus) -> &mut i64 {
        match status {
            ClientStatus::Pending => &mut self.starting,
            ClientStatus::Running => &mut self.running,
            ClientStatus::Complete => &mut self.complete,
            ClientStatus::Failed => &mut self.failed,
            ClientStatus::Lost => &mut self.lost,
            ClientStatus::Unknown => &mut self.unknown,
        }
    }

    /// Moves one allocation between statuses. `from` is `None` for a new allocation.
    pub(crate) fn shift(&mut self, from: Option<ClientStatus>, to: ClientStatus) {
        if let Some(from) = from {
            let count = self.count(from);
            *count = (*count - 1).max(0);
        } else {
            self.queued = (self.queued - 1).max(0);
        }
        *self.count(to) += 1;
    }
}

/// The progress of a periodic job's schedule. It outlasts the collection of the children.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct PeriodicLaunch {
    /// The last launch, or the start of the schedule, ns since 1970. No earlier launch is pending.
    pub(crate) launch_ns: i64,
    /// How many launches have made no child since the last that did.
    pub skipped: u64,
    /// When a child last did all its work, ns since 1970; 0 if none has.
    pub succeeded_ns: i64,
    /// The id of the newest child that has ended by itself, if it left work undone.
    pub failed_child: String,
    /// The create index of that newest child, however it ended.
    pub ended_index: u64,
}

/// Job key, incarnation (create index) and version. The incarnation separates a purged job from a new one of the same
/// id.
pub(crate) type VersionKey = (JobKey, u64, u64);

/// Everything stored under one job key.
#[derive(Debug, Clone, Default)]
pub(crate) struct Record {
    /// The current job; none once it is purged.
    pub(crate) entry: Option<JobEntry>,
    pub(crate) tally: Tally,
    /// Sorted by incarnation and version. Short, because old versions are removed.
    versions: Vec<Arc<Job>>,
    /// Evaluation ids with their create indexes; usually one or two.
    pub(crate) evals: LiteMap<EvalId, u64>,
    /// Deployment ids with their create indexes.
    pub(crate) deployments: LiteMap<DeploymentId, u64>,
}

/// Records are compared by identity. Every write of a job's allocation, evaluation or deployment copies a record that a
/// snapshot shares, even if no count changes, and `State::jobs_that_differ` has to see that.
impl PartialEq for Record {
    fn eq(&self, other: &Record) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Record {
    /// A record with no tallies yet. `versions` must be sorted.
    pub(crate) fn of(entry: Option<JobEntry>, versions: Vec<Arc<Job>>) -> Self {
        Record { entry, versions, ..Record::default() }
    }

    fn is_empty(&self) -> bool {
        self.entry.is_none()
            && self.tally == Tally::default()
            && self.versions.is_empty()
            && self.evals.is_empty()
            && self.deployments.is_empty()
    }

    fn place(&self, incarnation: u64, version: u64) -> Result<usize, usize> {
        self.versions.binary_search_by_key(&(incarnation, version), |job| (job.create_index, job.version))
    }

    fn version(&self, incarnation: u64, version: u64) -> Option<&Arc<Job>> {
        self.place(incarnation, version).ok().map(|at| &self.versions[at])
    }

    fn put_version(&mut self, job: Arc<Job>) {
        match self.place(job.create_index, job.version) {
            Ok(at) => self.versions[at] = job,
            Err(at) => self.versions.insert(at, job),
        }
    }
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Jobs {
    /// Empty records are removed.
    pub(crate) records: OrdMap<JobKey, Arc<Record>>,
    /// Number of records with a current job.
    pub(crate) count: usize,
    pub(crate) submissions: OrdMap<VersionKey, Arc<JobSubmission>>,
    pub(crate) scaling_events: OrdMap<JobKey, Arc<ScalingEvents>>,
    /// System and sysbatch jobs, which are evaluated when a node becomes ready.
    pub(crate) on_every_node: OrdSet<JobKey>,
    /// Jobs with scaling policies.
    pub(crate) scaled: OrdSet<JobKey>,
    /// Jobs with a task that is a CSI plugin.
    pub(crate) with_plugins: OrdSet<JobKey>,
    /// Current jobs by the index of their last change.
    pub(crate) by_change: OrdSet<(u64, JobKey)>,
    /// Only periodic jobs with an active schedule.
    pub(crate) launches: OrdMap<JobKey, PeriodicLaunch>,
    pub(crate) links: Arc<JobLinks>,
}

impl Jobs {
    pub(crate) fn current(&self, key: &JobKey) -> Option<&JobEntry> {
        self.records.get(key)?.entry.as_ref()
    }

    /// All current jobs, by name.
    pub(crate) fn all(&self) -> impl Iterator<Item = (&JobKey, &JobEntry)> {
        self.records.iter().filter_map(|(key, record)| Some((key, record.entry.as_ref()?)))
    }

    /// Stores a job as the current one and as a version.
    pub(crate) fn put(&mut self, key: &JobKey, job: Arc<Job>) {
        if follows_nodes(&job) {
            self.on_every_node.insert(key.clone());
        } else {
            self.on_every_node.remove(key);
        }
        if job.scaling_policies().next().is_some() {
            self.scaled.insert(key.clone());
        } else {
            self.scaled.remove(key);
        }
        if job.runs_csi_plugin() {
            self.with_plugins.insert(key.clone());
        } else {
            self.with_plugins.remove(key);
        }
        let (changed, new) = (job.modify_index, job.clone());
        let before = self.change(key, |record| {
            record.put_version(job.clone());
            let summary = record.entry.as_ref().map(|entry| entry.summary.clone()).unwrap_or_default();
            record.entry.replace(JobEntry { job, summary }).map(|old| old.job)
        });
        self.relink(key, before.as_deref(), Some(&new));
        let before = before.map(|old| old.modify_index);
        self.count += usize::from(before.is_none());
        if before != Some(changed) {
            if let Some(before) = before {
                self.by_change.remove(&(before, key.clone()));
            }
            self.by_change.insert((changed, key.clone()));
        }
    }

    pub(crate) fn relink(&mut self, key: &JobKey, old: Option<&Job>, new: Option<&Job>) {
        if let Some((old, new)) = old.zip(new).filter(|(old, new)| JobLinks::name_the_same(old, new)) {
            return Arc::make_mut(&mut self.links).note_progress(key, old, new);
        }
        for (job, present) in [(old, false), (new, true)] {
            if let Some(job) = job.filter(|job| JobLinks::concern(job)) {
                Arc::make_mut(&mut self.links).note(key, job, present);
            }
        }
    }

    pub(crate) fn put_summary(&mut self, key: &JobKey, summary: Arc<JobSummary>) {
        self.change(key, |record| {
            if let Some(entry) = &mut record.entry {
                entry.summary = summary;
            }
        });
    }

    /// Removes the current job but keeps its versions.
    pub(crate) fn remove(&mut self, key: &JobKey) {
        self.on_every_node.remove(key);
        self.scaled.remove(key);
        self.with_plugins.remove(key);
        if let Some(gone) = self.change(key, |record| record.entry.take()) {
            self.count -= 1;
            self.relink(key, Some(&gone.job), None);
            self.by_change.remove(&(gone.job.modify_index, key.clone()));
        }
    }

    /// Modifies a record, creating it if it is missing and removing it if it becomes empty.
    pub(crate) fn change<T>(&mut self, key: &JobKey, change: impl FnOnce(&mut Record) -> T) -> T {
        let Some(record) = self.records.get_mut(key) else {
            let mut record = Record::default();
            let answer = change(&mut record);
            if !record.is_empty() {
                self.records.insert(key.clone(), Arc::new(record));
            }
            return answer;
        };
        let record = Arc::make_mut(record);
        let answer = change(record);
        if record.is_empty() {
            self.records.remove(key);
        }
        answer
    }

    /// Lets `State::jobs_that_differ` see a change that is stored outside of the job's record.
    pub(crate) fn mark_changed(&mut self, key: &JobKey) {
        self.change(key, |_| ());
    }

    pub(crate) fn tally(&self, key: &JobKey) -> Tally {
        self.records.get(key).map(|record| record.tally).unwrap_or_default()
    }

    /// Updates a job's record after an evaluation was written or removed.
    pub(crate) fn note_eval(&mut self, key: &JobKey, old: Option<&Evaluation>, new: Option<&Evaluation>) {
        let live = |eval: Option<&Evaluation>| u64::from(eval.is_some_and(|eval| !eval.terminal()));
        self.change(key, |Record { tally, evals, .. }| {
            tally.evals = tally.evals + u64::from(new.is_some()) - u64::from(old.is_some());
            tally.evals_live = tally.evals_live + live(new) - live(old);
            name(evals, old, new);
        });
    }

    /// Updates a job's record after a deployment was written or removed.
    pub(crate) fn note_deployment(
        &mut self,
        key: &JobKey,
        old: Option<&Deployment>,
        new: Option<&Deployment>,
    ) {
        let active = |one: Option<&Deployment>| u64::from(one.is_some_and(|one| one.status.active()));
        self.change(key, |Record { tally, deployments, .. }| {
            tally.deployments_active = tally.deployments_active + active(new) - active(old);
            name(deployments, old, new);
        });
    }

    /// Versions of a job's incarnation, oldest first.
    pub(crate) fn versions_of(&self, key: &JobKey, incarnation: u64) -> impl Iterator<Item = &Arc<Job>> {
        self.stored_versions(key).iter().filter(move |job| job.create_index == incarnation)
    }

    /// Versions of all of a job's incarnations.
    pub(crate) fn stored_versions(&self, key: &JobKey) -> &[Arc<Job>] {
        self.records.get(key).map(|record| record.versions.as_slice()).unwrap_or_default()
    }

    /// All versions of all incarnations, by name.
    pub(crate) fn versions(&self) -> impl Iterator<Item = (&JobKey, &Arc<Job>)> {
        self.records.iter().flat_map(|(key, record)| record.versions.iter().map(move |job| (key, job)))
    }

    pub(crate) fn version(&self, key: &JobKey, incarnation: u64, version: u64) -> Option<&Arc<Job>> {
        self.records.get(key)?.version(incarnation, version)
    }

    pub(crate) fn put_version(&mut self, key: &JobKey, job: Arc<Job>) {
        self.change(key, |record| record.put_version(job));
    }

    pub(crate) fn remove_version(&mut self, key: &JobKey, incarnation: u64, version: u64) {
        self.change(key, |record| {
            if let Ok(at) = record.place(incarnation, version) {
                record.versions.remove(at);
            }
        });
    }
}

/// True for a job that has to be evaluated when a node becomes ready.
pub(crate) fn follows_nodes(job: &Job) -> bool {
    job.kind.runs_on_every_node() && !job.is_queued()
}

/// Updates a record's list of evaluation or deployment ids.
fn name<T: Created>(names: &mut LiteMap<T::Id, u64>, old: Option<&T>, new: Option<&T>) {
    match (old, new) {
        (Some(old), Some(new)) if old.create_index() == new.create_index() => {}
        (_, Some(new)) => drop(names.insert(new.id(), new.create_index())),
        (Some(old), None) => drop(names.remove(&old.id())),
        (None, None) => {}
    }
}
