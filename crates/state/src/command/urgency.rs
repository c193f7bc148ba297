//! Which commands reach the log first when more wait than it can take. See `docs/internals/overload.md`.

use super::Command;
use super::job_operation::JobOperation;
use super::operation::Operation;

/// The assumed weight of a change to a node, which evaluates every job that runs there.
const NODE_WEIGHT: usize = 64;

/// The kinds of commands, most urgent first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Urgency {
    /// Who leads and which nodes are up. Every other decision rests on that.
    Liveness,
    /// What client agents say of their allocations.
    Reports,
    /// What the leader has decided.
    Plans,
    /// What users ask for, except for new work.
    Requests,
    /// Jobs that users register or dispatch.
    NewWork,
}

impl Urgency {
    /// Every kind, most urgent first. `kind as usize` is its place here.
    pub const ALL: [Urgency; 5] =
        [Urgency::Liveness, Urgency::Reports, Urgency::Plans, Urgency::Requests, Urgency::NewWork];
}

impl Command {
    pub fn urgency(&self) -> Urgency {
        match self {
            Command::BeginTenure { .. }
            | Command::RaiseFeatureLevel { .. }
            | Command::PutRootKey { .. }
            | Command::RegisterNode { .. }
            | Command::SetNodeStatus { .. } => Urgency::Liveness,
            Command::UpdateAllocs { .. }
            | Command::Operate { operation: Operation::TakeInventory { .. } } => Urgency::Reports,
            Command::UpdateEvals { .. }
            | Command::ApplyPlan { .. }
            | Command::UpdateDeployment { .. }
            | Command::Collect { .. }
            | Command::OperateJob { operation: JobOperation::LaunchPeriodic { tenure: Some(_), .. } }
            | Command::Operate {
                operation:
                    Operation::AdvanceDrains { .. }
                    | Operation::AdvanceMoves { .. }
                    | Operation::ExpireLock { .. }
                    | Operation::EndWaitForNodes { .. }
                    | Operation::CompareAttachments { .. }
                    | Operation::TakeTurn { .. }
                    | Operation::SetConditions { .. }
                    | Operation::ChangeAttachments { .. },
            } => Urgency::Plans,
            Command::OperateJob { .. }
            | Command::DeregisterJob { .. }
            | Command::EvaluateJob { .. }
            | Command::SetNodeEligibility { .. }
            | Command::TransitionAllocs { .. }
            | Command::Operate { .. }
            | Command::Restore { .. }
            | Command::Noop => Urgency::Requests,
            Command::RegisterJob { .. } => Urgency::NewWork,
        }
    }

    /// True for the leader's background work. No client waits for it, so it may be delayed to share a log entry with
    /// the next command of a client.
    pub fn is_background(&self) -> bool {
        self.urgency() == Urgency::Plans
            && !matches!(self, Command::Operate { .. } | Command::OperateJob { .. })
    }

    /// About how many objects the command writes, at least 1. Its size in bytes says little about that.
    pub fn weight(&self) -> usize {
        1 + match self {
            Command::RegisterNode { .. } | Command::SetNodeStatus { .. } => NODE_WEIGHT,
            Command::UpdateAllocs { updates, .. } => updates.len(),
            Command::UpdateEvals { evals, .. } => evals.len(),
            Command::ApplyPlan { plan, .. } => {
                plan.placements.len() + plan.stops.len() + plan.in_place.len() + plan.marks.len()
            }
            Command::TransitionAllocs { transitions, .. } => transitions.len(),
            Command::Collect { what, .. } => what.len(),
            Command::Operate { operation: Operation::AdvanceDrains { allocs, .. } } => allocs.len(),
            Command::Operate { operation: Operation::ChangeAttachments { changes, .. } } => changes.len(),
            Command::Operate { operation: Operation::AskMoves { moves } } => moves.len(),
            Command::Operate { operation: Operation::TakeInventory { part, .. } } => part.allocs.len(),
            Command::Operate { operation: Operation::SetConditions { changes, .. } } => changes.len(),
            _ => 0,
        }
    }
}
