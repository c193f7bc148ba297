//! The JSON form of a job. Conversion to the model fills omitted fields from `model::job::defaults`.

pub mod block;
mod dropped;
mod group;
mod limits;
mod regional;
mod task;

use model::JobType;
use model::id::DEFAULT_NAMESPACE;
use model::job::defaults::{
    DEFAULT_DATACENTER_GLOB, DEFAULT_NODE_POOL, DEFAULT_PRIORITY, DEFAULT_REGION, SECOND_NS,
};
use model::job::validate::Faults;
use model::job::{
    Affinity, Constraint, Dependency, JobUi, Multiregion, ParameterizedJob, PeriodicConfig, Spread,
    UpdateStrategy, VersionTag,
};
use model::wire::{Blob, Dict, List};

use crate::shape::shape;
use block::{Migrate, Reschedule, Update};
pub use group::TaskGroup;
pub use task::Task;

shape! {
    /// A job: what to run, how many of it and where. A request may leave out every field that has a default, and the
    /// servers ignore the fields that they set themselves.
    Job {
        /// Preferences among the nodes, for all groups.
        "Affinities" affinities: List<Affinity>,
        /// If true, the servers apply a plan of this job whole or not at all. It does not make tasks start together.
        "AllAtOnce" all_at_once: Option<bool>,
        /// Conditions that a node must meet, for all groups.
        "Constraints" constraints: List<Constraint>,
        /// Stored and without effect, because Consul's namespaces are not supported.
        "ConsulNamespace" consul_namespace: Option<String>,
        /// Accepted from older clients and discarded.
        "ConsulToken" consul_token: Option<String> = empty,
        "CreateIndex" create_index: Option<u64>,
        /// The datacenters whose nodes may run the job. `*` in a name matches any text.
        "Datacenters" datacenters: Option<Vec<String>>,
        /// The jobs that all groups wait for. Nomad does not have this.
        "DependsOn" depends_on: Option<Vec<Dependency>> = empty,
        /// The token of the dispatch that created this job. The servers set it.
        "DispatchIdempotencyToken" dispatch_idempotency_token: Option<String>,
        /// True if a dispatch created this job. A registration that sets it is refused.
        "Dispatched" dispatched: bool,
        /// When a registration with `Force` last made the job run again, in nanoseconds since 1970. The servers set it.
        "ForcedTime" forced_time: Option<i64> = empty,
        /// The id, unique in the namespace. Registering an id that exists updates that job.
        "ID" id: Option<String>,
        /// The index of the write that last changed the job's definition. `EnforceIndex` compares with it.
        "JobModifyIndex" job_modify_index: Option<u64>,
        /// Metadata, which tasks get as `NOMAD_META_<key>`. A group's and a task's own values take precedence.
        "Meta" meta: Dict,
        /// Defaults for the `Migrate` of each group. The servers store them in the groups.
        "Migrate" migrate: Option<Migrate> = empty,
        "ModifyIndex" modify_index: Option<u64>,
        /// Makes the servers register a copy of the job in each of several regions.
        "Multiregion" multiregion: Option<Multiregion>,
        /// A name for display. It need not be unique.
        "Name" name: Option<String>,
        /// The namespace of the job. It must exist.
        "Namespace" namespace: Option<String>,
        /// The node pool whose nodes may run the job. The pool `all` has every node.
        "NodePool" node_pool: Option<String>,
        /// The accessor id of the token that registered this version. The servers set it.
        "NomadTokenID" nomad_token_id: Option<String>,
        /// Makes a batch or sysbatch job a template that runs only when it is dispatched.
        "ParameterizedJob" parameterized_job: Option<ParameterizedJob>,
        /// The periodic or parameterized job that launched this one. The servers set it.
        "ParentID" parent_id: Option<String>,
        /// The payload of the dispatch that created this job. A registration may not have one.
        "Payload" payload: Blob,
        /// Makes a batch or sysbatch job launch a child on a schedule. A parameterized job launches nothing itself;
        /// each job that is dispatched from it has the schedule.
        "Periodic" periodic: Option<PeriodicConfig>,
        /// A job of higher priority is scheduled first and may preempt others. From 1 to `server.job_max_priority`; the
        /// default comes from `server.job_default_priority`.
        "Priority" priority: Option<i64>,
        /// For a child that waits because of `MaxRunning`, its place in the queue, from 1. The servers set it.
        "QueuePosition" queue_position: Option<u64> = empty,
        /// The region that runs the job. `global` stands for the region of the agent that gets the request.
        "Region" region: Option<String>,
        /// Defaults for the `ReschedulePolicy` of each group. The servers store them in the groups.
        "Reschedule" reschedule: Option<Reschedule> = empty,
        /// How to distribute the allocations of every group over the nodes.
        "Spreads" spreads: List<Spread>,
        /// True if a deployment of this version succeeded, or an operator marked it. An automatic revert returns to the
        /// last stable version.
        "Stable" stable: Option<bool>,
        /// `pending`, `running` or `dead`. The servers set it.
        "Status" status: Option<String>,
        "StatusDescription" status_description: Option<String>,
        /// True if the job is stopped. Registering it with false starts it again.
        "Stop" stop: Option<bool>,
        /// When this version was registered, in nanoseconds since 1970.
        "SubmitTime" submit_time: Option<i64>,
        /// The groups of tasks. A job needs at least one.
        "TaskGroups" task_groups: Option<Vec<TaskGroup>>,
        /// `service` runs until it is stopped, and `batch` until its tasks succeed. `system` and `sysbatch` do the same
        /// on every node that fits.
        "Type" kind: Option<String>,
        /// A description and links for people who look at the job.
        "UI" ui: Option<JobUi>,
        /// Defaults for the `Update` of each group.
        "Update" update: Option<Update>,
        /// Stored and without effect, because Vault's namespaces are not supported.
        "VaultNamespace" vault_namespace: Option<String>,
        /// Accepted from older clients and discarded.
        "VaultToken" vault_token: Option<String> = empty,
        /// The version, from 0. Each change of the definition raises it.
        "Version" version: Option<u64>,
        /// The tag of this version, if it has one.
        "VersionTag" version_tag: Option<VersionTag>,
    }
}

