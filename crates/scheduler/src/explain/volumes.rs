//! Says which CSI volumes allocations are waiting for.

use model::Allocation;
use state::State;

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
