//! Fault runs: inject a sequence of faults into a cluster under load, heal it, let it settle and check every promise.
//!
//! A run cycles through the fault kinds in a fixed order. The seed sets the starting point and each fault's strength,
//! duration and target. Consecutive seeds therefore cover all kinds. A seed reproduces the schedule, but not its exact
//! timing.

pub mod bugs;
pub mod containers;
pub mod faults;
mod front;
pub mod guest;
mod health;
pub mod loopback;
pub mod outcome;
pub mod pulse;
pub mod run;
mod settle;
pub mod site;
pub mod timeline;

use std::fmt;
use std::time::Duration;

use runtime::Mint;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// The leader is killed and comes back.
    KillLeader,
    /// A partition leaves the leader in the minority.
    MinorityLeads,
    /// A follower is paused with SIGSTOP.
    PauseFollower,
    /// All servers are killed at once.
    KillAll,
    /// A follower's syncs take long.
    SlowDisk,
    /// A follower is wiped and rejoins, which installs a snapshot under load.
    Wipe,
    /// The leadership is handed over.
    Transfer,
    /// A partition leaves only followers in the minority.
    MajorityLeads,
    /// The client agent is killed and started again.
    KillAgent,
    /// The leader's messages do not arrive at a follower; the follower's do.
    OneWay,
    /// A follower's log ends in a record that was being written.
    TornTail,
    /// Two halves see each other only through one server.
    Bridge,
    /// The leader is paused with SIGSTOP.
    PauseLeader,
    /// A follower is killed and stays away until it needs a snapshot.
    KillFollower,
    /// The leader's syncs hang.
    HangingDisk,
    /// All links between servers are delayed.
    Delay,
    /// A follower is taken out of the cluster and comes back as a new one.
    Replace,
    /// A bit of a follower's log is flipped.
    FlipLog,
    /// All connections are reset repeatedly.
    Reset,
    /// The leader's syncs fail.
    FailingDisk,
    /// One server after the other is stopped and started, as in an upgrade.
    Rolling,
    /// A bit of a follower's tables is flipped.
    FlipTables,
    /// Half of the simulated client agents restart.
    RestartSwarm,
    /// The leader's clock jumps, and jumps back.
    ClockJump,
    /// The leader's disk is full.
    FullDisk,
    /// All followers are down for longer than the heartbeat timeout.
    LoseQuorum,
    /// The client agent is stopped for longer than the heartbeat timeout.
    AgentAway,
    /// All servers are wiped and get a backup, while tasks run. It undoes writes, so it comes after the load.
    Restore,
    /// The links between servers carry 10 Mbit/s while a job of 1 MB is registered.
    SlowLink,
    /// A follower is 300 ms away from the other servers.
    FarServer,
    /// The leader is cut off from the servers, but not from its nodes, for longer than a node may be away.
    LongCut,
    /// The writes of a user's command are committed, and their responses are dropped.
    DropResponse,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{self:?}"))
    }
}

/// One fault of a schedule.
#[derive(Debug, Clone, Copy)]
pub struct Step {
    pub kind: Kind,
    pub length: Duration,
    /// The pause before the fault.
    pub pause: Duration,
}

/// The schedule of one run, derived from its seed.
#[derive(Debug, Clone)]
pub struct Plan {
    pub seed: u64,
    pub servers: usize,
    /// The faults, in order.
    pub steps: Vec<Step>,
    /// Stop at the first violation. Used when searching for a planted bug.
    pub stop_at_violation: bool,
    /// The faults are repeated until this time has passed. Each is injected at least once.
    pub repeat_for: Duration,
    /// Operations a second that the workload attempts.
    pub rate: f64,
    /// The load pauses after so many operations, until the next fault begins. Otherwise a slow machine gets more work
    /// the longer it takes to recover.
    pub operations_per_fault: Option<u64>,
}

/// The usual load, in operations a second.
pub const RATE: f64 = 400.0;
/// Every fifth run has five servers.
const FIVE: u64 = 5;
/// A run needs one fault from each list to check restarts, damage and minorities.
const NEEDED: [&[Kind]; 3] = [
    &[Kind::KillLeader, Kind::KillFollower, Kind::KillAll, Kind::Rolling, Kind::FailingDisk],
    &[Kind::TornTail, Kind::FlipLog, Kind::FlipTables],
    &[Kind::MinorityLeads, Kind::MajorityLeads],
];

impl Plan {
    /// Derives a plan from a seed, with as many faults of `kinds` as fit into `time`.
    pub fn draw(seed: u64, kinds: &[Kind], time: Duration) -> Plan {
        let mint = Mint::seeded(seed);
        let servers = if seed % FIVE == 4 { 5 } else { 3 };
        let millis = |from: u64, below: u64| Duration::from_millis(from + mint.below(below - from));
        // A fault with its pause and recovery takes about five seconds.
        let count = (usize::try_from(time.as_secs()).unwrap_or(usize::MAX) / 5).clamp(1, 1_000);
        let begin = usize::try_from(seed).unwrap_or(0).wrapping_mul(count);
        let drawn = (0..count).map(|number| kinds[begin.wrapping_add(number) % kinds.len()]);
        let mut drawn: Vec<Kind> = drawn.collect();
        for needed in NEEDED {
            let known = needed.iter().find(|kind| kinds.contains(kind));
            if let Some(known) = known.filter(|_| !needed.iter().any(|kind| drawn.contains(kind))) {
                drawn.push(*known);
            }
        }
        let step = |kind| Step { kind, length: millis(800, 4_000), pause: millis(200, 1_500) };
        Plan { servers, steps: drawn.into_iter().map(step).collect(), ..Plan::of(seed, &[]) }
    }

    /// A plan with exactly these faults.
    pub fn of(seed: u64, kinds: &[Kind]) -> Plan {
        let mint = Mint::seeded(seed);
        let step = |kind: &Kind| Step {
            kind: *kind,
            length: Duration::from_millis(1_000 + mint.below(2_000)),
            pause: Duration::from_millis(200 + mint.below(800)),
        };
        let steps = kinds.iter().map(step).collect();
        Plan {
            seed,
            servers: 3,
            steps,
            stop_at_violation: false,
            repeat_for: Duration::ZERO,
            rate: RATE,
            operations_per_fault: None,
        }
    }
}
