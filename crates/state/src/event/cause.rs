//! The kinds of commands that the event stream tells apart.

use crate::{Command, DeploymentAction, Operation};

/// What a command was for. Nomad names all events of one write after it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    JobRegistration,
    JobStop,
    Evaluation,
    Plan,
    /// A client agent has reported its allocations.
    AllocReport,
    /// The servers want allocations to move or stop.
    AllocTransition,
    DeploymentStatus,
    DeploymentPromotion,
    /// An operator has set the health of a deployment's allocations.
    DeploymentHealth,
    NodeRegistration,
    NodeRemoval,
    NodeStatus,
    /// A drain, or a change of eligibility.
    NodeDrain,
    /// Nomad has no such write.
    Other,
}

impl Cause {
    pub(crate) fn of(command: &Command) -> Cause {
        match command {
            Command::RegisterJob { .. } | Command::OperateJob { .. } => Cause::JobRegistration,
            Command::DeregisterJob { .. } => Cause::JobStop,
            Command::EvaluateJob { .. } | Command::UpdateEvals { .. } => Cause::Evaluation,
            Command::ApplyPlan { .. } => Cause::Plan,
            Command::UpdateAllocs { .. } => Cause::AllocReport,
            Command::TransitionAllocs { .. } => Cause::AllocTransition,
            Command::UpdateDeployment { .. } => Cause::DeploymentStatus,
            Command::RegisterNode { .. } => Cause::NodeRegistration,
            Command::SetNodeStatus { .. } => Cause::NodeStatus,
            Command::SetNodeEligibility { .. } => Cause::NodeDrain,
            Command::Operate { operation } => Cause::of_operation(operation),
            _ => Cause::Other,
        }
    }

    fn of_operation(operation: &Operation) -> Cause {
        match operation {
            Operation::ChangeDeployment { action, .. } => match action {
                DeploymentAction::Promote { .. } => Cause::DeploymentPromotion,
                DeploymentAction::SetHealth { .. } => Cause::DeploymentHealth,
                _ => Cause::DeploymentStatus,
            },
            Operation::AdvanceDrains { nodes, .. } if nodes.is_empty() => Cause::AllocTransition,
            Operation::DrainNode { .. } | Operation::AdvanceDrains { .. } => Cause::NodeDrain,
            Operation::AskMoves { .. } | Operation::AdvanceMoves { .. } | Operation::HoldAlloc { .. } => {
                Cause::AllocTransition
            }
            Operation::PurgeNode { .. } | Operation::ReclaimNode { .. } => Cause::NodeRemoval,
            _ => Cause::Other,
        }
    }
}
