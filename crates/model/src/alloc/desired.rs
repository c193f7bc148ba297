//! What the servers want of an allocation, in the few bytes that each change of its node's desired set compares.

use super::{Allocation, DesiredStatus};

/// What an agent needs to know of an allocation that it has already.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DesiredAlloc {
    /// Changes whenever the servers change the allocation.
    pub alloc_modify_index: u64,
    /// False for `stop` and `evict`.
    pub run: bool,
    /// Skip `shutdown_delay` when stopping.
    pub no_shutdown_delay: bool,
}

impl DesiredAlloc {
    pub fn of(alloc: &Allocation) -> Self {
        DesiredAlloc {
            alloc_modify_index: alloc.alloc_modify_index,
            run: alloc.desired_status == DesiredStatus::Run,
            no_shutdown_delay: alloc.desired_transition.skips_shutdown_delay(),
        }
    }
}
