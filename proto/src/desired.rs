//! Carries a node's desired set over a session: a [`Writer`] sends what has changed, and a [`Reader`] puts the set
//! together again. See `docs/internals/sessions.md`.

mod reader;
#[cfg(test)]
mod tests;
mod writer;

use std::collections::BTreeMap;

use model::csi::grant::NodeVolumes;
use model::{AllocId, DesiredStatus};

pub use model::alloc::DesiredAlloc;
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

fn to_message(id: AllocId, alloc: DesiredAlloc) -> AllocRef {
    let status = if alloc.run { DesiredStatus::Run } else { DesiredStatus::Stop };
    AllocRef {
        id: id.text(),
        alloc_modify_index: alloc.alloc_modify_index,
        desired_status: status.as_str().to_owned(),
        no_shutdown_delay: alloc.no_shutdown_delay,
    }
}
