//! The line of allocations along which a sticky or migrating disk passes. An allocation that never began may or may
//! not have got the disk, so the line goes on through it.

use std::iter::successors;

use model::alloc::Leaving;
use model::id::{AllocId, NodeId};
use model::{Allocation, ClientStatus};

use super::State;

impl State {
    /// The allocations that may hold the disk which this one is to take over, the newest first.
    pub fn disk_sources(&self, alloc: &Allocation) -> impl Iterator<Item = AllocId> {
        let earlier = |id: &AllocId| {
            self.alloc(*id).filter(|alloc| !alloc.has_begun()).map(|alloc| alloc.previous_allocation)
        };
        successors(Some(alloc.previous_allocation), earlier).take(Allocation::DISK_LINE_MAX)
    }

    /// The allocation itself, and those of its successors that may not have got its disk.
    fn disk_line<'a>(&'a self, alloc: &'a Allocation) -> impl Iterator<Item = &'a Allocation> {
        let next = |alloc: &&Allocation| {
            let next = self.alloc(alloc.next_allocation)?;
            (next.has_lasting_disk() && !next.has_begun()).then_some(&**next)
        };
        successors(Some(alloc), next).take(Allocation::DISK_LINE_MAX + 1)
    }

    /// The successor that waits to begin with this allocation's disk, or finds the way to the disk through it.
    fn disk_heir<'a>(&'a self, alloc: &'a Allocation) -> Option<&'a Allocation> {
        self.disk_line(alloc).skip(1).find(|heir| !heir.terminal())
    }

    /// True if the allocation's disk has an heir, or will get one that is not placed yet.
    pub fn is_disk_awaited(&self, alloc: &Allocation) -> bool {
        let lacks_successor = |last: &Allocation| {
            let counts =
                self.job_summary(&last.job_key()).and_then(|summary| summary.groups.get(&*last.task_group));
            last.has_lasting_disk()
                && last.next_allocation.is_nil()
                && !last.leaving().is_some_and(Leaving::leaves_no_gap)
                && (self.needs_alloc(last) || counts.is_some_and(|counts| counts.queued > 0))
        };
        self.disk_heir(alloc).is_some() || self.disk_line(alloc).last().is_some_and(lacks_successor)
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
