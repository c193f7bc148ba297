//! The one list of faults, with the levels at which each is possible.

use super::Kind;
use crate::invariant::Promise;

/// Where the servers run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Level {
    /// Processes on loopback behind a proxy.
    #[value(alias = "b")]
    Processes,
    /// The compose cluster.
    #[value(alias = "d")]
    Containers,
}

const BOTH: &[Level] = &[Level::Processes, Level::Containers];
const PROCESSES: &[Level] = &[Level::Processes];
const CONTAINERS: &[Level] = &[Level::Containers];

/// In the order of a schedule.
const FAULTS: &[(Kind, &[Level])] = &[
    (Kind::DropResponse, BOTH),
    (Kind::KillLeader, BOTH),
    (Kind::MinorityLeads, BOTH),
    (Kind::PauseFollower, BOTH),
    (Kind::KillAll, BOTH),
    (Kind::SlowDisk, PROCESSES),
    (Kind::Wipe, BOTH),
    (Kind::Transfer, BOTH),
    (Kind::MajorityLeads, BOTH),
    (Kind::KillAgent, BOTH),
    (Kind::OneWay, PROCESSES),
    (Kind::TornTail, PROCESSES),
    (Kind::Bridge, PROCESSES),
    (Kind::PauseLeader, BOTH),
    (Kind::KillFollower, BOTH),
    (Kind::HangingDisk, PROCESSES),
    (Kind::Delay, PROCESSES),
    (Kind::Replace, PROCESSES),
    (Kind::FlipLog, PROCESSES),
    (Kind::Reset, PROCESSES),
    (Kind::FailingDisk, PROCESSES),
    (Kind::Rolling, BOTH),
    (Kind::FlipTables, PROCESSES),
    (Kind::RestartSwarm, PROCESSES),
    (Kind::ClockJump, PROCESSES),
    (Kind::FullDisk, PROCESSES),
    (Kind::LoseQuorum, BOTH),
    (Kind::AgentAway, PROCESSES),
    (Kind::Restore, PROCESSES),
    (Kind::SlowLink, CONTAINERS),
    (Kind::FarServer, CONTAINERS),
    (Kind::LongCut, CONTAINERS),
];

impl Level {
    /// The faults that are possible beside a user's command, or without one.
    pub fn faults(self, has_command: bool) -> Vec<Kind> {
        let fits = |kind: &Kind| match kind {
            Kind::DropResponse => has_command,
            // A command has real nodes, and would lose its writes to a restore.
            Kind::RestartSwarm | Kind::Restore => !has_command,
            _ => true,
        };
        FAULTS
            .iter()
            .filter(|(_, levels)| levels.contains(&self))
            .map(|(kind, _)| *kind)
            .filter(fits)
            .collect()
    }
}

impl Kind {
    /// Which of the two servers a fault is about. `None` if it is about several, or about none.
    pub(super) fn victim(self, leader: usize, follower: usize) -> Option<usize> {
        use Kind::*;
        match self {
            KillLeader | MinorityLeads | PauseLeader | HangingDisk | FailingDisk | ClockJump | FullDisk
            | LongCut | Transfer => Some(leader),
            KillFollower | MajorityLeads | PauseFollower | SlowDisk | Wipe | OneWay | TornTail | Bridge
            | Replace | FlipLog | FlipTables | FarServer => Some(follower),
            DropResponse | KillAll | KillAgent | Delay | Reset | Rolling | RestartSwarm | LoseQuorum
            | AgentAway | Restore | SlowLink => None,
        }
    }
}

/// True if one of these faults leads to a check of the promise.
pub fn can_check(kinds: &[Kind], promise: Promise) -> bool {
    use Kind::*;
    let needs_one_of: &[Kind] = match promise {
        Promise::MinorityRefusal => &[MinorityLeads, MajorityLeads],
        Promise::SlowIsNotDead => &[SlowLink, FarServer, LongCut],
        Promise::ServerRestart => &[KillLeader, KillFollower, KillAll, LoseQuorum, Rolling, Wipe],
        Promise::DamageTolerance => &[TornTail, FlipLog, FlipTables, ClockJump],
        _ => return true,
    };
    kinds.iter().any(|kind| needs_one_of.contains(kind))
}
