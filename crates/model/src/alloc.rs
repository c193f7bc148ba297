//! An allocation: one instance of a task group on one node, with its desired and its reported state.

mod desired;
mod empty;
mod event_kind;
mod files;
mod handover;
mod leaving;
mod pacing;
mod standing;
mod task_event;
pub mod task_state;
mod work;

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use desired::DesiredAlloc;
pub use event_kind::EventKind;
pub use files::Files;
pub use leaving::Leaving;
pub use pacing::{AskedMove, Holding, Pacing, Restart, RestartReport};
pub use task_event::{EventFacts, TaskEvent};
pub use task_state::{TaskRunState, TaskState};
pub use work::{OUT_OF_TIME, Place};

use crate::eval::named;
use crate::id::{AllocId, DeploymentId, EvalId, JobKey, NodeId};
use crate::job::{Directory, Job, TaskGroup};
use crate::resources::AllocatedResources;
use crate::service_registration::ServiceRegistration;
use crate::{ByName, Rare};

named!(
    DesiredStatus {
        #[default]
        Run = "run",
        Stop = "stop",
        /// Preempted by higher-priority work.
        Evict = "evict",
    }
);

named!(
    /// An allocation's status as its client agent reports it.
    ClientStatus {
        /// Not started yet.
        #[default]
        Pending = "pending",
        /// At least one task runs.
        Running = "running",
        /// All tasks succeeded, or the allocation was stopped.
        Complete = "complete",
        /// A task failed and will not be restarted.
        Failed = "failed",
        /// Its node is down.
        Lost = "lost",
        /// Its node is disconnected but may come back.
        Unknown = "unknown",
    }
);

impl ClientStatus {
    /// True if no task will run again.
    pub fn terminal(self) -> bool {
        matches!(self, ClientStatus::Complete | ClientStatus::Failed | ClientStatus::Lost)
    }
}

/// Health of an allocation: by `update` in a deployment, and by `migrate` outside of one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct DeploymentHealth {
    /// `None` until the client agent has decided.
    pub healthy: Option<bool>,
    /// When health was decided, ns since 1970.
    pub timestamp_ns: i64,
    pub canary: bool,
    pub modify_index: u64,
}

/// Requests to the scheduler and the client agent about one allocation. A field is `None` if it was never set.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct DesiredTransition {
    /// Stop the allocation and place a replacement.
    pub migrate: Option<bool>,
    /// Place a replacement, on another node if possible.
    pub reschedule: Option<bool>,
    /// Place a replacement regardless of the reschedule policy.
    pub force_reschedule: Option<bool>,
    pub no_shutdown_delay: Option<bool>,
    /// Migrate without placing a replacement.
    pub migrate_disable_placement: Option<bool>,
}

impl DesiredTransition {
    pub fn should_migrate(&self) -> bool {
        self.migrate == Some(true)
    }

    pub fn skips_shutdown_delay(&self) -> bool {
        self.no_shutdown_delay == Some(true)
    }

    /// Overwrites the fields that are set in `newer`.
    pub fn merge(&mut self, newer: &DesiredTransition) {
        self.migrate = newer.migrate.or(self.migrate);
        self.reschedule = newer.reschedule.or(self.reschedule);
        self.force_reschedule = newer.force_reschedule.or(self.force_reschedule);
        self.no_shutdown_delay = newer.no_shutdown_delay.or(self.no_shutdown_delay);
        self.migrate_disable_placement = newer.migrate_disable_placement.or(self.migrate_disable_placement);
    }
}

/// One replacement of a failed allocation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RescheduleEvent {
    /// When it was replaced, ns since 1970.
    pub time_ns: i64,
    /// The allocation that failed.
    pub previous_alloc: AllocId,
    pub previous_node: NodeId,
    /// How long its replacement waited, ns.
    pub delay_ns: i64,
}

/// A client status change made by the servers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct StatusChange {
    pub status: ClientStatus,
    /// Nanoseconds since 1970.
    pub time_ns: i64,
}

/// One instance of a task group on one node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Allocation {
    pub id: AllocId,
    /// Evaluation that placed it.
    pub eval_id: EvalId,
    /// `job.group[index]`.
    pub name: String,
    pub node_id: NodeId,
    pub node_name: String,
    pub namespace: String,
    pub job_id: String,
    /// The job's `create_index`, which distinguishes it from a purged job of the same id.
    pub job_create_index: u64,
    pub job_version: u64,
    /// The job version, shared by all its allocations. It is not encoded; loading the state reattaches it.
    #[serde(skip)]
    pub job: Arc<Job>,
    pub task_group: String,
    pub resources: AllocatedResources,
    pub desired_status: DesiredStatus,
    pub desired_description: Box<str>,
    pub desired_transition: DesiredTransition,
    /// Read it with [`Allocation::leaving`], which also knows the rows of earlier releases.
    pub leaving: Option<Leaving>,
    pub client_status: ClientStatus,
    pub client_description: Box<str>,
    pub task_states: ByName<TaskState>,
    /// Its address in a network of its own, once its agent has reported one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub network_address: Option<Box<std::net::IpAddr>>,
    pub deployment_id: DeploymentId,
    pub deployment_status: Option<DeploymentHealth>,
    /// The allocation that this one replaces.
    pub previous_allocation: AllocId,
    /// The allocation that replaces this one.
    pub next_allocation: AllocId,
    /// The allocations of its name, or the former writers of its data, that have to end before its node learns of it.
    pub awaits: Rare<AllocId>,
    /// The delayed evaluation that will replace this allocation.
    pub follow_up_eval: EvalId,
    /// The reschedule history, oldest first.
    pub reschedule_events: Rare<RescheduleEvent>,
    pub preempted_allocations: Rare<AllocId>,
    pub preempted_by: AllocId,
    /// Changes of the client status to or from `unknown`, oldest first.
    pub status_changes: Rare<StatusChange>,
    pub pacing: Option<Box<Pacing>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub files: Option<Box<Files>>,
    pub create_index: u64,
    pub modify_index: u64,
    /// Index of the last change by the servers. The client agent acts when this changes.
    pub alloc_modify_index: u64,
    pub create_time_ns: i64,
    pub modify_time_ns: i64,
    /// W3C traceparent of the request that caused it; empty when nothing is traced.
    pub trace: Box<str>,
}

