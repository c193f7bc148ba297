//! Decides which dead servers to remove from the membership (`CleanupDeadServers`).
//!
//! A server is dead after it has not responded for `ServerStabilizationTime`. It is removed only if enough voters
//! remain: see [`VOTERS_MIN`].

use std::collections::BTreeMap;

use model::AutopilotConfiguration;

/// Minimum voters after a removal. Two voters tolerate no failure, and a removed third could not restore their quorum
/// by returning. So one of three stays until a replacement has joined.
pub const VOTERS_MIN: usize = 3;
/// Lower bound on the configured time, so that a quick restart never removes a server.
const GONE_MIN_MS: u64 = 1_000;
/// A longer gap between two checks means that the leader itself was stalled, so its timers restart.
const STALL_MS: u64 = 5_000;

/// A server as the leader sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ServerStatus {
    /// The raft id.
    pub id: u64,
    pub voter: bool,
    /// The server responds. Always true for the leader.
    pub answers: bool,
}

/// Tracks how long each server has been unresponsive.
#[derive(Debug, Default)]
pub struct Autopilot {
    silent_since_ms: BTreeMap<u64, u64>,
    looked_ms: u64,
}

impl Autopilot {
    /// Records which servers respond and returns the one to remove, if any: the longest unresponsive.
    pub fn check(
        &mut self,
        now_ms: u64,
        servers: &[ServerStatus],
        config: &AutopilotConfiguration,
    ) -> Option<u64> {
        if now_ms.saturating_sub(self.looked_ms) > STALL_MS {
            self.silent_since_ms.clear();
        }
        self.looked_ms = now_ms;
        let silent = |id: &u64| servers.iter().any(|server| server.id == *id && !server.answers);
        self.silent_since_ms.retain(|id, _| silent(id));
        for server in servers.iter().filter(|server| !server.answers) {
            self.silent_since_ms.entry(server.id).or_insert(now_ms);
        }
        if !config.cleanup_dead_servers {
            return None;
        }
        let limit_ms = u64::try_from(config.server_stabilization_time_ns / 1_000_000).unwrap_or(0);
        let gone = |server: &&ServerStatus| {
            let since_ms = self.silent_since_ms.get(&server.id);
            since_ms.is_some_and(|since_ms| now_ms - since_ms >= limit_ms.max(GONE_MIN_MS))
        };
        let spare = |server: &&ServerStatus| !server.voter || can_do_without_one(servers, config);
        let gone = servers.iter().filter(gone).filter(spare);
        let id = gone.min_by_key(|server| self.silent_since_ms[&server.id])?.id;
        // A server whose own port is closed joins again before the next check.
        self.silent_since_ms.remove(&id);
        Some(id)
    }
}

fn can_do_without_one(servers: &[ServerStatus], config: &AutopilotConfiguration) -> bool {
    let voters = servers.iter().filter(|server| server.voter);
    let living = voters.clone().filter(|server| server.answers).count();
    let left = voters.count().saturating_sub(1);
    let min = usize::try_from(config.min_quorum).unwrap_or(usize::MAX).max(VOTERS_MIN);
    // The change needs a live majority to commit.
    left >= min && living * 2 > left + 1
}
