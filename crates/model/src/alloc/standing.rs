//! Questions about an allocation that the state, the scheduler and the controllers have to answer alike.

use super::{Allocation, ClientStatus, DesiredStatus, TaskState};
use crate::job::Job;

impl Allocation {
    /// The most allocations in a row that never began through which a disk is followed.
    pub const DISK_LINE_MAX: usize = 1_000;

    /// True if it runs this version of this incarnation of its job.
    pub fn is_of(&self, job: &Job) -> bool {
        (self.job_create_index, self.job_version) == (job.create_index, job.version)
    }

    pub fn is_canary(&self) -> bool {
        self.deployment_status.is_some_and(|status| status.canary)
    }

    /// Whether it was found healthy; `None` while that is undecided.
    pub fn verdict(&self) -> Option<bool> {
        self.deployment_status.and_then(|status| status.healthy)
    }

    /// True if it was found healthy, still runs and is not being stopped. Its checks may have failed since.
    pub fn runs_healthy(&self) -> bool {
        !self.terminal() && self.client_status == ClientStatus::Running && self.verdict() == Some(true)
    }

    /// True if it has failed or was found unhealthy.
    pub fn went_wrong(&self) -> bool {
        self.client_status == ClientStatus::Failed || self.verdict() == Some(false)
    }

    /// True once one of its tasks has begun. By then it has taken over its predecessor's disk.
    pub fn has_begun(&self) -> bool {
        self.task_states.values().any(TaskState::has_begun)
    }

    /// False only if its node has reported all along, and no task but a proxy of the mesh has had a process.
    pub fn may_have_run(&self) -> bool {
        let has_started = |state: &TaskState| {
            state.started_at_ns != 0
                || state.events.iter().any(|event| event.kind == crate::EventKind::Started)
        };
        let own =
            self.group().into_iter().flat_map(|group| &group.tasks).filter(|task| task.proxy_for().is_none());
        matches!(self.client_status, ClientStatus::Lost | ClientStatus::Unknown)
            || own.filter_map(|task| self.task_states.get(&task.name)).any(has_started)
    }

    /// True if its disk is sticky or migrates, and so passes from one allocation to the next.
    pub fn has_lasting_disk(&self) -> bool {
        self.group().is_some_and(|group| group.ephemeral_disk.sticky || group.ephemeral_disk.migrate)
    }

    /// True if it succeeds `other` on the same node. The agent then starts it only when `other` has ended.
    pub fn starts_after(&self, other: &Allocation) -> bool {
        self.node_id == other.node_id && self.previous_allocation == other.id
    }

    /// True if it has failed and has not been replaced. A replacement stops it.
    pub fn awaits_rescheduling(&self) -> bool {
        self.desired_status == DesiredStatus::Run && self.client_status == ClientStatus::Failed
    }

    /// True while its node must not learn of it, because a predecessor has not ended.
    pub fn is_withheld(&self) -> bool {
        !self.awaits.is_empty() && !self.terminal()
    }

    /// True if its job asks for its name, or has kept it at a lower count.
    pub fn is_counted_by(&self, job: &Job) -> bool {
        let count = job.group(&self.task_group).map_or(0, |group| group.count.unsigned_abs());
        self.index().is_some_and(|index| index < count) || self.is_of(job) && !self.is_canary()
    }

    /// True if a lower count has kept it instead of an allocation with a lower index.
    pub fn is_kept_beyond_count(&self) -> bool {
        // A higher count after a failure adds allocations of the stable version, beyond that version's own count.
        let is_older_than_its_version = self.create_index < self.job.job_modify_index;
        is_older_than_its_version && self.is_beyond_own_count()
    }

    /// True if it is no canary, and its own version's count does not reach its index.
    pub fn is_beyond_own_count(&self) -> bool {
        !self.is_canary()
            && self.group().is_some_and(|group| self.index() >= Some(group.count.unsigned_abs()))
    }

    /// Since when it has been `unknown`, ns since 1970; `None` if it has another status.
    pub fn unknown_since_ns(&self) -> Option<i64> {
        let change = self.status_changes.last().filter(|_| self.client_status == ClientStatus::Unknown)?;
        Some(change.time_ns)
    }
}