impl Allocation {
    pub fn job_key(&self) -> JobKey {
        JobKey::new(&self.namespace, &self.job_id)
    }

    /// Its group in the version of the job that it was placed for.
    pub fn group(&self) -> Option<&TaskGroup> {
        self.job.group(&self.task_group)
    }

    /// True if the servers have stopped the allocation or the client agent reports that it has ended.
    pub fn terminal(&self) -> bool {
        self.desired_status != DesiredStatus::Run || self.client_status.terminal()
    }

    /// True while the allocation uses its node's resources, which is until its client status is terminal.
    pub fn occupies(&self) -> bool {
        !self.client_status.terminal()
    }

    /// True if the servers have stopped the allocation, and its node has not yet reported the end.
    pub fn is_stopping(&self) -> bool {
        self.terminal() && self.occupies()
    }

    /// What users read beside its client status. The node's last description does not hold for a lost allocation.
    pub fn status_description(&self) -> &str {
        match self.client_status {
            ClientStatus::Lost => "The servers have given it up; its tasks are shown as last reported",
            _ => &self.client_description,
        }
    }

    /// The number in brackets at the end of its name.
    pub fn index(&self) -> Option<u64> {
        index_in(&self.name)
    }
}

/// The number in brackets at the end of the name of an allocation, or of a volume that each allocation has.
pub fn index_in(name: &str) -> Option<u64> {
    let open = name.bytes().rposition(|byte| byte == b'[')?;
    name[open + 1..].strip_suffix(']')?.parse().ok()
}

/// The client description of an allocation whose tasks a shutdown has stopped. Its client status stays `running`.
pub const SHUTTING_DOWN: &str = "The machine is shutting down";

/// The name of the `index`th allocation of a group.
pub fn alloc_name(job_id: &str, group: &str, index: u64) -> String {
    format!("{job_id}.{group}[{index}]")
}

/// A client agent's status report for an allocation.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AllocUpdate {
    pub id: AllocId,
    pub client_status: ClientStatus,
    pub client_description: String,
    pub task_states: ByName<TaskState>,
    /// Its health, once decided.
    pub healthy: Option<bool>,
    /// A task restarted after a healthy verdict, so `healthy` replaces that verdict.
    pub judged_again: bool,
    /// The deployment that `healthy` refers to. The allocation may since have moved to another.
    pub deployment_id: DeploymentId,
    /// When health was decided, ns since 1970.
    pub health_timestamp_ns: i64,
    /// All current service registrations; `None` leaves them unchanged.
    pub services: Option<Vec<ServiceRegistration>>,
    /// `None` until a template with `change_mode = "rolling"` has changed.
    pub restart: Option<RestartReport>,
    /// Its address in a network of its own; `None` leaves it unchanged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub network_address: Option<std::net::IpAddr>,
    /// See [`Files::found`]. `None` leaves it unchanged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub found_files: Option<BTreeSet<Directory>>,
    /// Time of the report, ns since 1970.
    pub modify_time_ns: i64,
}

impl AllocUpdate {
    /// Keeps an agent whose clock is ahead from postponing what follows from its report. Agents of 0.4 count in the time
    /// of their server, but that server may be wrong too.
    pub fn limit_times(&mut self, now_ns: i64) {
        let latest_ns = now_ns.saturating_add(crate::condition::CLOCK_OFF_SECONDS * 1_000_000_000);
        if self.modify_time_ns <= latest_ns {
            return;
        }
        let ahead_ns = std::mem::replace(&mut self.modify_time_ns, now_ns).saturating_sub(now_ns);
        for task in self.task_states.values_mut() {
            let of_events = task.events.iter_mut().map(|event| &mut event.time_ns);
            let times = of_events.chain([
                &mut task.started_at_ns,
                &mut task.first_run_ns,
                &mut task.last_restart_ns,
                &mut task.finished_at_ns,
            ]);
            times.filter(|time_ns| **time_ns > ahead_ns).for_each(|time_ns| *time_ns -= ahead_ns);
        }
    }
}
