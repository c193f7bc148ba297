//! The [`State`] type and its queries.

mod capacity;
mod cluster;
pub(crate) mod csi;
pub(crate) mod dependencies;
pub(crate) mod difference;
mod disks;
pub(crate) mod gate;
pub(crate) mod homes;
pub(crate) mod membership;
pub(crate) mod mesh;
pub(crate) mod pacing;
pub(crate) mod progress;
mod protection;
mod quota;
mod retention;
pub(crate) mod revisions;
mod root_keys;
mod schedule;
pub(crate) mod seek;
mod services;
pub(crate) mod standing;
pub(crate) mod takeover;
mod volume_claims;
pub(crate) mod work;

use std::collections::BTreeSet;
use std::sync::Arc;

use imbl::OrdMap;
use model::alloc::DesiredAlloc;
use model::condition::{Conditions, Subject};
use model::id::{AllocId, DeploymentId, EvalId, JobKey, NodeId, Seed};
use model::job::{JobSubmission, ScalingEvents};
use model::plan::{Placement, Plan};
use model::{Allocation, Deployment, Evaluation, FeatureLevel, Job, Node, RootKey};

use crate::command::restore::RestorePart;
use crate::table::Table;
use crate::table::allocs::Allocs;
use crate::table::by_creation::ByCreation;
use crate::table::capacity::Capacity;
use crate::table::cluster::Cluster;
use crate::table::jobs::{JobEntry, JobSummary, Jobs, PeriodicLaunch};
use crate::table::nodes::Nodes;
use crate::table::root_keys::RootKeys;
use crate::table::services::Services;
use crate::table::variables::Variables;

/// All replicated data at one index. A clone is O(1) and serves as a reader's snapshot.
#[derive(Debug, Clone, Default)]
pub struct State {
    pub(crate) index: u64,
    pub(crate) tenure: u64,
    pub(crate) feature_level: FeatureLevel,
    pub(crate) table_index: [u64; Table::ALL.len()],
    pub(crate) jobs: Jobs,
    pub(crate) evals: ByCreation<Evaluation>,
    pub(crate) allocs: Allocs,
    pub(crate) capacity: Capacity,
    pub(crate) deployments: ByCreation<Deployment>,
    pub(crate) nodes: Nodes,
    pub(crate) root_keys: RootKeys,
    pub(crate) cluster: Cluster,
    pub(crate) variables: Variables,
    pub(crate) services: Services,
    pub(crate) mesh: Arc<mesh::Mesh>,
    pub(crate) membership: Arc<membership::Membership>,
    pub(crate) conditions: OrdMap<Subject, Arc<Conditions>>,
    /// Behind one pointer, because every command clones the state and few change these tables.
    pub(crate) acl: Arc<crate::table::acl::Acl>,
    pub(crate) csi: Arc<crate::table::csi::Csi>,
    /// The index at which each node class last gained capacity. It is replicated so that a new leader unblocks only the
    /// evaluations that missed it.
    pub(crate) room_freed: OrdMap<String, u64>,
    /// Index of the last restore of a snapshot; 0 without one.
    pub(crate) restored_index: u64,
    /// Id of that restore.
    pub(crate) epoch: Option<Seed>,
    /// Ids of the clusters whose backups this state descends from.
    pub(crate) former_clusters: Arc<BTreeSet<String>>,
    /// Parts of a restore in progress, by number. Only the restore reads them.
    pub(crate) restore: OrdMap<u64, Arc<RestorePart>>,
}

impl State {
    /// An empty state at index 0.
    pub fn new() -> Self {
        State::default()
    }

    /// The index that clients see. Every command increments it.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// The tenure of the last leader that took over.
    pub fn tenure(&self) -> u64 {
        self.tenure
    }

    /// The level by which commands are applied.
    pub fn feature_level(&self) -> FeatureLevel {
        self.feature_level
    }

    /// Index of the last snapshot restore, or 0. Reads treat every object as at least this new.
    pub fn restored_index(&self) -> u64 {
        self.restored_index
    }

    /// The id of the last restore. Data read in another epoch may have been rolled back.
    pub fn epoch(&self) -> Option<Seed> {
        self.epoch
    }

    /// A copy for a backup, which records the id of the saving cluster.
    pub fn saved_by(&self, cluster: Option<String>) -> State {
        let mut saved = self.clone();
        Arc::make_mut(&mut saved.former_clusters).extend(cluster);
        saved
    }

    /// True if a backup of `cluster` was restored here, so that its client agents are accepted.
    pub fn descends_from(&self, cluster: &str) -> bool {
        self.former_clusters.contains(cluster)
    }

    /// Index of the last change of a table; 0 when nothing was ever written to it.
    pub fn table_index(&self, table: Table) -> u64 {
        self.table_index[table.number()]
    }

    /// Index of the last change of any of these tables.
    pub fn last_index(&self, tables: &[Table]) -> u64 {
        tables.iter().map(|&table| self.table_index(table)).max().unwrap_or(0)
    }

