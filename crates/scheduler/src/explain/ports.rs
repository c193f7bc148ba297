//! Names the job that holds a static port which a group lacks.

use model::{Job, TaskGroup};
use sorting::SliceOrder;
use state::State;

use super::GroupExplanation;

/// A sentence for the node that comes nearest. The reader may have no right to know of another namespace's job.
pub fn port_holder(state: &State, job: &Job, explained: &GroupExplanation) -> Option<String> {
    let node = explained.nearest.first().filter(|nearest| nearest.missing.is_empty())?;
    let wanted = Vec::from_iter(
        job.group(&explained.name).into_iter().flat_map(TaskGroup::ports).map(|port| port.value),
    );
    let mut allocs =
        Vec::from_iter(state.allocs_of_node(node.node_id.parse().ok()?).filter(|alloc| alloc.occupies()));
    allocs.order_by_key(|alloc| alloc.job_id == job.id);
    allocs.into_iter().find_map(|alloc| {
        let port = alloc.resources.ports.iter().find(|port| wanted.contains(&i64::from(port.value)))?.value;
        let holder = match () {
            () if alloc.namespace != job.namespace => "a job of another namespace".to_owned(),
            () if alloc.job_id == job.id => alloc.name.clone(),
            () => format!("the job {}", alloc.job_id),
        };
        Some(format!("On {}, port {port} belongs to {holder}.", node.node_name))
    })
}
