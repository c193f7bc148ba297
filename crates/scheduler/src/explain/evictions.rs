//! Says when a job waits only because its namespace may not evict the work of others.

use std::collections::BTreeSet;

use model::id::Seed;
use model::shell::drover;
use model::{Evaluation, Job, NodeId, TaskGroup};
use sorting::Inserted;
use state::State;

use crate::stack::{PlacementHints, Settings, Stack};

/// The advice for a job of which `eval` could not place all, if that permission would help. It does not say whose work
/// is in the way, because the reader may not be allowed to know.
pub fn forbidden_eviction(state: &State, job: &Job, eval: &Evaluation) -> Option<String> {
    let settings = Settings::of(state, job);
    if !settings.preempts || settings.preempts_others {
        return None;
    }
    let key = job.key();
    let is_everywhere = job.kind.runs_on_every_node();
    // A system job needs no further room on a node that has its present version, and an older one makes way.
    let live = state.allocs_of_job(&key).filter(|alloc| is_everywhere && !alloc.terminal());
    let (current, outdated): (Vec<_>, Vec<_>) = live.partition(|alloc| alloc.is_of(job));
    let served: BTreeSet<(&str, NodeId)> =
        current.iter().map(|alloc| (alloc.task_group.as_str(), alloc.node_id)).inserted();
    let replaced = Vec::from_iter(outdated.iter().map(|alloc| alloc.id));
    let mut stack = Stack::new(state, job, &replaced, Seed(eval.id.0)).preempting_others();
    let exhausted = eval.failed_tg_allocs.iter().filter(|(_, metric)| metric.nodes_exhausted > 0);
    let group = exhausted.filter_map(|(name, _)| job.group(name)).find(|group| {
        stack.enter_group(group, 1);
        if !is_everywhere {
            return evicts_others(state, &mut stack, group, None);
        }
        let mut open =
            state.nodes().filter(|node| node.ready() && !served.contains(&(group.name.as_str(), node.id)));
        open.any(|node| evicts_others(state, &mut stack, group, Some(node.id)))
    })?;
    Some(format!(
        "Group {} would fit if it could evict work of lower priority in another namespace. An operator allows that \
         with `{}`.",
        group.name,
        drover("namespace apply -preempt-others").argument(&job.namespace)
    ))
}

fn evicts_others(state: &State, stack: &mut Stack<'_>, group: &TaskGroup, only: Option<NodeId>) -> bool {
    let Ok(choice) = stack.select(group, &PlacementHints { only, ..PlacementHints::default() }) else {
        return false;
    };
    let mut victims = choice.preempted.iter().filter_map(|id| state.alloc(*id));
    victims.any(|alloc| alloc.namespace != stack.job().namespace)
}
