//! Keeps a draining node's CSI plugins until the volumes there are unmounted, because only a plugin can do that.

use model::Allocation;
use model::node::DrainStrategy;
use state::State;

/// How long after a drain's deadline its plugins still wait.
const GRACE_NS: i64 = 120 * 1_000_000_000;

/// Splits off the plugins' allocations from what is `left` on a node, if they have to stay for now.
pub(super) fn take_needed<'a>(
    state: &State,
    left: &mut Vec<&'a Allocation>,
    drain: &DrainStrategy,
    now_ns: i64,
) -> Vec<&'a Allocation> {
    let is_plugin = |alloc: &Allocation| alloc.group().is_some_and(|group| group.runs_csi_plugin());
    let mounts = left.iter().any(|alloc| alloc.csi_claims().next().is_some() && !is_plugin(alloc));
    let deadline_ns = drain.force_deadline_ns.max(drain.started_at_ns);
    let is_overdue = drain.forced(now_ns)
        && !left.iter().any(|alloc| alloc.csi_claims().next().is_some() && state.is_protected(alloc))
        && now_ns > deadline_ns.saturating_add(GRACE_NS);
    left.extract_if(.., |alloc| mounts && !is_overdue && is_plugin(alloc)).collect()
}
