//! All that the state does differently by feature level. No other file of this crate asks for a level.
//!
//! Old log entries, and clusters that are being upgraded, have to give the rows that older servers give. So each rule
//! holds only from its level on, and what came before it stays in the code.

use model::FeatureLevel;

use crate::State;

/// Each says what holds from its level on, and what held before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rule {
    /// A deployment's counters follow its allocations, and a promotion, a success, a failure and a revert are checked
    /// against those. Before, the counters only rose and decided alone.
    DeploymentsCountWhatRuns,
    /// A verdict can be withdrawn, and services get one outside of deployments too. Before, there was only one.
    VerdictsChange,
    /// A verdict that cannot change a plan makes no evaluation. Before, each made one.
    VerdictsAreGathered,
    /// Only the present version's deployment can revert a job. Before, any could.
    RevertSparesNewerVersions,
    /// Canaries that are left when their deployment ends get an evaluation. Before, they ran on.
    LeftoverCanariesStop,
    /// A plan is refused whole if its job or its deployment has changed, and a canary that comes late is none.
    OvertakenPlansAreStale,
    /// A plan does not change the status of an allocation whose agent has reported its end.
    ReportedEndsStand,
    /// A plan that is applied in part still evaluates the jobs that it has preempted.
    PreemptedJobsAreEvaluated,
    /// Only a reschedule hands on the reschedule history. Before, every replacement did.
    UpdatesStartWithoutHistory,
    /// A new allocation waits until the others of its name have ended.
    OneProcessForEachName,
    /// A disconnected node becomes down when its last `lost_after` has passed. Before, it stayed disconnected.
    DisconnectedNodesGoDown,
    /// Every end that the servers did not ask for makes an evaluation.
    UnaskedEndsAreEvaluated,
    /// A node's change evaluates stopped jobs and system jobs in deployment too, and no finished sysbatch job.
    NodesEvaluateWhatTheyConcern,
    /// A collection keeps what a job's next evaluation needs, and removes a finished job in one command.
    CollectionKeepsWhatDecides,
    /// A job's ended evaluations are capped at the end of a command. Before, that happened at each update.
    EvaluationsAreCappedOnce,
    /// `apply` checks a job against the rules of its namespace. Before, only the admission did.
    NamespacesAreCheckedInApply,
    /// Each stop makes a version and turns the scaling policies off, and that of a parent makes no evaluation. A stopped
    /// job that is scaled gets one.
    StopsAreVersions,
    /// A copy of an ACL object keeps the time at which it was created.
    CopiesKeepTheirTime,
    /// CSI volumes, their claims and the nodes' plugins are stored.
    VolumesAreStored,
    /// A plan with a canary is refused after the promotion.
    LateCanariesAreStale,
    /// A finished sysbatch job stays dead while it is evaluated for a node.
    FinishedSysbatchStaysDead,
    /// An allocation stores that its agent is judging it again.
    OpenVerdictsAreStored,
    /// Scaling events without a count do not push out the last one with a count.
    LastCountStaysInEvents,
    /// An allocation stores why it leaves. Before, that was read from other fields.
    LeavingIsStored,
    /// A version that only changes counts is marked, is not reverted, and pushes no revision out of the history.
    CountsAreNoRevisions,
    /// The evaluation that follows a revert has the job's priority. Before, it had that of the failed deployment.
    PrioritiesEndWithTheirVersion,
    /// A timer that no allocation needs any more does not keep a batch job pending. Before, every open evaluation did.
    FinishedWorkAwaitsNoTimer,
    /// A dependency on a batch job reads [`State::batch_work`]. Before, it overlooked allocations that were told to stop,
    /// and took one that had run out of time for a success.
    DependenciesSeeAllWork,
    /// A new version has no tag, and has a source only if that describes it. Before, it took over both.
    VersionsBorrowNothing,
    /// A job's new source and the removal of an allocation raise an index of their readers. Before, those slept on.
    EveryChangeRaisesAnIndex,
    /// No variable is created in a missing namespace. Running tasks and host volumes keep a namespace from being
    /// deleted, and its dead jobs go with it. Before, all these could be left without their namespace.
    ObjectsNeedTheirNamespace,
    /// A quota stores its limits also as they were written.
    QuotasKeepTheirForm,
    /// A revision stores that it has worked. Before, only a version whose own deployment succeeded did.
    RevisionsRememberSuccess,
    /// A version stores how it came about, and a revert waits for no other job. Before, only an automatic one did not.
    VersionsKnowTheirOrigin,
    /// A node can say that it has trouble, that it begins ineligible, or that it wants a drain before its agent ends.
    NodesLimitTheirWork,
    /// An allocation stores its address in its own network.
    NetworkAddressesAreStored,
    /// A claim on a sticky volume stores which allocation made it, and when.
    VolumeClaimsKnowTheirOrigin,
    /// An upgraded node shows its own version of Nomad. Before, it showed that of release 0.2.
    NodesShowTheirVersion,
    /// After a restore, the servers take over what the nodes run. Before, they went on from the backup alone.
    RestoresTakeOver,
    /// A root key can be prepublished, stores when it was retired, and stays while a task may hold an identity of it.
    RootKeysRotate,
    /// The replacement of a lost allocation has the attempts that were used. Before, it began with none.
    LossesKeepTheirHistory,
    /// The canaries of a paused deployment cannot be promoted. Before, that stopped old allocations in spite of the pause.
    PausesHoldPromotions,
    /// A node that reports late after a restore learns that its mount is being released. Before, it kept the mount, and
    /// the release never ended.
    LateMountsAreReleased,
    /// A rise of the level computes the status of pending jobs by the new rules. Before, that waited for their next change.
    StatusesFollowTheLevel,
    /// Each version of a sysbatch job waits for its first node. Before, an allocation of an older one ended that wait.
    EachVersionAwaitsANode,
    /// An inventory brings no collected work back that is older than the backup, or newer than the restore.
    CollectedWorkStaysAway,
    /// After a restore, a waiting allocation is not released before its node has said whether it has begun. Before, the
    /// release made the backup's row look newer than what the node knew.
    InventoriesComeFirst,
    /// What needs attention is stored, and so is how a periodic job's launches and runs have ended.
    ConditionsAreStored,
    /// A periodic job with one fixed time of day launches once when the clocks change. Before, it did twice or never.
    FixedTimesComeOnce,
    /// After a restore, a group with data waits for the nodes that may have run it, and a container's mounts are data.
    /// Before, the backup's version started when the wait was over.
    DataAwaitsLateNodes,
    /// After a restore, a job with data that the backup lacks runs on. Before, it was stopped.
    NewJobsWithDataStay,
    /// Lost or failed batch work keeps its job alive while the timer of a silent node is to replace it. Before, the job
    /// was dead until that replacement, and lost its place in a queue.
    LostWorkAwaitsItsTimer,
    /// A pause evaluates a job that lacks room, because its older version may fit. Before, that waited for another change.
    PausesAreEvaluated,
    /// Lost work that turns out to be finished is evaluated. Before, an evaluation that was under way could stay blocked.
    LateFinishesAreEvaluated,
    /// A node stores which agent holds it. Before, each agent with its id and secret was the node.
    NodesHaveOneHolder,
    /// The ports of services move to a node's new address. Before, they stayed on the old one.
    PortsFollowTheAddress,
    /// After a restore, they move once the node has reported. Before, the move hid what the node knew of its allocations.
    PortsMoveAfterTheInventory,
    /// A system job that lacks room is evaluated when a node takes no more work. Before, it went on waiting for that node.
    SystemJobsAwaitOnlyReadyNodes,
    /// A protected group claims the host volumes that it writes. Before, any volume of the same name would do.
    ProtectedGroupsKeepTheirVolumes,
    /// A dynamic host volume stays while its node cannot read its record. Before, it was deleted with its claims.
    UnreadableVolumesStay,
    /// A node's registration claims the volumes that jobs have brought to it. Before, no job could bring one.
    JobsBringVolumes,
    /// The leader gives the turns of a rolling restart, and a paced stop is dropped if another has overtaken it. Before,
    /// `apply` gave the turns, and each kind of stop had its own limit.
    StopsShareOneBudget,
    /// An allocation is protected as soon as its job's newest version says so. Before, only its own version counted.
    ProtectionCountsAtOnce,
    /// A version that scales a failed one keeps that failure. Before, it was deployed.
    ScalingKeepsFailure,
    /// An operator's removal of a machine gives up its allocations. Before, those with `replace = false` were awaited.
    RemovalGivesAllocationsUp,
    /// The node of a removed machine cannot register. Before, only the server that the agent had reached checked that.
    RemovedMachinesRegisterNoNode,
    /// Batch work that a restore gives up stays finished if its tasks have ended. Before, it counted as lost, and ran again.
    GivenUpWorkStaysFinished,
    /// A tag changes nothing else of its version. Before, an older version became `pending`.
    TagsKeepTheStatus,
    /// A group that takes over another's data on a different node awaits the former writer. Before, it started at once.
    DataPassesInTurn,
    /// The registrations of a lost allocation stay, unlisted, until its node returns. Before, they were removed.
    LostServicesAreRemembered,
    /// A name in the mesh ends with its namespace, a team holds only names that its jobs have used, and a leaf says whose
    /// name it has. Before, any intention held its names for good.
    MeshNamesFollowTheirUse,
    /// A protected allocation that ends without having started gives up the claim that it has made. Before, that stayed.
    OnlyStartsPin,
    /// After a restore to new servers, each group with data that no node runs waits for an operator. Before, only one did
    /// that was known to have left its node.
    NewServersHoldAllData,
    /// A restore marks the machines that it brings from another cluster. Before, one could pass for its running namesake.
    InheritedMachinesAreMarked,
    /// After a restore, each further allocation of a kept version leaves its hold. Before, one could end it.
    KeptVersionsStayKept,
    /// A job that waits for a late node in a backup is compared with the earlier backup. Before, the node's version
    /// passed for that of the later backup.
    WaitsOutlastBackups,
    /// A late node gives up a mount whose attachment the servers have replaced. Before, only a release ended the mount.
    ReplacedMountsAreReleased,
    /// An allocation that has failed stays failed. Before, a clone of its node could report it as complete.
    FailuresAreFinal,
    /// `alloc stop` leaves an allocation whose job was stopped without a successor. Before, its place came back.
    StoppedJobsLeaveNoGap,
    /// A late node's newer version counts also if its allocation has been given up. Before, the backup's version went on.
    LateVersionsCount,
    /// An allocation that a node reports after a restore waits for no predecessor. Before, one that had been updated in
    /// place since the restore stayed hidden from its node.
    FoundAllocsAreNotWithheld,
    /// A newer version that a restore keeps running counts as stable. Before, an automatic revert passed over it to the
    /// backup's version.
    KeptVersionsAreStable,
    /// A claim that an operator has released stays so through a restore or a rise of the level. Before, each made it again.
    ReleasedClaimsStayReleased,
    /// The purge of a node evaluates the jobs that wait for its volumes. Before, they went on waiting.
    PurgesEndTheWaitForVolumes,
    /// Allocations and nodes store where they have files, and a placement what it expects. Before, only claims bound.
    FilesBindMembers,
    /// Batch work that had finished when it was stopped ends the search for a node for its replacement.
    StoppedFinishesAreEvaluated,
}

