//! A job: the specification of a workload, as in Nomad's jobs API.

pub mod action;
pub mod affinity;
mod bare_words;
pub mod connect;
pub mod constraint;
pub mod data;
pub mod defaults;
pub mod device;
pub mod directories;
pub mod disconnect;
mod extra_claims;
mod fill_defaults;
pub mod gateway;
pub mod group;
mod groups;
pub mod identity;
mod implied_constraints;
mod index_conflict;
mod keyword;
pub mod limits;
mod mesh;
pub mod mistake;
pub mod multiregion;
pub mod network;
mod origin;
pub mod own_volumes;
mod pace;
pub mod periodic;
mod preserved;
mod rollout_marks;
pub mod scaling;
pub mod schedule;
pub mod service;
pub mod service_names;
pub mod submission;
pub mod task;
pub mod template;
mod totals;
pub mod ui;
pub mod update;
pub mod validate;
pub mod volume;
mod waiting;
pub mod warnings;
mod without_consul;

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

pub use action::{Action, DispatchPayload, PreStop, Schedule, ScheduleCron};
pub use affinity::{Affinity, Spread, SpreadTarget};
pub use connect::Connect;
pub use constraint::{Constraint, Operand};
pub use data::{Data, Store};
pub use device::{Numa, RequestedDevice};
pub use directories::{CACHE_KEY, Directory};
pub use disconnect::Disconnect;
pub use extra_claims::ExtraClaims;
pub use group::{
    EphemeralDisk, MigrateStrategy, NetworkAsk, PortAsk, ReschedulePolicy, RestartMode, RestartPolicy,
    TaskGroup,
};
pub use groups::Groups;
pub use identity::{Consul, Secret, VAULT_IDENTITY, Vault, WorkloadIdentity};
pub use index_conflict::IndexConflict;
pub use keyword::{
    AddressMode, ChangeMode, CheckKind, DelayFunction, DependencyCondition, HealthCheck, LifecycleHook,
    OnUpdate, PayloadRule, PropagationMode, Reconcile, SecretProvider, ServiceProvider, VolumeKind,
};
pub use multiregion::Multiregion;
pub use network::{Cni, Dns};
pub use origin::{Cause, Origin};
pub use periodic::{ParameterizedJob, PeriodicConfig, PeriodicSchedule};
pub use preserved::Preserved;
pub use rollout_marks::{Excused, KeptFailure};
pub use scaling::{ScalingEvent, ScalingEvents, ScalingPolicy};
pub use service::{CheckRestart, Service, ServiceCheck, ServiceWeights};
pub use submission::JobSubmission;
pub use task::{LogConfig, Resources, Task, TaskLifecycle};
pub use template::{Artifact, ChangeScript, Template, WaitConfig};
pub use ui::{JobUi, UiLink, VersionTag};
pub use update::UpdateStrategy;
pub use volume::{CsiPluginConfig, MountOptions, VolumeMount, VolumeRequest};
pub use waiting::{Dependency, Hold};

use crate::id::{JobKey, RolloutId};
use crate::wire::{Blob, List};

/// How a job is scheduled.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Default)]
pub enum JobType {
    /// Runs until stopped.
    #[default]
    Service,
    /// Runs until it succeeds.
    Batch,
    /// Runs on every feasible node.
    System,
    /// Runs to completion on every feasible node.
    Sysbatch,
    /// An unknown type, which validation rejects.
    Other(String),
}

impl JobType {
    /// True for `batch` and `sysbatch`, whose tasks are done once they have succeeded.
    pub fn runs_to_completion(&self) -> bool {
        matches!(self, JobType::Batch | JobType::Sysbatch)
    }

    /// True for `system` and `sysbatch`, which get an allocation on each node that fits.
    pub fn runs_on_every_node(&self) -> bool {
        matches!(self, JobType::System | JobType::Sysbatch)
    }

    /// The name in the API.
    pub fn as_str(&self) -> &str {
        match self {
            JobType::Service => "service",
            JobType::Batch => "batch",
            JobType::System => "system",
            JobType::Sysbatch => "sysbatch",
            JobType::Other(other) => other,
        }
    }
}

