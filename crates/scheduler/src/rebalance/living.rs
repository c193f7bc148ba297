//! The living allocations of a job, which are read once for all its groups.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Allocation, Job, TaskGroup};
use state::State;

pub(super) struct Living<'a> {
    pub(super) all: Vec<&'a Arc<Allocation>>,
    by_group: BTreeMap<&'a str, Vec<&'a Arc<Allocation>>>,
    /// One of them is moving or being updated.
    pub(super) is_changing: bool,
}

impl<'a> Living<'a> {
    pub(super) fn of(state: &'a State, job: &Job) -> Self {
        let all: Vec<_> = state.allocs_of_job(&job.key()).filter(|alloc| !alloc.terminal()).collect();
        let mut by_group = BTreeMap::<_, Vec<_>>::new();
        all.iter().for_each(|alloc| by_group.entry(alloc.task_group.as_str()).or_default().push(*alloc));
        let is_changing = all.iter().any(|alloc| {
            alloc.is_moving()
                || alloc.asked_move().is_some()
                || state.is_on_draining_node(alloc)
                || !alloc.is_of(job)
        });
        Living { all, by_group, is_changing }
    }

    pub(super) fn of_group(&self, group: &TaskGroup) -> &[&'a Arc<Allocation>] {
        self.by_group.get(group.name.as_str()).map_or(&[], Vec::as_slice)
    }
}
