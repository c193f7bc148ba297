//! Says that an allocation waits for one of another group, whose data it takes over.

use model::{Allocation, ClientStatus};
use state::State;

/// The update of the former writer's group may wait for an allocation that waits in its turn.
const ADVICE: &str = ". If the update of that allocation waits too, as when two groups swap volumes, raise max_parallel \
                      of both groups, so that all former writers stop together";

/// The wait in words that follow the allocation's name, or `None` if there is no such wait.
pub(super) fn former_writer_wait(state: &State, alloc: &Allocation) -> Option<String> {
    if alloc.client_status != ClientStatus::Pending || alloc.terminal() || alloc.has_begun() {
        return None;
    }
    alloc.group()?.exclusive_data().next()?;
    let on_node = state.allocs_of_node(alloc.node_id).filter(|other| other.create_index < alloc.create_index);
    let others = alloc.awaits.iter().filter_map(|id| state.alloc(*id)).chain(on_node);
    others.filter(|other| other.occupies()).find_map(|former| {
        let data = alloc.data_taken_from(former)?;
        let awaits_its_update =
            !former.terminal() && alloc.job.group(&former.task_group).is_some_and(|group| group.count > 0);
        let advice = if awaits_its_update { ADVICE } else { "" };
        Some(format!(
            "starts when {} on {} has ended, which writes {data}{advice}",
            former.name, former.node_name
        ))
    })
}