impl Job {
    /// Converts to a canonical job. Fails if the job is too large.
    pub fn into_model(self) -> Result<model::Job, Faults> {
        self.check_limits().map_err(|fault| Faults::from_lines(vec![fault]))?;
        let kind = JobType::from(self.kind.as_deref().unwrap_or("service"));
        let of_job = group::JobDefaults {
            update: self.update.clone(),
            reschedule: self.reschedule,
            migrate: self.migrate,
        };
        let update = self.update.unwrap_or_default();
        let groups = self.task_groups.unwrap_or_default();
        let id = self.id.unwrap_or_default();
        let text = |given: Option<String>, default: &str| {
            given.filter(|given| !given.is_empty()).unwrap_or_else(|| default.to_owned())
        };
        let mut job = model::Job {
            namespace: text(self.namespace, DEFAULT_NAMESPACE),
            name: self.name.unwrap_or_else(|| id.clone()),
            region: text(self.region, DEFAULT_REGION),
            priority: self.priority.filter(|priority| *priority != 0).unwrap_or(DEFAULT_PRIORITY),
            all_at_once: self.all_at_once.unwrap_or(false),
            datacenters: self
                .datacenters
                .filter(|datacenters| !datacenters.is_empty())
                .unwrap_or_else(|| vec![DEFAULT_DATACENTER_GLOB.to_owned()]),
            node_pool: text(self.node_pool, DEFAULT_NODE_POOL),
            constraints: self.constraints,
            affinities: self.affinities,
            spreads: self.spreads,
            depends_on: self.depends_on.unwrap_or_default(),
            periodic: self.periodic,
            parameterized_job: self.parameterized_job,
            multiregion: self.multiregion.map(|block| block.with_defaults().into()),
            payload: self.payload,
            ui: self.ui,
            stop: self.stop.unwrap_or(false),
            consul_namespace: self.consul_namespace.unwrap_or_default(),
            vault_namespace: self.vault_namespace.unwrap_or_default(),
            version: self.version.unwrap_or(0),
            task_groups: groups.into_iter().map(|group| group.into_model(&kind, &of_job)).collect(),
            update: match kind {
                JobType::Service | JobType::System => UpdateStrategy::at_job_level(
                    update.stagger.map_or(30 * SECOND_NS, |stagger| stagger.0),
                    update.max_parallel.unwrap_or(1),
                ),
                _ => UpdateStrategy::default(),
            },
            meta: self.meta.0,
            kind,
            id,
            ..model::Job::default()
        };
        job.fill_blocks();
        Ok(job)
    }
}

impl From<&model::Job> for Job {
    fn from(job: &model::Job) -> Self {
        Job {
            task_groups: Some(job.task_groups.iter().map(TaskGroup::from).collect()),
            ..Job::without_groups(job)
        }
    }
}

impl Job {
    pub fn without_groups(job: &model::Job) -> Self {
        Job {
            stop: Some(job.stop),
            region: Some(job.region.clone()),
            namespace: Some(job.namespace.clone()),
            id: Some(job.id.clone()),
            parent_id: Some(job.parent_id.clone()),
            name: Some(job.name.clone()),
            kind: Some(job.kind.to_string()),
            priority: Some(job.priority),
            all_at_once: Some(job.all_at_once),
            datacenters: Some(job.datacenters.clone()),
            node_pool: Some(job.node_pool.clone()),
            constraints: job.constraints.clone(),
            affinities: job.affinities.clone(),
            spreads: job.spreads.clone(),
            depends_on: (!job.depends_on.is_empty()).then(|| job.depends_on.clone()),
            forced_time: (job.forced_ns != 0).then_some(job.forced_ns),
            periodic: job.periodic.clone(),
            parameterized_job: job.parameterized_job.clone(),
            multiregion: job.multiregion.as_deref().cloned(),
            payload: job.payload.clone(),
            dispatched: job.dispatched,
            ui: job.ui.clone(),
            version_tag: job.version_tag.clone(),
            update: Some(Update::from(&job.update)),
            dispatch_idempotency_token: Some(job.dispatch_idempotency_token.clone()),
            meta: job.meta.clone().into(),
            consul_namespace: Some(job.consul_namespace.clone()),
            vault_namespace: Some(job.vault_namespace.clone()),
            nomad_token_id: Some(job.nomad_token_id.clone()),
            status: Some(job.reported_status().as_str().to_owned()),
            status_description: Some(job.status_description.clone()),
            stable: Some(job.stable),
            version: Some(job.version),
            submit_time: Some(job.submit_time_ns),
            create_index: Some(job.create_index),
            modify_index: Some(job.modify_index),
            job_modify_index: Some(job.job_modify_index),
            ..Job::default()
        }
    }
}
