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
        gone.min_by_key(|server| self.silent_since_ms[&server.id]).map(|server| server.id)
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

#[cfg(test)]
mod tests {
    use super::*;

    fn servers(answers: &[bool]) -> Vec<ServerStatus> {
        let seen =
            |(id, answers): (usize, &bool)| ServerStatus { id: id as u64, voter: true, answers: *answers };
        answers.iter().enumerate().map(seen).collect()
    }

    /// Checks every second and returns when which server was removed.
    fn given_up(
        servers: &[ServerStatus],
        config: &AutopilotConfiguration,
        seconds: u64,
    ) -> Option<(u64, u64)> {
        let mut autopilot = Autopilot::default();
        (0..=seconds).find_map(|second| {
            let id = autopilot.check(second * 1_000, servers, config)?;
            Some((second, id))
        })
    }

    #[test]
    fn dead_server_is_removed_when_enough_voters_remain() {
        let config = AutopilotConfiguration::initial();
        assert_eq!(given_up(&servers(&[true, true, true, false]), &config, 60), Some((10, 3)));
        assert_eq!(given_up(&servers(&[true, true, false]), &config, 60), None, "two survive nothing");
        assert_eq!(given_up(&servers(&[true, true, false, false]), &config, 60), None, "no majority lives");
        assert_eq!(given_up(&servers(&[true, true, true, true, true]), &config, 60), None);
        let off = AutopilotConfiguration { cleanup_dead_servers: false, ..config.clone() };
        assert_eq!(given_up(&servers(&[true, true, true, false]), &off, 60), None);
        let four = AutopilotConfiguration { min_quorum: 4, ..config.clone() };
        assert_eq!(given_up(&servers(&[true, true, true, false]), &four, 60), None);
        assert_eq!(given_up(&servers(&[true, true, true, true, false]), &four, 60), Some((10, 4)));
        let mut learner = servers(&[true, true, true, false]);
        learner[3].voter = false;
        assert_eq!(given_up(&learner, &four, 60), Some((10, 3)), "it never voted");
    }

    #[test]
    fn timer_restarts_after_a_response_or_a_leader_stall() {
        let config = AutopilotConfiguration::initial();
        let (dead, alive) = (servers(&[true, true, true, false]), servers(&[true; 4]));
        let mut autopilot = Autopilot::default();
        for second in 0..30 {
            let now = if second % 8 == 0 { &alive } else { &dead };
            assert_eq!(autopilot.check(second * 1_000, now, &config), None);
        }
        let mut autopilot = Autopilot::default();
        autopilot.check(0, &dead, &config);
        assert_eq!(autopilot.check(40_000, &dead, &config), None, "it was asleep itself");
        assert_eq!(autopilot.check(45_000, &dead, &config), None);
        assert_eq!(autopilot.check(50_000, &dead, &config), Some(3));
    }

    #[test]
    fn longest_unresponsive_server_is_removed_first() {
        let config = AutopilotConfiguration::initial();
        let mut autopilot = Autopilot::default();
        autopilot.check(0, &servers(&[true, true, true, true, true, true, false]), &config);
        let two = servers(&[true, true, true, true, true, false, false]);
        let first = (1..=10).find_map(|second| autopilot.check(second * 1_000, &two, &config));
        assert_eq!(first, Some(6));
    }
}
