//! Says whether a drain may move an allocation of a protected group. The drainer and the explanations both ask.

use model::id::Seed;
use model::{Allocation, Job};
use state::State;

use crate::stack::{PlacementHints, Stack};

/// Why an allocation of a service stays on its draining node. `None` if it may move, or is not protected.
pub fn obstacle(state: &State, job: &Job, alloc: &Allocation) -> Option<&'static str> {
    let group = state.is_spared_by_drain(alloc).then(|| job.group(&alloc.task_group)).flatten()?;
    if group.ephemeral_disk.sticky && !group.ephemeral_disk.migrate {
        return Some("its sticky disk would stay behind");
    }
    let mut stack = Stack::new(state, job, &[alloc.id], Seed(alloc.id.0));
    stack.enter_group(group, group.count.unsigned_abs() as usize);
    let hints =
        PlacementHints { avoid: Vec::new(), prefer: None, only: None, index: alloc.index().unwrap_or(0) };
    stack.select(group, &hints).is_err().then_some("no other node can run it")
}
