//! Keeps a group from starting where it could meet a second writer, a broken network, unsafe mounts, or data that is
//! newer than its version.

use model::{Job, Node, TaskGroup};
use state::State;

/// The reason against every node while a group waits after a restore.
pub const AWAITS_LATE_NODE: &str = "data may be newer than the restored backup";

#[derive(Clone, Copy)]
pub struct Waits {
    awaits_late_node: bool,
}

impl Waits {
    pub fn of(state: &State, job: &Job, group: &TaskGroup) -> Waits {
        Waits { awaits_late_node: state.awaits_late_node(job, group) }
    }

    pub fn reason_against(self, group: &TaskGroup, node: &Node) -> Option<String> {
        if self.awaits_late_node {
            return Some(AWAITS_LATE_NODE.to_owned());
        }
        if let Some(fault) = super::network::fault_for(group, node) {
            return Some(fault.to_owned());
        }
        if node.faults.refuses(group) {
            return Some("the node takes no new containers; `drover operator attention` says why".to_owned());
        }
        node.holds_back_group(group).then(|| "node awaits `drover node admit`".to_owned())
    }
}
