//! Says whether a drain may move an allocation of a protected group. The drainer and the explanations both ask.

use model::id::Seed;
use model::job::{Directory, Store};
use model::{Allocation, Job, TaskGroup};
use state::{Binding, Member, State, Tie};

use crate::stack::{PlacementHints, Stack};

/// Why an allocation of a service stays on its draining node. `None` if it may move, or is not protected.
pub fn obstacle(state: &State, job: &Job, alloc: &Allocation) -> Option<String> {
    let may_be_spared = |group: &&TaskGroup| group.protected || alloc.runs_protected_version();
    let group =
        job.group(&alloc.task_group).filter(may_be_spared).filter(|_| state.is_spared_by_drain(alloc))?;
    if group.data().iter().any(|data| data.store == Store::Disk { migrates: false }) {
        return Some("its sticky disk would stay behind".to_owned());
    }
    if let Some(pin) = pin(state, job, alloc) {
        let (volume, command) = (&pin.claim.volume, pin.release_command());
        return Some(format!(
            "writes host volume {volume:?} there. {command} lets it move without that data"
        ));
    }
    let mut stack = Stack::new(state, job, &[alloc.id], Seed(alloc.id.0));
    stack.enter_group(group, group.count.unsigned_abs() as usize);
    let hints = PlacementHints { index: alloc.index().unwrap_or(0), ..PlacementHints::default() };
    stack.select(group, &hints).is_err().then(|| "no other node can run it".to_owned())
}

/// The host volume that keeps an allocation's replacement on its node, if one does.
pub fn pin<'a>(state: &'a State, job: &'a Job, alloc: &Allocation) -> Option<Binding<'a>> {
    let member = Member::after(alloc, job.group(&alloc.task_group)?);
    let has_no_other_node = |binding: &Binding<'_>| {
        binding.tie != Tie::Files
            || state.nodes().all(|node| node.id == alloc.node_id || !binding.allows(node))
    };
    let mut bindings = state.homes(job).bindings(member);
    bindings.find(|binding| {
        binding.node_id == alloc.node_id && binding.directory != Directory::Disk && has_no_other_node(binding)
    })
}
