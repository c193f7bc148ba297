//! The feature level that each command needs. The matches name every variant, so a new command must choose its level.

use model::FeatureLevel;

use super::Command;
use super::job_operation::JobOperation;
use super::membership::MembershipChange;
use super::operation::Operation;
use super::restore::RestoreStep;

impl Command {
    /// The level that the state must have before this command is proposed. A server below it cannot read the command, or
    /// would apply it by rules for which this program no longer writes commands.
    pub fn needs_level(&self) -> FeatureLevel {
        match self {
            // The state cannot have the level yet. The leader asks the members instead.
            Command::BeginTenure { .. } | Command::RaiseFeatureLevel { .. } => FeatureLevel::FIRST,
            Command::Restore { step: RestoreStep::Commit { kept, .. } } if !kept.is_nothing() => {
                FeatureLevel::RELEASE_0_7
            }
            Command::RegisterJob { job, .. } if job.has_cache_key() => FeatureLevel::RELEASE_0_7,
            Command::Operate { operation } => operation.needs_level(),
            Command::OperateJob {
                operation:
                    JobOperation::ScaleGroups { .. }
                    | JobOperation::Tag { .. }
                    | JobOperation::Untag { .. }
                    | JobOperation::SetStability { .. }
                    | JobOperation::Scale { .. }
                    | JobOperation::LaunchPeriodic { .. },
            }
            | Command::RegisterJob { .. }
            | Command::DeregisterJob { .. }
            | Command::EvaluateJob { .. }
            | Command::UpdateEvals { .. }
            | Command::ApplyPlan { .. }
            | Command::RegisterNode { .. }
            | Command::SetNodeStatus { .. }
            | Command::SetNodeEligibility { .. }
            | Command::UpdateAllocs { .. }
            | Command::TransitionAllocs { .. }
            | Command::UpdateDeployment { .. }
            | Command::Collect { .. }
            | Command::PutRootKey { .. }
            | Command::Restore { .. }
            | Command::Noop => FeatureLevel::OLDEST_SERVED,
        }
    }
}

impl Operation {
    fn needs_level(&self) -> FeatureLevel {
        match self {
            Operation::PutNamespace { namespace } if namespace.preempt_others => FeatureLevel::RELEASE_0_7,
            Operation::GiveUpFiles { .. } | Operation::EndDoubt { .. } => FeatureLevel::RELEASE_0_7,
            Operation::ChangeMembership { change } => change.needs_level(),
            Operation::AdvanceDrains { .. }
            | Operation::AdvanceMoves { .. }
            | Operation::AskMoves { .. }
            | Operation::ChangeAcl { .. }
            | Operation::ChangeAttachments { .. }
            | Operation::ChangeDeployment { .. }
            | Operation::ChangeIntentions { .. }
            | Operation::ChangeVolume { .. }
            | Operation::CompareAttachments { .. }
            | Operation::DeleteEvals { .. }
            | Operation::DeleteNamespace { .. }
            | Operation::DeleteNodePool { .. }
            | Operation::DeleteQuota { .. }
            | Operation::DeleteSentinelPolicy { .. }
            | Operation::DeleteService { .. }
            | Operation::DeleteVariable { .. }
            | Operation::DeleteVolumeClaim { .. }
            | Operation::DrainNode { .. }
            | Operation::EndWaitForNodes { .. }
            | Operation::EvaluateNode { .. }
            | Operation::ExcuseMembers { .. }
            | Operation::ExpireLock { .. }
            | Operation::FollowCluster { .. }
            | Operation::HoldAlloc { .. }
            | Operation::NoteCopy { .. }
            | Operation::PurgeNode { .. }
            | Operation::PutAuthority { .. }
            | Operation::PutNamespace { .. }
            | Operation::PutNodePool { .. }
            | Operation::PutQuota { .. }
            | Operation::PutRegion { .. }
            | Operation::PutSentinelPolicy { .. }
            | Operation::PutVariable { .. }
            | Operation::ReclaimNode { .. }
            | Operation::ReleaseLock { .. }
            | Operation::RemoveRootKey { .. }
            | Operation::SetAutopilotConfiguration { .. }
            | Operation::SetConditions { .. }
            | Operation::SetSchedulerConfiguration { .. }
            | Operation::SettleCopies { .. }
            | Operation::TakeInventory { .. }
            | Operation::TakeTurn { .. }
            | Operation::ReconcileSummaries
            | Operation::TakeConsul => FeatureLevel::OLDEST_SERVED,
        }
    }
}

impl MembershipChange {
    fn needs_level(&self) -> FeatureLevel {
        match self {
            MembershipChange::Expel { .. }
            | MembershipChange::Found { .. }
            | MembershipChange::PutCa { .. }
            | MembershipChange::CreateToken { .. }
            | MembershipChange::RevokeToken { .. }
            | MembershipChange::Join { .. }
            | MembershipChange::Readmit { .. }
            | MembershipChange::Remove { .. } => FeatureLevel::OLDEST_SERVED,
        }
    }
}
