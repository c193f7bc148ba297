//! Classifies one allocation for reconciliation: keep, migrate, lost, reschedule or disconnected.

use model::{AllocId, Allocation, ClientStatus, DesiredStatus, EvalId, Job, Node, TaskGroup, TaskState};
use state::State;

use super::reschedule::{self, RescheduleTime};

/// The context for classifying allocations.
#[derive(Clone, Copy)]
pub struct View<'a> {
    pub state: &'a State,
    /// The desired version of the job.
    pub job: &'a Job,
    pub eval_id: EvalId,
    /// Finished work is not done again.
    pub batch: bool,
    /// This version's active deployment. Its failed allocations are rescheduled only when marked for it.
    pub deployment: model::DeploymentId,
    /// Now, ns since 1970.
    pub now_ns: i64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bucket {
    /// No longer counts toward the group; its name is free.
    Over,
    /// Counts toward the group: running, completed or permanently failed.
    Stay,
    /// Must leave its node. The flag says whether it is replaced.
    Migrate(bool),
    /// Its node is gone.
    Lost,
    /// Failed and is rescheduled now. Holds the delay that applied, ns.
    RescheduleNow(i64),
    /// Failed and keeps its slot until it is rescheduled at this time, ns since 1970.
    RescheduleLater(i64),
    /// Its node has just disconnected.
    Disconnect {
        /// When the allocation becomes lost, ns since 1970.
        until_ns: i64,
        /// Run a replacement meanwhile.
        replace: bool,
    },
    /// Its node is still disconnected. The flag says whether a replacement runs meanwhile.
    Waiting(bool),
    /// Its node is gone, but its tasks may run until this time, ns since 1970. It is not replaced earlier.
    StopsOnClient(i64),
}

impl<'a> View<'a> {
    /// True when the allocation runs the version that is wanted.
    pub fn current(&self, alloc: &Allocation) -> bool {
        alloc.job_create_index == self.job.create_index && alloc.job_version == self.job.version
    }

    pub fn bucket(&self, alloc: &Allocation) -> Bucket {
        let ended = alloc.client_status.terminal();
        if self.batch && ended && !self.current(alloc) {
            return Bucket::Over;
        }
        if alloc.desired_status != DesiredStatus::Run {
            let done = self.batch && ended && ran_well(alloc);
            return if done { Bucket::Stay } else { Bucket::Over };
        }
        match alloc.client_status {
            ClientStatus::Complete if self.batch => Bucket::Stay,
            ClientStatus::Complete | ClientStatus::Lost => Bucket::Over,
            ClientStatus::Failed => self.failed(alloc),
            ClientStatus::Pending | ClientStatus::Running | ClientStatus::Unknown => self.living(alloc),
        }
    }

    fn failed(&self, alloc: &Allocation) -> Bucket {
        // The allocation already has a replacement.
        if !alloc.next_allocation.is_nil() && self.state.alloc(alloc.next_allocation).is_some() {
            return Bucket::Over;
        }
        if alloc.desired_transition.force_reschedule == Some(true) {
            return Bucket::RescheduleNow(0);
        }
        if alloc.desired_transition.should_migrate() {
            return Bucket::Migrate(alloc.desired_transition.migrate_disable_placement != Some(true));
        }
        let held = !alloc.deployment_id.is_nil() && alloc.deployment_id == self.deployment;
        if held && alloc.desired_transition.reschedule != Some(true) {
            return Bucket::Stay;
        }
        match reschedule::decide(alloc, self.now_ns) {
            RescheduleTime::Never => Bucket::Stay,
            RescheduleTime::Now(delay) => Bucket::RescheduleNow(delay),
            RescheduleTime::At(_, delay) if alloc.follow_up_eval == self.eval_id => {
                Bucket::RescheduleNow(delay)
            }
            RescheduleTime::At(at, _) => Bucket::RescheduleLater(at),
        }
    }

    fn living(&self, alloc: &Allocation) -> Bucket {
        let node = self.state.node(alloc.node_id);
        match node {
            Some(node) if !node.is_unreachable() => self.reachable(alloc),
            _ => self.unreachable(alloc, node.map(|node| &**node)),
        }
    }

    fn reachable(&self, alloc: &Allocation) -> Bucket {
        if alloc.desired_transition.should_migrate() {
            Bucket::Migrate(alloc.desired_transition.migrate_disable_placement != Some(true))
        } else if alloc.desired_transition.force_reschedule == Some(true) {
            Bucket::RescheduleNow(0)
        } else if alloc.client_status == ClientStatus::Unknown {
            // The node has reconnected but has not yet reported this allocation.
            Bucket::Waiting(self.stand_in(alloc).is_some())
        } else {
            Bucket::Stay
        }
    }

    fn unreachable(&self, alloc: &Allocation, node: Option<&Node>) -> Bucket {
        let (Some(node), Some(group)) = (node, alloc.group()) else {
            return Bucket::Lost;
        };
        if let Some(lost_after_ns) = group.lost_after_ns() {
            let replace = replaces(group);
            let since = alloc.status_changes.last().map_or(self.now_ns, |change| change.time_ns);
            let until_ns = since.saturating_add(lost_after_ns);
            return match alloc.client_status {
                ClientStatus::Unknown if self.now_ns >= until_ns => Bucket::Lost,
                ClientStatus::Unknown => Bucket::Waiting(replace),
                ClientStatus::Running => Bucket::Disconnect { until_ns, replace },
                _ => Bucket::Lost,
            };
        }
        if group.prevent_reschedule_on_lost {
            return match alloc.client_status {
                ClientStatus::Unknown => Bucket::Waiting(false),
                _ => Bucket::Disconnect { until_ns: i64::MAX, replace: false },
            };
        }
        let Some(grace) = stop_after(group) else {
            return Bucket::Lost;
        };
        let until_ns = node.status_updated_at.saturating_mul(1_000_000_000).saturating_add(grace);
        if until_ns <= self.now_ns || alloc.follow_up_eval == self.eval_id {
            return Bucket::Lost;
        }
        Bucket::StopsOnClient(until_ns)
    }

    /// The replacement that was placed while this allocation's node was disconnected.
    pub fn stand_in(&self, alloc: &Allocation) -> Option<AllocId> {
        let other = self.state.alloc(alloc.next_allocation)?;
        (!other.terminal() && other.task_group == alloc.task_group && self.current(other)).then_some(other.id)
    }
}

fn replaces(group: &TaskGroup) -> bool {
    group.disconnect.as_ref().and_then(|block| block.replace).unwrap_or(!group.prevent_reschedule_on_lost)
}

fn stop_after(group: &TaskGroup) -> Option<i64> {
    let block = group.disconnect.as_ref().and_then(|block| block.stop_on_client_after);
    block.or(group.stop_after_client_disconnect).map(|grace| grace.0)
}

/// True if every task succeeded by itself. A killed task has not finished its work.
fn ran_well(alloc: &Allocation) -> bool {
    let by_itself = |state: &TaskState| {
        state.successful() && !state.events.iter().any(|event| ["Killing", "Killed"].contains(&&*event.kind))
    };
    !alloc.task_states.is_empty() && alloc.task_states.values().all(by_itself)
}
