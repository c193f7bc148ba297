//! The configuration of a test cluster's agents.

use std::net::SocketAddr;

/// Additional server settings.
#[derive(Debug, Clone, Default)]
pub struct Setup {
    /// Further lines of the block `server`.
    pub server_lines: String,
    /// Advertised RPC ports, if they differ from the bound ones.
    pub advertise: Option<Vec<u16>>,
    /// The timeouts of the servers.
    pub times: Times,
}

/// How long servers wait for a node and for each other.
#[derive(Debug, Clone, Copy)]
pub struct Times {
    /// For a connected node that sends no heartbeats, ms.
    pub silent_ms: u64,
    /// For a node whose connection ended, and after a change of leader, ms.
    pub away_ms: u64,
    /// Stretches the timers of elections.
    pub raft_multiplier: u32,
}

impl Times {
    /// The default. A busy machine that delays an agent causes neither the loss of a node nor an election.
    pub const PATIENT: Times = Times { silent_ms: 120_000, away_ms: 120_000, raft_multiplier: 4 };
    /// For a test that waits for the loss of a node.
    pub const WATCHFUL: Times = Times { silent_ms: 6_000, away_ms: 8_000, ..Times::PATIENT };
    /// The program's own defaults.
    pub const USUAL: Times = Times { silent_ms: 10_000, away_ms: 30_000, raft_multiplier: 1 };
}

impl Default for Times {
    fn default() -> Times {
        Times::PATIENT
    }
}

/// The blocks of a server that the others reach at `advertised`.
pub(super) fn server_block(expect: usize, advertised: SocketAddr, peers: &[String], setup: &Setup) -> String {
    let Times { silent_ms, away_ms, raft_multiplier } = setup.times;
    let (ttl_ms, grace_ms) = (silent_ms / 3, silent_ms - silent_ms / 3);
    format!(
        "advertise {{\n  rpc = \"{advertised}\"\n}}\n\
         server {{\n  enabled = true\n  bootstrap_expect = {expect}\n  server_join {{\n    retry_join = [{}]\n  }}\n\
         \x20 min_heartbeat_ttl = \"{ttl_ms}ms\"\n  heartbeat_grace = \"{grace_ms}ms\"\n\
         \x20 failover_heartbeat_ttl = \"{away_ms}ms\"\n  raft_multiplier = {raft_multiplier}\n{}}}\n",
        peers.join(", "),
        setup.server_lines,
    )
}
