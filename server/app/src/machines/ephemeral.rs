//! Removes the ephemeral machines that are gone.

use std::collections::BTreeMap;

use model::NodeId;

use crate::Machines;
use crate::requests::error::ApiError;

/// A living machine also lacks a node after its join, a purge or a `system gc`. A removal is final, so it waits.
const GRACE_NS: i64 = 3_600 * 1_000_000_000;

/// Since when this leader has seen each machine without a node, monotonic ns.
#[derive(Default)]
pub(crate) struct AbsentMachines(BTreeMap<NodeId, i64>);

impl Machines<'_> {
    pub(crate) async fn collect_ephemeral(self, absent: &mut AbsentMachines) -> Result<(), ApiError> {
        let state = self.app.state();
        let now_ns = self.app.clock.ticks().as_ns();
        let before = std::mem::take(&mut absent.0);
        for machine in
            state.machines().filter(|machine| machine.is_ephemeral && state.node(machine.id).is_none())
        {
            absent.0.insert(machine.id, before.get(&machine.id).copied().unwrap_or(now_ns));
        }
        let grace_ns = GRACE_NS.min(self.app.options.gc.node_ns);
        for (&id, since_ns) in &absent.0 {
            if now_ns - since_ns > grace_ns && self.app.state().node(id).is_none() {
                self.operate(self.app.state().removal_of(id, self.app.seed(), true)).await?;
                tracing::info!(machine = %id, "an ephemeral machine is gone, and was removed");
            }
        }
        Ok(())
    }
}
