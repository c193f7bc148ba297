//! Lists all that this node has, for servers that have restored a backup.

use model::takeover::{Found, Inventory};
use model::{Allocation, DesiredStatus};

use super::Allocations;

/// About how large one message is. Each becomes a command in the servers' log.
const PART_BYTES: usize = 256 << 10;

impl Allocations {
    pub(super) fn inventory(&self) -> Vec<Inventory> {
        let found = self.entries.iter().map(|(id, entry)| {
            let mut alloc = Allocation::clone(&entry.alloc);
            // The order to stop comes before the allocation's new copy, which may never have arrived.
            if (entry.stopping || entry.forgetting) && alloc.desired_status == DesiredStatus::Run {
                alloc.desired_status = DesiredStatus::Stop;
                alloc.alloc_modify_index += 1;
            }
            Found { alloc, report: self.context.outbox.newest(*id) }
        });
        Inventory::parts(found.collect(), self.context.tasks.inputs.csi.mounts.mounted(), PART_BYTES)
    }
}
