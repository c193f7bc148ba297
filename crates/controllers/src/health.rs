//! Judges server health from the reports that servers give in each round.

use std::collections::BTreeMap;
use std::fmt;

use model::AutopilotConfiguration;

/// Time without a leader or a majority that counts as a fault, ms: longer than an election takes.
const CUT_OFF_MS: u64 = 1_500;

/// A server's report about itself.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Report {
    /// The last applied log position.
    pub applied: u64,
    /// Time since contact with the leader or, for the leader, with a majority.
    pub last_contact_ms: u64,
    pub disk_full: bool,
}

/// What is wrong with a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The server does not respond.
    Silent,
    DiskFull,
    /// The server has no contact with a leader, or leads without a majority.
    CutOff,
    /// The server is this many log entries behind.
    Lags(u64),
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fault::Silent => f.write_str("it does not answer"),
            Fault::DiskFull => f.write_str("the disk of its data directory is full"),
            Fault::CutOff => f.write_str("it has no contact with a majority of servers"),
            Fault::Lags(entries) => write!(f, "it is {entries} log entries behind"),
        }
    }
}

/// What is wrong with a server, given the reports of all servers in the round before.
pub fn fault(
    server: u64,
    now: &Report,
    before: &BTreeMap<u64, Report>,
    config: &AutopilotConfiguration,
) -> Option<Fault> {
    let newest = before.values().map(|report| report.applied).max().unwrap_or(0);
    let behind = newest.saturating_sub(now.applied);
    let stands = before.get(&server).is_some_and(|before| before.applied == now.applied);
    let contact_max_ms = (config.last_contact_threshold_ns / 1_000_000).unsigned_abs().max(CUT_OFF_MS);
    if now.disk_full {
        Some(Fault::DiskFull)
    } else if behind > config.max_trailing_logs || (stands && behind > 0) {
        Some(Fault::Lags(behind))
    } else {
        (now.last_contact_ms > contact_max_ms).then_some(Fault::CutOff)
    }
}

/// The server to which the `leader` should hand over, given each voter's fault. `None` while it can write, or no other
/// voter is healthy. After `failures` hand-overs that did not succeed, the next healthy voter has its turn.
pub fn successor(leader: u64, voters: &[(u64, Option<Fault>)], failures: usize) -> Option<u64> {
    if !voters.contains(&(leader, Some(Fault::DiskFull))) {
        return None;
    }
    let healthy: Vec<u64> = voters.iter().filter(|(_, fault)| fault.is_none()).map(|(id, _)| *id).collect();
    Some(healthy[failures.checked_rem(healthy.len())?])
}
