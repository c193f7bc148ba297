//! The feature level that each command needs. The matches name every variant, so a new command must choose its level.

use model::FeatureLevel;

use super::Command;
use super::csi::{AttachmentNews, VolumeChange};
use super::job_operation::JobOperation;
use super::membership::MembershipChange;
use super::operation::{DeploymentAction, Operation};

impl Command {
    /// The level that the state must have before this command is proposed. A server below it cannot read the command.
    pub fn needs_level(&self) -> FeatureLevel {
        match self {
            Command::OperateJob { operation } => operation.needs_level(),
            Command::Operate { operation } => operation.needs_level(),
            Command::RegisterJob { job, .. } if job.key_of_release_0_6().is_some() => {
                FeatureLevel::RELEASE_0_6
            }
            Command::RegisterJob { job, .. } if job.key_of_release_0_5().is_some() => {
                FeatureLevel::RELEASE_0_5
            }
            Command::RegisterJob { job, .. } if job.key_of_release_0_4().is_some() => {
                FeatureLevel::RELEASE_0_4
            }
            Command::RegisterJob { job, .. } if job.depends_on_meta() => FeatureLevel::RELEASE_0_3,
            Command::RegisterJob { job, .. } if job.is_paced() => FeatureLevel::PACING,
            Command::RegisterJob { job, .. } if job.runs_csi_plugin() => FeatureLevel::STORAGE,
            Command::RegisterJob { job, .. } if job.multiregion.is_some() => FeatureLevel::REGIONS,
            Command::PutRootKey { key } if key.publish_time_ns != 0 => FeatureLevel::RELEASE_0_3,
            // The state cannot have the level yet. The leader asks the members instead.
            Command::RaiseFeatureLevel { .. }
            | Command::BeginTenure { .. }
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
            | Command::Noop => FeatureLevel::FIRST,
        }
    }
}

impl JobOperation {
    fn needs_level(&self) -> FeatureLevel {
        match self {
            JobOperation::ScaleGroups { .. } => FeatureLevel::RELEASE_0_3,
            JobOperation::Tag { .. }
            | JobOperation::Untag { .. }
            | JobOperation::SetStability { .. }
            | JobOperation::Scale { .. }
            | JobOperation::LaunchPeriodic { .. } => FeatureLevel::FIRST,
        }
    }
}

impl MembershipChange {
    fn needs_level(&self) -> FeatureLevel {
        match self {
            MembershipChange::Expel { .. } => FeatureLevel::RELEASE_0_6,
            MembershipChange::Found { .. }
            | MembershipChange::PutCa { .. }
            | MembershipChange::CreateToken { .. }
            | MembershipChange::RevokeToken { .. }
            | MembershipChange::Join { .. }
            | MembershipChange::Readmit { .. }
            | MembershipChange::Remove { .. } => FeatureLevel::RELEASE_0_5,
        }
    }
}

impl Operation {
    fn needs_level(&self) -> FeatureLevel {
        match self {
            Operation::ChangeMembership { change } => change.needs_level(),
            Operation::PutNamespace { namespace } if namespace.preempt_others => FeatureLevel::RELEASE_0_7,
            Operation::HoldAlloc { .. } | Operation::ExcuseMembers { .. } => FeatureLevel::RELEASE_0_6,
            Operation::AdvanceMoves { steps, .. } if !steps.restart.is_empty() => FeatureLevel::RELEASE_0_6,
            Operation::TakeConsul
            | Operation::SetConditions { .. }
            | Operation::PutAuthority { .. }
            | Operation::ChangeIntentions { .. }
            | Operation::NoteCopy { .. }
            | Operation::SettleCopies { .. }
            | Operation::ReclaimNode { .. } => FeatureLevel::RELEASE_0_4,
            Operation::PutNamespace { namespace } if namespace.limits_precedence() => {
                FeatureLevel::RELEASE_0_4
            }
            Operation::DrainNode { drain: Some(drain), .. } if !drain.unprotected.is_empty() => {
                FeatureLevel::RELEASE_0_4
            }
            Operation::TakeInventory { .. }
            | Operation::ChangeVolume { change: VolumeChange::SetSnapshotOwner { .. } }
            | Operation::EndWaitForNodes { .. }
            | Operation::DeleteVolumeClaim { .. }
            | Operation::CompareAttachments { .. } => FeatureLevel::RELEASE_0_3,
            Operation::ChangeAttachments { changes, .. }
                if changes.iter().any(|change| change.news == AttachmentNews::Suspected) =>
            {
                FeatureLevel::RELEASE_0_3
            }
            Operation::PutNamespace { namespace } if namespace.extra_claims().next().is_some() => {
                FeatureLevel::RELEASE_0_3
            }
            Operation::AskMoves { .. } | Operation::AdvanceMoves { .. } => FeatureLevel::PACING,
            Operation::ChangeVolume { .. } | Operation::ChangeAttachments { .. } => FeatureLevel::STORAGE,
            Operation::PutSentinelPolicy { .. }
            | Operation::DeleteSentinelPolicy { .. }
            | Operation::PutRegion { .. }
            | Operation::FollowCluster { .. }
            | Operation::TakeTurn { .. }
            | Operation::ChangeDeployment { action: DeploymentAction::Unblock, .. } => FeatureLevel::REGIONS,
            Operation::PutQuota { quota } if !quota.elsewhere.is_empty() => FeatureLevel::REGIONS,
            Operation::PutNamespace { .. }
            | Operation::DeleteNamespace { .. }
            | Operation::PutQuota { .. }
            | Operation::DeleteQuota { .. }
            | Operation::PutNodePool { .. }
            | Operation::DeleteNodePool { .. }
            | Operation::SetSchedulerConfiguration { .. }
            | Operation::SetAutopilotConfiguration { .. }
            | Operation::DrainNode { .. }
            | Operation::EvaluateNode { .. }
            | Operation::PurgeNode { .. }
            | Operation::DeleteEvals { .. }
            | Operation::ChangeDeployment { .. }
            | Operation::PutVariable { .. }
            | Operation::DeleteVariable { .. }
            | Operation::ReleaseLock { .. }
            | Operation::ExpireLock { .. }
            | Operation::ReconcileSummaries
            | Operation::DeleteService { .. }
            | Operation::ChangeAcl { .. }
            | Operation::RemoveRootKey { .. }
            | Operation::AdvanceDrains { .. } => FeatureLevel::FIRST,
        }
    }
}
