//! Says that an allocation waits for one of another group, whose data it takes over.

use model::{Allocation, ClientStatus};
use state::State;

/// The wait as a phrase that follows the allocation's name, or `None` if there is no such wait.
pub(super) fn former_writer_wait(state: &State, alloc: &Allocation) -> Option<String> {
    if alloc.client_status != ClientStatus::Pending || alloc.terminal() || alloc.has_begun() {
        return None;
    }
    alloc.group()?.exclusive_data().next()?;
    let on_node = state.allocs_of_node(alloc.node_id).filter(|other| other.create_index < alloc.create_index);
    let others = alloc.awaits.iter().filter_map(|id| state.alloc(*id)).chain(on_node);
    others.filter(|other| other.occupies()).find_map(|former| {
        let data = alloc.data_taken_from(former)?;
        Some(format!("starts when {} on {} has ended, which writes {data}", former.name, former.node_name))
    })
}