impl Rule {
    pub(crate) fn holds_at(self, level: FeatureLevel) -> bool {
        level >= self.level()
    }

    fn level(self) -> FeatureLevel {
        use Rule::*;
        match self {
            DeploymentsCountWhatRuns
            | VerdictsChange
            | VerdictsAreGathered
            | RevertSparesNewerVersions
            | LeftoverCanariesStop
            | OvertakenPlansAreStale
            | ReportedEndsStand
            | PreemptedJobsAreEvaluated
            | UpdatesStartWithoutHistory
            | OneProcessForEachName
            | DisconnectedNodesGoDown
            | UnaskedEndsAreEvaluated
            | NodesEvaluateWhatTheyConcern
            | CollectionKeepsWhatDecides
            | EvaluationsAreCappedOnce
            | NamespacesAreCheckedInApply
            | StopsAreVersions => FeatureLevel::PROMISES,

            CopiesKeepTheirTime => FeatureLevel::REGIONS,
            VolumesAreStored => FeatureLevel::STORAGE,
            LateCanariesAreStale
            | FinishedSysbatchStaysDead
            | OpenVerdictsAreStored
            | LastCountStaysInEvents => FeatureLevel::PACING,
            LeavingIsStored
            | CountsAreNoRevisions
            | PrioritiesEndWithTheirVersion
            | FinishedWorkAwaitsNoTimer
            | DependenciesSeeAllWork
            | VersionsBorrowNothing
            | EveryChangeRaisesAnIndex
            | ObjectsNeedTheirNamespace
            | QuotasKeepTheirForm
            | RevisionsRememberSuccess
            | VersionsKnowTheirOrigin
            | VolumeClaimsKnowTheirOrigin
            | NodesShowTheirVersion
            | RestoresTakeOver
            | RootKeysRotate
            | NodesLimitTheirWork
            | NetworkAddressesAreStored => FeatureLevel::RELEASE_0_3,
            LossesKeepTheirHistory
            | LateMountsAreReleased
            | StatusesFollowTheLevel
            | EachVersionAwaitsANode
            | CollectedWorkStaysAway
            | PausesHoldPromotions
            | InventoriesComeFirst
            | ConditionsAreStored
            | FixedTimesComeOnce
            | NewJobsWithDataStay
            | LostWorkAwaitsItsTimer
            | PausesAreEvaluated
            | SystemJobsAwaitOnlyReadyNodes
            | NodesHaveOneHolder
            | PortsFollowTheAddress
            | LateFinishesAreEvaluated => FeatureLevel::RELEASE_0_4,
            ProtectedGroupsKeepTheirVolumes | DataAwaitsLateNodes | PortsMoveAfterTheInventory => {
                FeatureLevel::RELEASE_0_5
            }
            UnreadableVolumesStay
            | JobsBringVolumes
            | StopsShareOneBudget
            | ProtectionCountsAtOnce
            | ScalingKeepsFailure
            | RemovalGivesAllocationsUp
            | RemovedMachinesRegisterNoNode
            | GivenUpWorkStaysFinished
            | LostServicesAreRemembered
            | MeshNamesFollowTheirUse
            | OnlyStartsPin
            | NewServersHoldAllData
            | InheritedMachinesAreMarked
            | KeptVersionsStayKept
            | WaitsOutlastBackups
            | ReplacedMountsAreReleased
            | FailuresAreFinal
            | StoppedJobsLeaveNoGap
            | LateVersionsCount
            | FoundAllocsAreNotWithheld
            | KeptVersionsAreStable
            | DataPassesInTurn
            | TagsKeepTheStatus => FeatureLevel::RELEASE_0_6,
            ReleasedClaimsStayReleased
            | PurgesEndTheWaitForVolumes
            | FilesBindMembers
            | StoppedFinishesAreEvaluated => FeatureLevel::RELEASE_0_7,
        }
    }
}

impl State {
    /// True once every server applies commands by this rule.
    pub(crate) fn has_rule(&self, rule: Rule) -> bool {
        self.has_level(rule.level())
    }

    /// True once every server applies commands by the rules of `level`.
    pub fn has_level(&self, level: FeatureLevel) -> bool {
        self.feature_level() >= level
    }
}
