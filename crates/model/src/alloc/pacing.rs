//! The moves and restarts of an allocation that wait for their turn. See `docs/internals/pacing.md`.

use serde::{Deserialize, Serialize};

use super::Allocation;
use crate::id::NodeId;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Pacing {
    /// The move that an operator has asked for.
    pub asked: Option<AskedMove>,
    /// It gets a replacement, and runs on until that is healthy.
    pub surges: bool,
    pub restart: Restart,
    /// A task has restarted since the verdict, and the agent is judging the allocation again.
    pub is_judged_again: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holding: Option<Holding>,
}

/// What `alloc hold` and `alloc release` have done to an allocation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Holding {
    /// It is stopped, and its place stays empty.
    Held,
    /// Its replacement prefers its node, where its files are.
    Released,
}

/// One move of a rebalancing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AskedMove {
    pub to: NodeId,
    /// The version of the job that the move was planned for.
    pub job_version: u64,
    /// The index of the request.
    pub index: u64,
    /// The move's place in the request.
    pub number: u64,
}

/// Restarts for templates with `change_mode = "rolling"`. The agent numbers the changes in rising order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Restart {
    /// The newest change that the agent has reported.
    pub wanted: u64,
    /// The newest change for which the servers have given a turn.
    pub granted: u64,
    /// The newest change after whose restart the agent has judged the allocation.
    pub judged: u64,
    /// That verdict was bad, or the allocation replaces one whose turn went wrong, and it has not been healthy since.
    pub suspect: bool,
    /// The newest change that gets no turn, because the allocation that had stopped its round was removed.
    pub given_up: u64,
}

/// What an agent says about those restarts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RestartReport {
    /// See [`Restart::wanted`].
    pub wanted: u64,
    /// See [`Restart::judged`].
    pub judged: u64,
    /// The verdict for `judged`.
    pub healthy: bool,
}

impl Restart {
    /// True from the grant until the verdict.
    pub fn has_turn(&self) -> bool {
        self.granted > self.judged
    }

    /// True if a change is newer than every turn so far, and waits for its own.
    pub fn is_owed(&self) -> bool {
        self.wanted > self.granted.max(self.judged).max(self.given_up)
    }

    /// True if the newest change gets no turn.
    pub fn is_given_up(&self) -> bool {
        self.wanted > self.granted.max(self.judged) && !self.is_owed()
    }
}

impl Allocation {
    pub fn restart(&self) -> Restart {
        self.pacing.as_ref().map(|pacing| pacing.restart).unwrap_or_default()
    }

    /// True if it has ended after a bad turn, or failed in its turn, and nothing has replaced it.
    pub fn left_bad_turn(&self) -> bool {
        let restart = self.restart();
        (restart.suspect || restart.has_turn() && self.awaits_rescheduling())
            && self.terminal()
            && self.next_allocation.is_nil()
    }

    pub fn asked_move(&self) -> Option<AskedMove> {
        self.pacing.as_ref()?.asked
    }

    /// True if it runs, or ran, beside its replacement.
    pub fn surges(&self) -> bool {
        self.pacing.as_ref().is_some_and(|pacing| pacing.surges)
    }

    /// True if a move that begins now starts its replacement first. `job` is the present version. Apply asks this.
    pub fn would_surge(&self, job: &crate::Job) -> bool {
        let can_surge = |group: &crate::TaskGroup| group.surge_obstacle().is_none();
        job.group(&self.task_group).is_some_and(|new| new.asks_for_surge() && can_surge(new))
            && self.group().is_some_and(can_surge)
            && self.client_status == super::ClientStatus::Running
            && self.verdict() != Some(false)
            && !self.is_canary()
            && !self.is_moving()
    }

    /// True once it has begun to leave its node, with or without a surge.
    pub fn is_moving(&self) -> bool {
        self.surges() || self.desired_transition.should_migrate()
    }

    pub fn holding(&self) -> Option<Holding> {
        self.pacing.as_ref()?.holding
    }

    /// True while an operator keeps its place empty. After a restore, a node can report a hold that has ended, but
    /// then it also reports the successor.
    pub fn is_held(&self) -> bool {
        self.holding() == Some(Holding::Held) && self.next_allocation.is_nil()
    }

    /// True if a paced stop has taken it after the state with this index.
    pub fn was_taken_after(&self, index: u64) -> bool {
        self.alloc_modify_index > index
            && match self.terminal() {
                true => self.leaving == Some(super::Leaving::Update),
                false => self.is_moving() || self.restart().has_turn(),
            }
    }

    /// Changes the pacing. An allocation without any stores none.
    pub fn change_pacing(&mut self, change: impl FnOnce(&mut Pacing)) {
        let mut pacing = self.pacing.as_deref().copied().unwrap_or_default();
        change(&mut pacing);
        self.pacing = (pacing != Pacing::default()).then(|| Box::new(pacing));
    }
}
