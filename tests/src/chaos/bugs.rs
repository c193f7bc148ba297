//! The planted bugs that this suite must find, and the faults that expose each.

use model::injected_faults::Bug;

use super::Kind;

/// A bug, and the faults under which it shows.
pub struct BugSearch {
    pub bug: Bug,
    /// The faults to inject.
    pub kinds: &'static [Kind],
}

/// Bugs in servers and client agents. The simulation covers those in the pure crates and the log.
pub const BUG_SEARCHES: &[BugSearch] = &[
    BugSearch { bug: Bug::LostWakeUp, kinds: &[] },
    BugSearch { bug: Bug::EnforceIndexEarly, kinds: &[] },
    BugSearch { bug: Bug::ReadWithoutBarrier, kinds: &[Kind::MajorityLeads, Kind::MinorityLeads] },
    BugSearch { bug: Bug::DoubleStart, kinds: &[Kind::KillAgent] },
    BugSearch {
        bug: Bug::AppliedOutsideBatch,
        kinds: &[
            Kind::KillAll,
            Kind::KillFollower,
            Kind::KillAll,
            Kind::KillFollower,
            Kind::KillAll,
            Kind::KillFollower,
        ],
    },
];

/// Schedules after which a bug that was not found counts as missed.
pub const ATTEMPTS: u64 = 3;
