//! The configuration of a test cluster's agents.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

/// Additional server settings.
#[derive(Debug, Clone, Default)]
pub struct Setup {
    /// Further lines of the block `server`.
    pub server_lines: String,
    /// Advertised RPC ports, if they differ from the bound ones.
    pub advertise: Option<Vec<u16>>,
    /// The host of each server. If empty, all run on loopback.
    pub hosts: Vec<Host>,
    /// Node timeouts.
    pub times: Times,
}

/// Timeouts after which a node's allocations are replaced. They are shorter than the defaults to keep tests fast.
#[derive(Debug, Clone, Copy)]
pub struct Times {
    /// For a connected node that sends no heartbeats.
    pub silent_ms: u64,
    /// For a node whose connection ended, and after a change of leader, ms.
    pub away_ms: u64,
}

impl Times {
    /// The program's own defaults.
    pub const USUAL: Times = Times { silent_ms: 10_000, away_ms: 30_000 };
}

impl Default for Times {
    fn default() -> Times {
        Times { silent_ms: 3_000, away_ms: 5_000 }
    }
}

/// Where an agent runs.
#[derive(Debug, Clone)]
pub struct Host {
    /// The host's address.
    pub ip: IpAddr,
    /// Its network namespace, if it has one.
    pub namespace: Option<String>,
    /// The data directory, if it is outside the cluster's directory.
    pub data: Option<PathBuf>,
}

impl Default for Host {
    fn default() -> Host {
        Host { ip: IpAddr::from([127, 0, 0, 1]), namespace: None, data: None }
    }
}

/// The blocks of a server that the others reach at `advertised`.
pub(super) fn server_block(expect: usize, advertised: SocketAddr, peers: &[String], setup: &Setup) -> String {
    let Times { silent_ms, away_ms } = setup.times;
    let (ttl_ms, grace_ms) = (silent_ms / 3, silent_ms - silent_ms / 3);
    format!(
        "advertise {{\n  rpc = \"{advertised}\"\n}}\n\
         server {{\n  enabled = true\n  bootstrap_expect = {expect}\n  server_join {{\n    retry_join = [{}]\n  }}\n\
         \x20 min_heartbeat_ttl = \"{ttl_ms}ms\"\n  heartbeat_grace = \"{grace_ms}ms\"\n\
         \x20 failover_heartbeat_ttl = \"{away_ms}ms\"\n{}}}\n",
        peers.join(", "),
        setup.server_lines,
    )
}
