//! Scheduling rules that depend on the job type.

pub mod system;

use model::{Job, JobType, Node, TaskGroup};
use state::State;

use crate::feasible::NodeFilter;
use crate::feasible::volume::csi_reason_against;

/// How many allocations of the group should run.
pub fn desired_total(state: &State, job: &Job, group: &TaskGroup) -> i64 {
    match job.kind {
        JobType::System | JobType::Sysbatch => {
            let node_filter = NodeFilter::new(state, job, group);
            let reaches_volumes = |node: &Node| {
                group.csi_claims(0).all(|claim| {
                    let volume = state.csi_volume(&claim.key(&job.namespace));
                    volume.is_some_and(|volume| csi_reason_against(volume, node).is_none())
                })
            };
            let nodes =
                system::nodes(state, job).filter(|node| node_filter.node(node) && reaches_volumes(node));
            group.count.saturating_mul(i64::try_from(nodes.count()).unwrap_or(i64::MAX))
        }
        _ => group.count,
    }
}
