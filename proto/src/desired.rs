//! Carries a node's desired set over a session: a [`Writer`] sends what has changed, and a [`Reader`] puts the set
//! together again. See `docs/internals/sessions.md`.

mod reader;
#[cfg(test)]
mod tests;
mod whole;
mod writer;

use std::collections::BTreeMap;

use model::csi::grant::NodeVolumes;
use model::{AllocId, Allocation, DesiredStatus};

pub use reader::{Malformed, Reader};
pub use writer::Writer;

use crate::v1::AllocRef;

/// All that the servers want of a node at one index of their log.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Desired {
    pub index: u64,
    pub allocs: BTreeMap<AllocId, DesiredAlloc>,
    pub volumes: NodeVolumes,
}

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

    fn to_message(self, id: AllocId) -> AllocRef {
        let status = if self.run { DesiredStatus::Run } else { DesiredStatus::Stop };
        AllocRef {
            id: id.text(),
            alloc_modify_index: self.alloc_modify_index,
            desired_status: status.as_str().to_owned(),
            no_shutdown_delay: self.no_shutdown_delay,
        }
    }
}