impl From<&str> for JobType {
    fn from(text: &str) -> Self {
        match text {
            "service" => JobType::Service,
            "batch" => JobType::Batch,
            "system" => JobType::System,
            "sysbatch" => JobType::Sysbatch,
            other => JobType::Other(other.to_owned()),
        }
    }
}

impl fmt::Display for JobType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
pub enum JobStatus {
    /// Nothing has been placed yet.
    #[default]
    Pending,
    /// An allocation is not terminal, or a deployment is active.
    Running,
    /// Stopped, or all its work has ended.
    Dead,
}

impl crate::Named for JobStatus {
    fn from_name(name: &str) -> Option<Self> {
        [Self::Pending, Self::Running, Self::Dead].into_iter().find(|status| status.as_str() == name)
    }

    fn name(self) -> &'static str {
        self.as_str()
    }
}

impl JobStatus {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            JobStatus::Pending => "pending",
            JobStatus::Running => "running",
            JobStatus::Dead => "dead",
        }
    }
}

/// One version of a job.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Job {
    pub namespace: String,
    pub id: String,
    /// Display name; defaults to the id.
    pub name: String,
    pub region: String,
    pub kind: JobType,
    /// 1 (lowest) to 100.
    pub priority: i64,
    /// Place all or nothing.
    pub all_at_once: bool,
    /// Datacenters it may run in; globs allowed.
    pub datacenters: Vec<String>,
    pub node_pool: String,
    pub constraints: List<Constraint>,
    pub affinities: List<Affinity>,
    pub spreads: List<Spread>,
    /// The jobs that all groups wait for.
    pub depends_on: Vec<Dependency>,
    /// What this version still waits for.
    pub hold: Option<Box<Hold>>,
    /// When a user last forced the job to run again, ns since 1970; 0 for never. A change replaces all allocations.
    pub forced_ns: i64,
    pub periodic: Option<PeriodicConfig>,
    pub parameterized_job: Option<ParameterizedJob>,
    pub multiregion: Option<Box<Multiregion>>,
    /// Set if a registration in several regions made this version. A version that only this region has, after a stop,
    /// a revert or a new count, has none.
    pub rollout_id: RolloutId,
    /// The periodic or parameterized job that launched this one, or empty.
    pub parent_id: String,
    /// True for a child of a parameterized job.
    pub dispatched: bool,
    /// Dispatches with the same token yield the same child.
    pub dispatch_idempotency_token: String,
    /// The payload of the dispatch.
    pub payload: Blob,
    /// Kept for old clients.
    pub consul_namespace: String,
    /// Kept for old clients.
    pub vault_namespace: String,
    pub ui: Option<JobUi>,
    pub version_tag: Option<VersionTag>,
    pub task_groups: Groups,
    /// Only `stagger` and `max_parallel` apply at job level.
    pub update: UpdateStrategy,
    pub meta: BTreeMap<String, String>,
    /// Accessor id of the ACL token that registered the job.
    pub nomad_token_id: String,
    /// `None` below feature level 5, for a periodic launch, and without ACLs unless the cause matters by itself.
    pub origin: Option<Box<Origin>>,
    /// True if the job has been stopped.
    pub stop: bool,
    /// Computed status.
    pub status: JobStatus,
    pub status_description: String,
    /// True once a deployment of this version succeeded.
    pub stable: bool,
    /// Counts changes of the specification, from 0.
    pub version: u64,
    /// True if this version only changes the counts of a revision that is rolled out, and so is no revision.
    pub only_counts: bool,
    /// True if this version only scales, stops or starts the revision of the version before it. The version that began a
    /// revision stands for it in the history.
    #[serde(rename = "continues_release")]
    pub continues_revision: bool,
    /// True if this release [has worked](crate::Deployment::shows_that_it_works), although it may not be `stable`.
    pub has_worked: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kept_failure: Option<Box<KeptFailure>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub excused: Option<Box<Excused>>,
    /// When it was registered, ns since 1970.
    pub submit_time_ns: i64,
    /// Index of the first registration. It identifies the job's incarnation: a job that is purged and registered again
    /// gets a new one.
    pub create_index: u64,
    /// Index of the last change of any kind.
    pub modify_index: u64,
    /// Index of the last change of the specification.
    pub job_modify_index: u64,
}

