//! Decides when the servers have waited long enough for the nodes after a restore.

use model::takeover::Takeover;
use state::State;

/// The wait ends after this time whatever the nodes do, ns. A new leader counts it anew.
const WAIT_MAX_NS: i64 = 600_000_000_000;

/// Its times are monotonic, ns.
pub(super) struct WaitForNodes {
    began_ns: i64,
    /// How many nodes have sent their inventory, and when the last of them did.
    reported: (usize, i64),
}

impl WaitForNodes {
    pub(super) fn new(now_ns: i64) -> Self {
        WaitForNodes { began_ns: now_ns, reported: (0, now_ns) }
    }

    pub(super) fn is_over(&mut self, state: &State, now_ns: i64) -> bool {
        let reported = state.nodes().filter(|node| !node.owes_inventory).count();
        if reported != self.reported.0 {
            self.reported = (reported, now_ns);
        }
        // While nodes keep arriving, there may be more that the backup lacks or has as down.
        let is_quiet = now_ns - self.reported.1 >= Takeover::RECONNECT_NS;
        // If no node has come, they probably cannot reach the new servers yet.
        let is_reached = reported > 0 || state.nodes().len() == 0;
        is_quiet && is_reached && state.awaited_nodes().next().is_none()
            || now_ns - self.began_ns >= WAIT_MAX_NS
    }
}
