//! Deliberate bugs, used to prove that the fault suites detect them.
//!
//! Without the `planted` feature, [`is_active`] is false at compile time and the bugs are compiled out. With it, one
//! build contains them all and [`plant`] selects one at run time.

use std::fmt;
use std::sync::atomic::{AtomicU8, Ordering};

/// A bug that can be injected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Bug {
    /// The log acknowledges an entry before fdatasync, so acknowledged writes can be lost.
    AcknowledgeBeforeSync = 1,
    /// The leader commits an entry that only one follower has on disk, so acknowledged writes can be lost.
    CommitBeforeSync,
    /// A vote is sent before it is durable, which allows two leaders in one term.
    VoteBeforeSync,
    /// Startup accepts a log record with a bad checksum.
    DamagedRecordAccepted,
    /// The table store writes its applied position and its rows in separate batches, so replicas can diverge.
    AppliedOutsideBatch,
    /// A table change fails to wake a blocking query.
    LostWakeUp,
    /// `apply` does not recheck that a plan fits, so nodes can be overcommitted.
    PlanOnOldSnapshot,
    /// `apply` accepts commands of an earlier tenure.
    OldTenureAccepted,
    /// An evaluation that is not acknowledged in time is never redelivered.
    EvaluationForgotten,
    /// `EnforceIndex` is checked against the request's snapshot instead of in `apply`, so two writers can both win.
    EnforceIndexEarly,
    /// A linearizable read is answered from local state, which may be stale.
    ReadWithoutBarrier,
    /// The leader's read index omits entries that it has announced as committed but not yet applied.
    ReadBehindFollowers,
    /// A snapshot omits one of its sections.
    SnapshotSectionDropped,
    /// A restarted client agent starts its tasks a second time.
    DoubleStart,
    /// A client agent acts on a desired set that is older than the last one.
    OlderSetAccepted,
    /// An append has one heartbeat interval as its time limit, and is sent again after it.
    AppendTimeLimit,
    /// An update goes on when one of its allocations has failed.
    CrashFreesItsPlace,
    /// Promotion and success count allocations that were healthy and have ended.
    EndedCountsAsHealthy,
    /// A collection removes the deployment that stops a failed version.
    FailedDeploymentCollected,
    /// A system job stays on a node that its new version excludes.
    ExcludedNodeKept,
    /// A system job's deployment does not follow the nodes that come and go.
    SystemTotalFixed,
    /// A drain takes every allocation that has run long enough for healthy.
    DrainIgnoresChecks,
    /// A replacement on another node does not wait for its predecessor.
    SuccessorStartsAtOnce,
    /// A disconnected node never becomes down.
    DisconnectedForEver,
    /// An unknown allocation is replaced at once, whatever `reschedule` says.
    DisconnectIgnoresReschedule,
    /// `replace = false` has no effect.
    ReplaceFalseIgnored,
    /// A replacement that finds no room is not tried again while a deployment waits.
    VacancyForgotten,
    /// An update in place does not check `distinct_property`.
    DistinctPropertyIgnored,
    /// A collection removes a finished batch job's allocations before the job.
    FinishedWorkCollected,
    /// A collection removes a service whose allocations have all failed.
    WantedServiceCollected,
    /// A volume is attached to a node although it is not detached from another yet.
    AttachedBeforeDetach,
    /// A volume is detached without asking its node.
    DetachedWhileMounted,
    /// A job counts as healthy for those that depend on it as soon as its tasks run.
    DependencyOnlyRuns,
    /// A stopped child gives up its place in the queue while its tasks still run.
    QueuePlaceFreedEarly,
    /// A surging allocation stops as soon as its replacement runs.
    SurgeEndsEarly,
    /// A round of restarts goes on after an unhealthy one.
    RoundIgnoresVerdict,
    /// A worker takes room without asking the jobs of a higher priority that wait.
    PriorityIgnored,
    /// An affinity counts only on the nodes that meet it, so a weak one repels.
    WeakAffinityRepels,
    /// An allocation that was found healthy once counts as working, whatever its checks say.
    ChecksIgnoredAfterDeployment,
    /// A condition stays although its job works again.
    ConditionNeverClears,
    /// A protected allocation is preempted like any other.
    ProtectedEvicted,
    /// A protected allocation's replacement may take another volume of the same name.
    ProtectedLeavesItsVolume,
    /// Two jobs that bring a volume of the same name get the same one.
    JobsShareTheirVolumes,
    /// The claim on a volume that a job has brought ends when the job is purged.
    PurgeForgetsOwnVolumes,
    /// A clone becomes the node while the server of the holder's session cannot be asked.
    SilentServerAdmitsCopy,
    /// An agent does not notice that its firmware UUID has changed.
    FirmwareIgnored,
    /// After a restore, a group with data is replaced although its node has not reported.
    LateNodeNotAwaited,
    /// An update takes an allocation for serving because it was found healthy once.
    UpdateTrustsOldVerdict,
    /// A drain or a rebalancing leaves the group's budget to the others, and keeps only its own limit.
    MoveIgnoresBudget,
    /// A rolling restart does the same.
    RestartIgnoresBudget,
    /// An update does the same.
    UpdateIgnoresBudget,
    /// A protected group's members that do not serve count as no stops.
    ProtectedIgnoresIdleMembers,
    /// A lower count takes an allocation for serving because it was found healthy once.
    LowerCountTrustsOldVerdict,
    /// Scaling deploys a version again whose deployment has failed.
    ScalingDeploysFailure,
    /// A member's files in a host volume do not keep its replacement from an empty one.
    HostVolumeFilesIgnored,
    /// The same for a sticky disk.
    StickyDiskFilesIgnored,
    /// On new servers, a job gets a volume of its own while unknown nodes may still report one.
    UnknownNodesNotAwaited,
    /// The scheduler panics at each job whose id begins with `panic`.
    SchedulerPanics,
}