/// With this, two pointers to one job are equal without a look inside. Each comparison of an allocation with its
/// changed copy would otherwise read the whole job.
impl Eq for Job {}

impl Job {
    pub fn key(&self) -> JobKey {
        JobKey::new(&self.namespace, &self.id)
    }

    pub fn parent_key(&self) -> Option<JobKey> {
        (!self.parent_id.is_empty()).then(|| JobKey::new(&self.namespace, &self.parent_id))
    }

    /// The id of the job that a user has registered, whose rights this one has. A launch of a dispatched job is two steps
    /// away from it.
    pub fn registered_id(&self) -> &str {
        let is_launch =
            self.id.strip_prefix(&self.parent_id).is_some_and(|rest| rest.starts_with("/periodic-"));
        match self.parent_id.rsplit_once("/dispatch-") {
            _ if self.parent_id.is_empty() => &self.id,
            // No user can set `dispatched`, so a job that only has such an id gets no other's rights.
            Some((registered, _)) if is_launch && self.dispatched => registered,
            _ => &self.parent_id,
        }
    }

    /// Scaling policies of its groups and tasks.
    pub fn scaling_policies(&self) -> impl Iterator<Item = &ScalingPolicy> {
        self.task_groups.iter().flat_map(|group| {
            group.scaling.iter().chain(group.tasks.iter().flat_map(|task| &task.scaling_policies))
        })
    }

    pub fn group(&self, name: &str) -> Option<&TaskGroup> {
        self.task_groups.named(name).map(|group| &**group)
    }

    /// True for a periodic or parameterized job, which only launches children and has no allocations itself.
    pub fn launches_children(&self) -> bool {
        self.periodic.is_some() || self.awaits_dispatch()
    }

    pub fn stopped(&self) -> bool {
        self.stop
    }

    /// True if the jobs are equal apart from the fields that the servers maintain.
    pub fn same_specification(&self, other: &Job) -> bool {
        self.specification() == other.specification()
    }

    /// True if the two differ at most in their counts, in being stopped and in who has registered them.
    pub fn same_revision(&self, other: &Job) -> bool {
        let revision = |job: &Job| {
            let mut job = Job { stop: false, nomad_token_id: String::new(), ..job.specification() };
            job.task_groups.iter_mut().for_each(|group| group.count = 0);
            if let Some(block) = &mut job.multiregion {
                block.regions.iter_mut().for_each(|region| region.count = None);
            }
            // A stop turns the scaling policies off.
            job.scaling_policies_mut().for_each(|policy| (policy.enabled, policy.modify_index) = (None, 0));
            job
        };
        revision(self) == revision(other)
    }

    /// Gives each group the count that it has in `other`.
    pub fn take_counts_of(&mut self, other: &Job) {
        for group in &mut self.task_groups {
            group.count = other.group(&group.name).map_or(group.count, |other| other.count);
        }
    }

    pub fn scaling_policies_mut(&mut self) -> impl Iterator<Item = &mut ScalingPolicy> {
        self.task_groups.iter_mut().flat_map(|group| {
            let of_tasks = group.tasks.iter_mut().flat_map(|task| &mut task.scaling_policies);
            group.scaling.iter_mut().chain(of_tasks)
        })
    }

    /// A copy without what the servers have added.
    fn specification(&self) -> Job {
        Job {
            status: JobStatus::Pending,
            status_description: String::new(),
            stable: false,
            version: 0,
            only_counts: false,
            continues_revision: false,
            has_worked: false,
            kept_failure: None,
            excused: None,
            submit_time_ns: 0,
            create_index: 0,
            modify_index: 0,
            job_modify_index: 0,
            version_tag: None,
            hold: None,
            origin: None,
            rollout_id: RolloutId::NIL,
            ..self.clone()
        }
    }

    /// The status for the API and for garbage collection. A system job is running until it is stopped, even without
    /// allocations, because a future node may be feasible.
    pub fn reported_status(&self) -> JobStatus {
        if self.kind == JobType::System && !self.stop { JobStatus::Running } else { self.status }
    }
}
