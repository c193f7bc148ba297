//! Says which volumes groups and allocations are waiting for.

use model::job::VolumeKind;
use model::{Allocation, Job, TaskGroup};
use state::State;

use super::{GroupExplanation, node_state};
use crate::feasible::volume::{MISSING_HOST_VOLUMES, reason_against};

/// Number of waits to explain for one job.
const WAITS_MAX: usize = 5;

/// One sentence for each of the first volumes that one of these allocations cannot mount or give back.
pub fn volume_waits<'a>(state: &State, allocs: impl Iterator<Item = &'a Allocation>) -> Vec<String> {
    let waits = allocs.flat_map(|alloc| {
        let waits = alloc.csi_claims().filter_map(move |claim| state.volume_wait(alloc, &claim));
        waits.map(|wait| format!("{} on {} waits. {wait}", alloc.name, alloc.node_name))
    });
    waits.take(WAITS_MAX).collect()
}

/// A sentence with the names of a group's host volumes, if they rule out its last node. Nomad's words leave them out.
pub fn missing_host_volumes(job: &Job, group: &GroupExplanation) -> Option<String> {
    group.rules.iter().find(|rule| rule.left == 0).filter(|rule| rule.rule == MISSING_HOST_VOLUMES)?;
    let own = job.group(&group.name)?.volumes.values().filter(|volume| volume.kind == VolumeKind::Host);
    let names: Vec<_> = own.map(|volume| format!("{:?}", volume.source)).collect();
    Some(format!("The group's host volumes are: {}.", names.join(", ")))
}

/// Names the nodes that have a group's host volumes and take no work.
pub(super) fn stranded_volumes(state: &State, job: &Job, group: &TaskGroup) -> Option<String> {
    let source = &group.volumes.values().find(|volume| volume.kind == VolumeKind::Host)?.source;
    let holders =
        state.nodes().filter(|node| !node.ready() && reason_against(&job.namespace, group, node).is_none());
    let holders: Vec<_> =
        holders.take(WAITS_MAX).map(|node| format!("{}, which is {}", node.name, node_state(node))).collect();
    (!holders.is_empty()).then(|| format!("The host volume {source:?} is on {}.", holders.join(", and on ")))
}
