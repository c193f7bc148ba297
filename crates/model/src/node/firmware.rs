//! What a node holds back while its data directory is on another machine than before. See
//! `docs/internals/node-identity.md`.

use uuid::Uuid;

use super::Node;
use crate::alloc::Leaving;
use crate::condition::ConditionKind;
use crate::injected_faults::{self, Bug};
use crate::shell::drover;
use crate::{Allocation, TaskGroup};

/// The attribute by which the API shows that a node awaits its admission.
pub const AWAITS_ADMISSION: &str = "drover.awaits_admission";

/// False for the values by which firmware says that it has no UUID.
pub fn is_set(uuid: Uuid) -> bool {
    !uuid.is_nil() && !uuid.is_max()
}

/// True if the two UUIDs are those of different machines.
pub fn differs(recorded: Uuid, present: Uuid) -> bool {
    // SMBIOS 2.6 changed the byte order of the first three fields, so an update of the firmware can swap them.
    let is_same = recorded == present || recorded.to_bytes_le() == *present.as_bytes();
    is_set(recorded) && is_set(present) && !is_same && !injected_faults::is_active(Bug::FirmwareIgnored)
}

impl Node {
    /// True if its machine may be a clone, and no operator has admitted it yet.
    pub fn awaits_admission(&self) -> bool {
        self.faults.awaits_admission
    }

    /// True if the node starts no task of this group until it is admitted.
    pub fn holds_back_group(&self, group: &TaskGroup) -> bool {
        (group.protected || !group.replaces_unreachable()) && self.awaits_admission()
    }

    /// See [`Node::holds_back_group`].
    pub fn holds_back(&self, alloc: &Allocation) -> bool {
        alloc.group().is_some_and(|group| self.holds_back_group(group))
    }

    /// True if the node must not report this allocation's end. It may still run on the former machine, and the report
    /// would let its replacement start in spite of `replace = false`.
    pub fn withholds_end(&self, alloc: &Allocation) -> bool {
        self.awaits_admission()
            && alloc.group().is_some_and(|group| !group.replaces_unreachable())
            && !alloc.stopped_by_operator()
            && alloc.leaving() != Some(Leaving::JobStopped)
    }

    /// Tells an operator what the node waits for, in whole sentences.
    pub fn admission_advice(&self) -> String {
        let cause = match self.faults.reason(ConditionKind::FileDamaged) {
            Some(_) => "has a damaged file, and cannot show that it is on the same machine as before",
            None => "has another firmware UUID than before",
        };
        format!(
            "Client {} at {} {cause}, so it may be a clone. It starts no group that is \
             protected or has replace = false. Once nothing runs on the former machine, run `{}`.",
            self.name,
            self.holder_address(),
            drover("node admit").argument(self.id.short())
        )
    }
}
