//! Says which volumes groups and allocations are waiting for.

use std::sync::Arc;

use model::job::{VolumeKind, VolumeRequest};
use model::{Allocation, Job, Node, TaskGroup};
use state::State;

use super::wording::quoted;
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

/// Says where a group's host volumes are, if they rule out its last node. Nomad's words leave out even their names.
pub fn missing_host_volumes(state: &State, job: &Job, group: &GroupExplanation) -> Option<String> {
    group.rules.iter().find(|rule| rule.left == 0).filter(|rule| rule.rule == MISSING_HOST_VOLUMES)?;
    let own = job.group(&group.name)?.host_volumes(0).filter(|(_, volume)| !volume.create);
    let places = Vec::from_iter(own.map(|(name, volume)| {
        let is_seen = |node: &&Arc<Node>| match node.dynamic_volumes.get(&name) {
            Some(found) => found.namespace == job.namespace,
            None => node.host_volumes.contains_key(&name) || node.faults.missing_volumes.contains_key(&name),
        };
        (&volume.source, Vec::from_iter(state.nodes().filter(is_seen).map(|node| node.name.as_str())))
    }));
    let names = Vec::from_iter(places.iter().map(|(source, _)| format!("{source:?}"))).join(", ");
    let listed = places.iter().map(|(source, nodes)| {
        format!("{source:?} is on {}", nodes[..nodes.len().min(WAITS_MAX)].join(", "))
    });
    let is_together = |node: &&str| places.iter().all(|(_, nodes)| nodes.contains(node));
    let more = match places.iter().find(|(_, nodes)| nodes.is_empty()) {
        Some((source, _)) => format!("No node has the host volume {source:?}."),
        None if places.first()?.1.iter().any(is_together) => {
            format!("{}.", Vec::from_iter(listed).join("; "))
        }
        None => format!("No node has all of them: {}.", Vec::from_iter(listed).join("; ")),
    };
    Some(format!("The group's host volumes are: {names}. {more}"))
}

/// Names the nodes that have a group's host volumes and take no work, or lack their directories.
pub(super) fn stranded_volumes(state: &State, job: &Job, group: &TaskGroup) -> Option<String> {
    let is_at_hand =
        |name: &String| state.nodes().any(|node| node.ready() && node.host_volumes.contains_key(name));
    let volumes = group.volumes.values().filter(|volume| volume.kind == VolumeKind::Host && !volume.create);
    let scarcest =
        volumes.min_by_key(|volume| (is_at_hand(&volume.source), volume.shared || volume.read_only));
    let Some(VolumeRequest { source, .. }) = scarcest else { return missing_directories(state, job, group) };
    let holders =
        state.nodes().filter(|node| !node.ready() && reason_against(&job.namespace, group, node).is_none());
    let holders: Vec<_> =
        holders.take(WAITS_MAX).map(|node| format!("{}, which is {}", node.name, node_state(node))).collect();
    (!holders.is_empty())
        .then(|| format!("The host volume {source:?} is on {}.", holders.join(", and on ")))
        .or_else(|| missing_directories(state, job, group))
}

fn missing_directories(state: &State, job: &Job, group: &TaskGroup) -> Option<String> {
    let is_wanted = |name: &str| {
        let stem = name.rsplit_once('[').map(|(stem, _)| stem);
        let mut volumes = group.volumes.values().filter(|volume| volume.kind == VolumeKind::Host);
        volumes.any(|volume| Some(volume.source.as_str()) == if volume.per_alloc { stem } else { Some(name) })
    };
    let sentences = state.nodes().filter(|node| crate::feasible::in_reach(job, node)).filter_map(|node| {
        let is_own = |name: &str| {
            node.dynamic_volumes.get(name).is_none_or(|volume| volume.namespace == job.namespace)
        };
        let (name, path) = node.missing_volumes().find(|(name, _)| is_wanted(name) && is_own(name))?;
        Some(format!("The host volume {name:?} on {} waits for its directory {}.", node.name, quoted(path)))
    });
    let sentences: Vec<_> = sentences.take(WAITS_MAX).collect();
    (!sentences.is_empty()).then(|| sentences.join(" "))
}