impl Bug {
    /// The bugs that the fault suites have to find.
    pub const ALL: [Bug; 16] = [
        Bug::AcknowledgeBeforeSync,
        Bug::CommitBeforeSync,
        Bug::VoteBeforeSync,
        Bug::DamagedRecordAccepted,
        Bug::AppliedOutsideBatch,
        Bug::LostWakeUp,
        Bug::PlanOnOldSnapshot,
        Bug::OldTenureAccepted,
        Bug::EvaluationForgotten,
        Bug::EnforceIndexEarly,
        Bug::ReadWithoutBarrier,
        Bug::ReadBehindFollowers,
        Bug::SnapshotSectionDropped,
        Bug::DoubleStart,
        Bug::OlderSetAccepted,
        Bug::AppendTimeLimit,
    ];

    /// The bugs that the stories have to find.
    pub const OF_SCHEDULING: [Bug; 41] = [
        Bug::CrashFreesItsPlace,
        Bug::EndedCountsAsHealthy,
        Bug::FailedDeploymentCollected,
        Bug::ExcludedNodeKept,
        Bug::SystemTotalFixed,
        Bug::DrainIgnoresChecks,
        Bug::SuccessorStartsAtOnce,
        Bug::DisconnectedForEver,
        Bug::DisconnectIgnoresReschedule,
        Bug::ReplaceFalseIgnored,
        Bug::VacancyForgotten,
        Bug::DistinctPropertyIgnored,
        Bug::FinishedWorkCollected,
        Bug::WantedServiceCollected,
        Bug::AttachedBeforeDetach,
        Bug::DetachedWhileMounted,
        Bug::DependencyOnlyRuns,
        Bug::QueuePlaceFreedEarly,
        Bug::SurgeEndsEarly,
        Bug::RoundIgnoresVerdict,
        Bug::PriorityIgnored,
        Bug::WeakAffinityRepels,
        Bug::ChecksIgnoredAfterDeployment,
        Bug::ConditionNeverClears,
        Bug::ProtectedEvicted,
        Bug::ProtectedLeavesItsVolume,
        Bug::JobsShareTheirVolumes,
        Bug::PurgeForgetsOwnVolumes,
        Bug::SilentServerAdmitsCopy,
        Bug::FirmwareIgnored,
        Bug::LateNodeNotAwaited,
        Bug::UpdateTrustsOldVerdict,
        Bug::MoveIgnoresBudget,
        Bug::RestartIgnoresBudget,
        Bug::UpdateIgnoresBudget,
        Bug::ProtectedIgnoresIdleMembers,
        Bug::LowerCountTrustsOldVerdict,
        Bug::ScalingDeploysFailure,
        Bug::HostVolumeFilesIgnored,
        Bug::StickyDiskFilesIgnored,
        Bug::UnknownNodesNotAwaited,
    ];

    /// The bug of that name, as [`fmt::Display`] writes it.
    pub fn named(name: &str) -> Option<Bug> {
        let mut all = Bug::ALL.into_iter().chain(Bug::OF_SCHEDULING).chain([Bug::SchedulerPanics]);
        all.find(|bug| bug.to_string() == name)
    }
}

/// The name in kebab case: `acknowledge-before-sync`.
impl fmt::Display for Bug {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = format!("{self:?}");
        for (at, letter) in name.char_indices() {
            if letter.is_uppercase() && at > 0 {
                f.write_str("-")?;
            }
            write!(f, "{}", letter.to_ascii_lowercase())?;
        }
        Ok(())
    }
}

static CHOSEN: AtomicU8 = AtomicU8::new(0);

/// Makes `bug` the only active bug in this process; `None` deactivates it. Returns false without the `planted` feature.
#[must_use]
pub fn plant(bug: Option<Bug>) -> bool {
    CHOSEN.store(bug.map_or(0, |bug| bug as u8), Ordering::SeqCst);
    can_plant()
}

/// Whether this build has the `planted` feature.
pub fn can_plant() -> bool {
    cfg!(feature = "planted")
}

/// Like [`plant`], by name. Also returns false for an unknown name.
#[must_use]
pub fn plant_named(name: &str) -> bool {
    Bug::named(name).is_some_and(|bug| plant(Some(bug)))
}

/// Always false without the `planted` feature.
#[inline]
pub fn is_active(bug: Bug) -> bool {
    cfg!(feature = "planted") && CHOSEN.load(Ordering::Relaxed) == bug as u8
}