    /// Each node class with the index at which it last gained capacity.
    pub fn capacity_freed(&self) -> impl Iterator<Item = (&str, u64)> {
        self.room_freed.iter().map(|(class, &index)| (class.as_str(), index))
    }

    // ----- jobs -----

    /// The current version of a job.
    pub fn job(&self, key: &JobKey) -> Option<&Arc<Job>> {
        self.jobs.current(key).map(|entry| &entry.job)
    }

    pub fn job_summary(&self, key: &JobKey) -> Option<&Arc<JobSummary>> {
        self.jobs.current(key).map(|entry| &entry.summary)
    }

    /// All jobs with their summaries, by namespace and id.
    pub fn jobs(&self) -> impl Iterator<Item = (&JobKey, &Arc<Job>, &Arc<JobSummary>)> {
        self.jobs.all().map(|(key, JobEntry { job, summary })| (key, job, summary))
    }

    /// Jobs of one namespace whose id starts with `prefix`, by id.
    pub fn jobs_with_prefix<'a>(
        &'a self,
        namespace: &'a str,
        prefix: &'a str,
    ) -> impl Iterator<Item = (&'a Arc<Job>, &'a Arc<JobSummary>)> {
        let records = self.jobs.records.range(JobKey::new(namespace, prefix)..);
        let mine =
            records.take_while(move |(key, _)| key.namespace() == namespace && key.id().starts_with(prefix));
        let entries = mine.filter_map(|(_, record)| record.entry.as_ref());
        entries.map(|JobEntry { job, summary }| (job, summary))
    }

    pub fn job_count(&self) -> usize {
        self.jobs.count
    }

    /// The versions that the API lists, since the job was last purged, newest first.
    pub fn job_versions(&self, key: &JobKey) -> Vec<Arc<Job>> {
        // Versions beyond the history are stored while allocations run them, but are not shown.
        self.versions_by_history(key).filter(|(_, is_kept)| *is_kept).map(|(job, _)| job.clone()).collect()
    }

    /// All stored versions of a job, newest first, each with whether it belongs to its history. That holds the tracked
    /// number of versions and of revisions, the tagged ones and the newest stable one.
    pub(crate) fn versions_by_history(&self, key: &JobKey) -> impl Iterator<Item = (&Arc<Job>, bool)> {
        let stored = self.job(key).into_iter().flat_map(|job| self.jobs.versions_of(key, job.create_index));
        let (tracked, mut revisions, mut has_stable) = (self.tracked_versions(), 0, false);
        stored.collect::<Vec<_>>().into_iter().rev().enumerate().map(move |(at, job)| {
            let own = self.revisions(job);
            revisions += usize::from(own.is_new());
            let is_newest_stable = own.is_stable() && !std::mem::replace(&mut has_stable, true);
            let is_tracked = at < tracked || own.is_new() && revisions <= tracked;
            (job, is_tracked || is_newest_stable || job.version_tag.is_some())
        })
    }

    /// True for a child whose parent is gone.
    pub fn is_orphan(&self, job: &Job) -> bool {
        job.parent_key().is_some_and(|parent| self.job(&parent).is_none())
    }

    /// How many untagged versions are kept of a job.
    fn tracked_versions(&self) -> usize {
        let set = self.cluster.scheduler.as_ref().map_or(0, |config| config.tracked_versions);
        (if set == 0 { model::operator::DEFAULT_TRACKED_VERSIONS } else { set }) as usize
    }

    /// The job version that a placement uses.
    pub fn job_of_placement(&self, plan: &Plan, placement: &Placement) -> Option<&Arc<Job>> {
        let version = placement.older_version.unwrap_or(plan.job_version);
        self.job_version(&plan.job, plan.job_create_index, version)
    }

    /// One version of one incarnation of a job.
    pub fn job_version(&self, key: &JobKey, incarnation: u64, version: u64) -> Option<&Arc<Job>> {
        self.jobs.version(key, incarnation, version)
    }

    /// The source text of a version of the current incarnation.
    pub fn job_submission(&self, key: &JobKey, version: u64) -> Option<&Arc<JobSubmission>> {
        let incarnation = self.job(key)?.create_index;
        self.jobs.submissions.get(&(key.clone(), incarnation, version))
    }

    pub fn scaling_events(&self, key: &JobKey) -> Option<&Arc<ScalingEvents>> {
        self.jobs.scaling_events.get(key)
    }

    /// A periodic job's last launch, or the start of its schedule, in ns since 1970. `None` if the schedule is
    /// inactive.
    pub fn periodic_launch(&self, key: &JobKey) -> Option<i64> {
        self.jobs.launches.get(key).map(|launch| launch.launch_ns)
    }

    /// How a periodic job's schedule has gone. `None` if it is inactive.
    pub fn periodic_history(&self, key: &JobKey) -> Option<&PeriodicLaunch> {
        self.jobs.launches.get(key)
    }

    // ----- conditions -----

    /// What the leader has stored about a subject that needs attention.
    pub fn condition(&self, subject: &Subject) -> Option<&Conditions> {
        self.conditions.get(subject).map(|condition| &**condition)
    }

    /// The stored conditions of servers, by name.
    pub fn server_conditions(&self) -> impl Iterator<Item = (&Subject, &Conditions)> {
        self.conditions
            .range(Subject::Server(String::new())..)
            .map(|(subject, condition)| (subject, &**condition))
    }

    // ----- evaluations -----

    pub fn eval(&self, id: EvalId) -> Option<&Arc<Evaluation>> {
        self.evals.get(id)
    }

    /// All evaluations, oldest first.
    pub fn evals(&self) -> impl Iterator<Item = &Arc<Evaluation>> {
        self.evals.all()
    }

    /// Evaluations of a job, by id.
    pub fn evals_of_job(&self, key: &JobKey) -> impl Iterator<Item = &Arc<Evaluation>> {
        self.evals.named(self.jobs.records.get(key).into_iter().flat_map(|record| &record.evals))
    }

    // ----- allocations -----

    pub fn alloc(&self, id: AllocId) -> Option<&Arc<Allocation>> {
        self.allocs.rows.get(id)
    }

    /// The allocation, if it is on this node. In a large cluster this is quicker than [`State::alloc`].
    pub fn alloc_on(&self, node: NodeId, id: AllocId) -> Option<&Arc<Allocation>> {
        self.allocs.on_node(node, id)
    }

    /// All allocations, oldest first.
    pub fn allocs(&self) -> impl Iterator<Item = &Arc<Allocation>> {
        self.allocs.rows.all()
    }

    /// Allocations of a job, by id.
    pub fn allocs_of_job(&self, key: &JobKey) -> impl Iterator<Item = &Arc<Allocation>> + use<'_> {
        self.allocs.of_job(key)
    }

    /// Allocations on a node, by id.
    pub fn allocs_of_node(&self, node: NodeId) -> impl Iterator<Item = &Arc<Allocation>> {
        self.allocs.of_node(node)
    }

    /// The allocations that a node's agent is told of, by id.
    pub fn allocs_for_agent(&self, node: NodeId) -> impl Iterator<Item = &Arc<Allocation>> {
        self.allocs.of_node(node).filter(|alloc| !alloc.is_withheld())
    }

    /// What the servers want of each of [`State::allocs_for_agent`]. It reads none of them.
    pub fn desired_allocs(&self, node: NodeId) -> impl Iterator<Item = (AllocId, DesiredAlloc)> {
        self.allocs.desired_on(node)
    }

    /// The allocations that a node's drain is still waiting for.
    pub fn left_on<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = &'a Allocation> {
        let ignored = |alloc: &Allocation| node.drain.as_ref().is_some_and(|drain| drain.ignores(&alloc.job));
        let allocs = self.allocs.of_node(node.id).map(|alloc| &**alloc);
        allocs.filter(move |alloc| !alloc.client_status.terminal() && !ignored(alloc))
    }

    pub fn is_on_draining_node(&self, alloc: &Allocation) -> bool {
        self.node(alloc.node_id).is_some_and(|node| node.drain.is_some())
    }

    /// Allocations that an evaluation made, by id.
    pub fn allocs_of_eval(&self, eval: EvalId) -> impl Iterator<Item = &Arc<Allocation>> {
        self.allocs.of_eval(eval)
    }

    // ----- deployments -----

    pub fn deployment(&self, id: DeploymentId) -> Option<&Arc<Deployment>> {
        self.deployments.get(id)
    }

    /// All deployments, by id.
    pub fn deployments(&self) -> impl Iterator<Item = &Arc<Deployment>> {
        self.deployments.all_by_id()
    }

    /// Deployments of a job, by id.
    pub fn deployments_of_job(&self, key: &JobKey) -> impl Iterator<Item = &Arc<Deployment>> {
        self.deployments.named(self.jobs.records.get(key).into_iter().flat_map(|record| &record.deployments))
    }

    /// The newest deployment of a job's current incarnation.
    pub fn latest_deployment(&self, key: &JobKey) -> Option<&Arc<Deployment>> {
        let job = self.job(key)?;
        let mine =
            self.deployments_of_job(key).filter(|deployment| deployment.job_create_index == job.create_index);
        mine.max_by_key(|deployment| deployment.create_index)
    }

    // ----- nodes and keys -----

    pub fn node(&self, id: NodeId) -> Option<&Arc<Node>> {
        self.nodes.by_id.get(&id)
    }

    /// All nodes, by id.
    pub fn nodes(&self) -> impl ExactSizeIterator<Item = &Arc<Node>> {
        self.nodes.by_id.values()
    }

    /// All signing keys, by id.
    pub fn root_keys(&self) -> impl Iterator<Item = &Arc<RootKey>> {
        self.root_keys.by_id.values()
    }
}
