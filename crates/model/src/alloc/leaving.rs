//! Why an allocation leaves its node. Decisions read this, and the sentences for users derive from it.

use serde::{Deserialize, Serialize};

use super::{Allocation, ClientStatus, DesiredStatus, DesiredTransition, TaskState};
use crate::EventKind;
use crate::job::{JobType, TaskGroup};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Leaving {
    /// Its node is being drained.
    Drain,
    /// An operator's rebalancing moves it.
    Rebalance,
    /// An operator has stopped it, and it is replaced at once.
    Operator,
    /// An operator has stopped batch work, which runs again only as its `reschedule` block allows.
    Interrupted,
    /// An allocation of a newer version takes its place.
    Update,
    /// It has failed and is replaced.
    Rescheduled,
    /// The job goes on, but no longer asks for it.
    NotNeeded,
    /// An operator has stopped the whole job.
    JobStopped,
    /// Its name had two allocations when a node returned, and the other one stays.
    Reconnected,
    /// Its node is down.
    Lost,
    /// Work of a higher priority takes its room.
    Preempted,
    /// Its batch work has come to its own end.
    Finished,
}

impl Leaving {
    /// Nomad's description of a stop for this reason.
    pub fn description(self, kind: &JobType) -> &'static str {
        match self {
            Leaving::Drain | Leaving::Rebalance | Leaving::Operator | Leaving::Interrupted => match kind {
                JobType::System | JobType::Sysbatch => "alloc not needed as node is tainted",
                _ => "alloc is being migrated",
            },
            Leaving::Update => "alloc is being updated due to job update",
            Leaving::Rescheduled => "alloc was rescheduled because it failed",
            Leaving::NotNeeded | Leaving::JobStopped | Leaving::Finished => {
                "alloc not needed due to job update"
            }
            Leaving::Reconnected => "alloc not needed due to disconnected client reconnect",
            Leaving::Lost => "alloc is lost since its node is down",
            Leaving::Preempted => "Preempted by alloc ID",
        }
    }

    /// True if no other allocation is to take its place.
    pub fn leaves_no_gap(self) -> bool {
        matches!(self, Leaving::NotNeeded | Leaving::JobStopped | Leaving::Reconnected)
    }

    /// What `alloc stop` means for a job of this kind.
    pub fn of_operator(asked: &DesiredTransition, kind: &JobType) -> Leaving {
        let by_policy = *kind == JobType::Batch && asked.reschedule == Some(true);
        if by_policy { Leaving::Interrupted } else { Leaving::Operator }
    }

    /// The reason that stands if this one comes after `earlier`. Finished work stays finished, and the servers do not
    /// overrule an operator.
    pub fn after(self, earlier: Option<Leaving>) -> Leaving {
        let weight = |why| match why {
            Leaving::Finished => 2,
            Leaving::Operator | Leaving::Interrupted => 1,
            _ => 0,
        };
        earlier.filter(|earlier| weight(*earlier) > weight(self)).unwrap_or(self)
    }
}

impl Allocation {
    /// True if the version that it runs protects its group. Decisions ask the state, which knows newer versions too.
    pub fn runs_protected_version(&self) -> bool {
        self.group().is_some_and(|group| group.protected)
    }

    /// Why it leaves or has left; `None` if nothing has told it to, and its work is not finished.
    pub fn leaving(&self) -> Option<Leaving> {
        self.leaving.or_else(|| self.leaving_before_level_5())
    }

    /// True after `alloc stop`.
    pub fn stopped_by_operator(&self) -> bool {
        matches!(self.leaving(), Some(Leaving::Operator | Leaving::Interrupted))
    }

    /// True if its agent's report shows batch work that has ended without being stopped.
    pub fn reports_finished_work(&self) -> bool {
        if self.occupies() || !self.job.kind.runs_to_completion() {
            return false;
        }
        if self.desired_status != DesiredStatus::Run {
            return self.has_done_its_work();
        }
        // The agent has stopped it for `stop_on_client_after` if no main task has come to its own end.
        let is_abandoned = |group: &TaskGroup| {
            let main = group.tasks.iter().filter(|task| task.lifecycle.is_none());
            matches!((group.stop_on_client_after_ns(), group.max_run_duration), (Some(_), None))
                && !main.filter_map(|task| self.task_states.get(&task.name)).any(has_ended_by_itself)
        };
        self.client_status == ClientStatus::Complete && !self.group().is_some_and(is_abandoned)
    }

    /// Earlier releases stored no reason, so it is read from the marks that they left.
    fn leaving_before_level_5(&self) -> Option<Leaving> {
        let asked = &self.desired_transition;
        let described = |why: &Leaving| why.description(&self.job.kind) == &*self.desired_description;
        match (asked.should_migrate(), self.desired_status) {
            _ if self.reports_finished_work() => Some(Leaving::Finished),
            (false, DesiredStatus::Run) => None,
            // Only an operator's stop says something about the shutdown delay.
            (true, _) if asked.no_shutdown_delay.is_some() => {
                Some(Leaving::of_operator(asked, &self.job.kind))
            }
            (_, DesiredStatus::Evict) => Some(Leaving::Preempted),
            _ => {
                let moved = if self.asked_move().is_some() { Leaving::Rebalance } else { Leaving::Drain };
                [
                    Leaving::Update,
                    Leaving::Rescheduled,
                    Leaving::NotNeeded,
                    Leaving::Reconnected,
                    Leaving::Lost,
                ]
                .into_iter()
                .find(described)
                .or(Some(moved))
            }
        }
    }
}

pub(super) fn has_ended_by_itself(task: &TaskState) -> bool {
    task.successful()
        && !task.events.iter().any(|event| matches!(event.kind, EventKind::Killing | EventKind::Killed))
}
