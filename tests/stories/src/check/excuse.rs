//! The cases in which the checker accepts what would otherwise break a promise. Each is an exception in the manual.

use std::sync::atomic::{AtomicU64, Ordering};

/// Declares the excuses, each with its words in `docs/reference/promises.md`.
macro_rules! excuses {
    ($($name:ident: $words:literal,)*) => {
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Excuse { $($name,)* }

        impl Excuse {
            pub const ALL: &[Excuse] = &[$(Excuse::$name,)*];

            /// The words in which the manual names this exception.
            pub fn words(self) -> &'static str {
                match self { $(Excuse::$name => $words,)* }
            }
        }
    };
}

excuses! {
    LowerCount: "to a lower count",
    AwaitsOperator: "What waits for you needs attention although it works",
    WaitsAsAsked: "A version that waits for another job or in a queue does not fall short",
    PlannedStart: "has until its `healthy_deadline`, while another of its group works",
    EarlyElection: "An election in that first minute begins the minute again",
    NoLimit: "to `max_parallel = 0`",
    Overruled: "an operator's `job proceed`",
    SurgeWithoutQuota: "its quota has no room for a surge",
    StableVersion: "unless its version has been deployed successfully before",
    PromotedBefore: "Canaries that were promoted before still take their places",
    OperatorRepeatsWork: "unless you stop its allocation or force a new attempt",
    EndedWhileReplaced: "Work that ends just while the servers replace its allocation",
    LaterDeployment: "A later deployment of the same version is responsible only for the allocations that it replaces",
    SupersededSystemJob: "until a newer version is submitted",
    NoRoom: "or a blocked evaluation says why it cannot",
    NotAtRest: "A job may differ from that while",
    NameBeyondCount: "may remain in a group of three",
    SurplusAwaitsPromotion: "Until then the old allocations are replaced as usual",
    RevertDoesNotWait: "Replacements and reverts never wait",
    FailingPlugin: "A failing plugin holds up the allocations that need it",
    QueueAfterRestore: "a queue may lose its order or exceed its limit",
    SecondOfItsName: "Of two allocations with one name, one is stopped",
    DecidedBefore: "or had begun to replace it before",
    ExcludedNode: "to nodes that a system job's new constraint excludes",
    ForcedDrain: "a drain's deadline or `-force`",
    PlaceWithoutNode: "An unplaced allocation does not count against `max_parallel`",
    AutomaticRevert: "An automatic revert has no canaries",
    LateNode: "hold for the nodes that report in time",
    LateSinceEarlierRestore: "a backup that was saved before it reconnected, it counts as late again",
    FailedCount: "the others start when capacity is free",
    FailedRevert: "an automatic revert that has failed without an unhealthy allocation",
    CanaryBesideIt: "A canary runs beside the allocation that it will replace",
    SurgeBesideIt: "a moving allocation runs beside its replacement",
    UnreachableNode: "A replacement does not wait for a node that cannot be reached",
    CloneOfSilentNode: "accept a fresh clone of a machine as the node",
    GivenUpByOperator: "unless you stop the allocation or its job",
    TasksAreEnding: "A drain is complete once the tasks that its deadline has stopped have ended",
    DrainLacksHealthy: "while the group lacks healthy allocations",
    DrainAwaitsProtected: "A drain that waits for a [protected group]",
    DriverIsAway: "or for a task whose driver is unavailable",
    AwaitsPromotion: "awaits your promotion",
    AwaitsOtherJob: "A version that waits for another job",
    AwaitsFirstRoom: "has not found capacity for its first allocation",
    AwaitsKeptAllocation: "An `unknown` allocation with `replace = false`",
    DoesNotFitQuota: "A job that does not fit the free capacity or its quota holds up no other",
    FilesAreNews: "hear of its first file only after they have placed",
    AwaitsInventories: "the servers ask the nodes what runs before they start or stop anything unasked",
}

static USES: [AtomicU64; Excuse::ALL.len()] = [const { AtomicU64::new(0) }; Excuse::ALL.len()];

impl Excuse {
    /// Counts a use if the excuse `holds`, and returns that. Ask only where the checker would otherwise object.
    pub(crate) fn covers(self, holds: bool) -> bool {
        USES[self as usize].fetch_add(u64::from(holds), Ordering::Relaxed);
        holds
    }

    /// How often this process has used it.
    pub fn uses(self) -> u64 {
        USES[self as usize].load(Ordering::Relaxed)
    }
}
