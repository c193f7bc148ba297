//! Which allocations are protected, and what that means for a drain.

use model::alloc::Leaving;
use model::{Allocation, DrainStrategy, Job};

use super::State;
use crate::Rule;

impl State {
    /// True if the allocation is never preempted, and is spared by drains.
    pub fn is_protected(&self, alloc: &Allocation) -> bool {
        let protects = |job: &Job| {
            job.create_index == alloc.job_create_index
                && job.group(&alloc.task_group).is_some_and(|group| group.protected)
        };
        alloc.runs_protected_version()
            || self.has_rule(Rule::ProtectionCountsAtOnce)
                && self.job(&alloc.job_key()).is_some_and(|job| protects(job))
    }

    /// True if this drain stops the allocation only for a replacement on another node.
    pub fn drain_spares(&self, drain: &DrainStrategy, alloc: &Allocation) -> bool {
        !alloc.terminal() && self.is_protected(alloc) && !drain.unprotects(&alloc.job_key())
    }

    /// True if a drain wants the allocation gone, and may stop it only for a replacement.
    pub fn is_spared_by_drain(&self, alloc: &Allocation) -> bool {
        let drain = self.node(alloc.node_id).and_then(|node| node.drain.as_ref());
        drain.is_some_and(|drain| self.drain_spares(drain, alloc))
    }

    /// True for a protected allocation that the drainer has told to move, and that runs on for lack of room.
    pub fn waits_to_be_drained(&self, alloc: &Allocation) -> bool {
        !alloc.terminal() && alloc.leaving() == Some(Leaving::Drain) && self.is_spared_by_drain(alloc)
    }

    /// True if a node's drain is still open only for protected allocations, and for the system jobs beside them.
    pub fn drain_has_only_protected_left(&self, node: &model::Node) -> bool {
        let mut left = self.left_on(node).filter(|alloc| alloc.job.kind != model::JobType::System).peekable();
        left.peek().is_some() && left.all(|alloc| self.is_spared_by_drain(alloc))
    }
}
