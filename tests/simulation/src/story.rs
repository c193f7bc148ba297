//! The kinds of story that a seed tells, and the settings under which each runs.

use controllers::heartbeat::HeartbeatTimes;
use raft::Options;
use raft::simulation::{DiskSpeed, Draws};

use crate::slow::{self, Episode};

#[derive(Debug, Clone, Copy)]
pub(crate) enum Story {
    /// Many faults at once, under short timers. Whatever happens, nothing may be lost.
    Faults,
    /// The same faults among six servers in redundancy zones, and then the loss of a voter.
    Zones,
    /// One episode on a slow network, under the default timers. The cluster has to work all the way through.
    Slow(slow::Plan),
}

impl Story {
    /// Even seeds are slow stories, and one seed in sixteen has zones.
    pub(crate) fn draw(seed: u64, draws: &mut Draws) -> Story {
        match seed % 16 {
            even if even.is_multiple_of(2) => Story::Slow(slow::Plan::draw(draws)),
            7 => Story::Zones,
            _ => Story::Faults,
        }
    }

    pub(crate) fn disk_speed(self) -> Option<DiskSpeed> {
        match self {
            Story::Faults | Story::Zones => None,
            Story::Slow(plan) => Some(plan.disk),
        }
    }

    pub(crate) fn options(self) -> Options {
        let usual = Options { segment_bytes: 1 << 20, ..Options::default() };
        match self {
            Story::Faults | Story::Zones => Options {
                segment_bytes: 64 << 10,
                log_cache_bytes: 16 << 10,
                propose_timeout_ms: 5_000,
                read_timeout_ms: 3_000,
                snapshot_after_entries: 40,
                keep_entries: 10,
                ..usual
            },
            Story::Slow(plan) if plan.episode == Episode::Snapshot => Options { keep_entries: 2, ..usual },
            Story::Slow(_) => usual,
        }
    }

    pub(crate) fn heartbeat_times(self) -> HeartbeatTimes {
        match self {
            // Short, so that nodes come and go many times in a run.
            Story::Faults | Story::Zones => {
                HeartbeatTimes { ttl_ms: 1_000, grace_ms: 2_000, failover_ms: 5_000 }
            }
            Story::Slow(_) => HeartbeatTimes { ttl_ms: 3_000, grace_ms: 7_000, failover_ms: 30_000 },
        }
    }
}
