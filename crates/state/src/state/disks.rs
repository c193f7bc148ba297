//! The line of allocations along which a sticky or migrating disk passes. An allocation that never began may or may
//! not have got the disk, so the line goes on through it.

use std::iter::successors;

use model::id::{AllocId, NodeId};
use model::{Allocation, ClientStatus};

use super::State;

impl State {
    /// The allocations that may hold the disk which this one is to take over, the newest first.
    pub fn disk_sources(&self, alloc: &Allocation) -> impl Iterator<Item = AllocId> {
        let earlier =
            |id: &AllocId| self.alloc(*id).filter(|own| !own.has_begun()).map(|own| own.previous_allocation);
        successors(Some(alloc.previous_allocation), earlier).take(Allocation::DISK_LINE_MAX)
    }

    /// The successor that waits to begin with this allocation's disk, or finds the way to the disk through it.
    pub fn disk_heir(&self, alloc: &Allocation) -> Option<&Allocation> {
        let next = |own: &Allocation| {
            let next = self.alloc(own.next_allocation)?;
            (next.has_lasting_disk() && !next.has_begun()).then_some(&**next)
        };
        successors(next(alloc), |own| next(own)).take(Allocation::DISK_LINE_MAX).find(|heir| !heir.terminal())
    }

    /// How many of a node's allocations have an heir on another node that may still have to fetch their disk.
    pub fn awaited_disks(&self, node: NodeId) -> usize {
        let fetches = |heir: &&Allocation| {
            heir.node_id != node
                && heir.client_status == ClientStatus::Pending
                && heir.group().is_some_and(|group| group.ephemeral_disk.migrate)
        };
        self.allocs_of_node(node).filter_map(|alloc| self.disk_heir(alloc)).filter(fetches).count()
    }
}
