//! What one allocation says about the batch work that it was placed for.

use super::leaving::has_ended_by_itself;
use super::{Allocation, ClientStatus, DesiredStatus, Leaving};
use crate::id::NodeId;
use crate::job::{LifecycleHook, Task, TaskGroup};

/// Nomad's client description of an allocation that its time limit has ended. Its client status is `complete`.
pub const OUT_OF_TIME: &str = "allocation exceeded max_run_duration";

/// What an allocation shares with its predecessors and successors: its name, and its node if the job runs on every node.
pub type Place<'a> = (Option<NodeId>, &'a str);

impl Allocation {
    pub fn place(&self) -> Place<'_> {
        let everywhere = self.job.kind.runs_on_every_node();
        (everywhere.then_some(self.node_id), &self.name)
    }

    /// True if its batch work has succeeded, even if the servers told it to stop at the last moment.
    pub fn has_succeeded(&self) -> bool {
        self.leaving() == Some(Leaving::Finished) && !self.ran_out_of_time()
    }

    /// True if the tasks of its batch work have all come to their own end. Its node may still be unmounting its volumes.
    pub fn has_done_its_work(&self) -> bool {
        self.job.kind.runs_to_completion()
            && !self.task_states.is_empty()
            && self.task_states.values().all(has_ended_by_itself)
    }

    /// True if `max_run_duration` has ended it while more was left to do than to stop its sidecars.
    pub fn ran_out_of_time(&self) -> bool {
        let is_through = |group: &TaskGroup| {
            let has_run = |task: &Task| {
                self.task_states
                    .get(&task.name)
                    .is_some_and(|state| state.has_begun() && has_ended_by_itself(state))
            };
            let tasks = || group.tasks.iter();
            let with_hook = |hook: Option<LifecycleHook>| {
                tasks().filter(move |task| task.lifecycle.as_ref().map(|own| &own.hook) == hook.as_ref())
            };
            (tasks().any(|task| task.leader && has_run(task)) || with_hook(None).all(has_run))
                && with_hook(Some(LifecycleHook::Poststop)).all(has_run)
        };
        &*self.client_description == OUT_OF_TIME && !self.group().is_some_and(is_through)
    }

    /// True if its batch work must not run again: it has ended on its node without a failure, or a drain has ended it.
    pub fn is_last_attempt(&self) -> bool {
        let is_stopped =
            self.desired_status != DesiredStatus::Run && self.client_status != ClientStatus::Lost;
        self.leaving() == Some(Leaving::Finished) || is_stopped && self.is_cut_off_by_drain()
    }

    /// True if a drain ends batch work that has begun. As in Nomad it is not done again, because a part of it has been.
    pub fn is_cut_off_by_drain(&self) -> bool {
        self.leaving() == Some(Leaving::Drain) && self.next_allocation.is_nil() && self.has_begun()
    }
}
