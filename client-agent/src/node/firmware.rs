//! Records the machine's firmware UUID, which a clone of its disk does not share. See `docs/internals/node-identity.md`.

#![expect(clippy::disallowed_methods, reason = "the path is in /sys")]

use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use model::NodeId;
use model::node::firmware::{differs, is_set};
use serde::{Deserialize, Serialize};
use uuid::Uuid;
use workdir::{Loaded, StateFile};

use super::live::LiveNode;

pub(super) const FILE: &str = "firmware.json";
/// Only root can read it, and not every machine has it.
pub(super) const UUID_FILE: &str = "/sys/class/dmi/id/product_uuid";

#[derive(Serialize, Deserialize)]
struct Record {
    /// A machine that has got an id of its own is no clone any more.
    node: NodeId,
    uuid: Uuid,
}

pub(crate) struct Firmware {
    file: StateFile,
    /// Without its marks, a refused clone no longer knows that it is one.
    marks: StateFile,
    /// Nil if the agent cannot read one.
    uuid: Uuid,
    node: Arc<LiveNode>,
}

impl Firmware {
    /// Marks the node unless its directory has recorded this machine, or is new. Call it before any task can start.
    pub(crate) fn compare(state_dir: &Path, uuid: Uuid, node: Arc<LiveNode>) -> Firmware {
        let file = StateFile::new(state_dir, FILE).tracked();
        let firmware = Firmware { file, marks: super::marks::file(state_dir), uuid, node };
        let is_known = match firmware.file.load::<Record>() {
            Loaded::Found(record) if record.node == firmware.node.id() => {
                let is_other = differs(record.uuid, uuid);
                if is_other {
                    tracing::error!(recorded = %record.uuid, present = %uuid, "the firmware UUID has changed");
                }
                !is_other
            }
            Loaded::Found(_) | Loaded::Missing => {
                if let Err(error) = firmware.record() {
                    tracing::warn!(path = %firmware.file.path().display(), %error, "cannot record the firmware UUID");
                }
                true
            }
            Loaded::Unreadable(damage) => {
                firmware.file.note_damage(&damage);
                false
            }
        };
        if !is_known || firmware.file.is_noted() || firmware.marks.is_noted() {
            firmware.node.change(|node| node.faults.awaits_admission = true);
            let command = model::shell::drover("node admit").argument(firmware.node.id().short()).to_string();
            tracing::error!(command, "this machine may be a clone; operator action is required");
        }
        firmware
    }

    fn record(&self) -> io::Result<()> {
        if is_set(self.uuid) {
            self.file.store(&Record { node: self.node.id(), uuid: self.uuid })
        } else {
            Ok(())
        }
    }

    /// Records this machine as the node's own, and lets the groups start that have waited for that.
    pub(crate) fn admit(&self) -> io::Result<()> {
        // A machine without a UUID writes no record that would replace a damaged one.
        if self.file.is_noted() && !is_set(self.uuid) {
            self.file.remove()?;
        }
        self.record()?;
        self.file.clear_damage()?;
        self.marks.clear_damage()?;
        if self.node.now().awaits_admission() {
            tracing::info!(uuid = %self.uuid, "an operator has admitted this machine");
            self.node.change(|node| node.faults.awaits_admission = false);
        }
        Ok(())
    }

    /// For callers that go on with a full disk.
    pub(crate) fn admit_or_warn(&self) {
        if let Err(error) = self.admit() {
            tracing::warn!(path = %self.file.path().display(), %error, "cannot record the firmware UUID");
        }
    }
}

/// Nil if the agent cannot read one. The tests run several machines on one, so the quick build takes theirs.
pub(crate) fn uuid_of_machine() -> Uuid {
    let of_test = std::env::var("DROVER_TEST_FIRMWARE_UUID").ok().filter(|_| runtime::IS_QUICK_BUILD);
    let text = of_test.or_else(|| fs::read_to_string(UUID_FILE).ok()).unwrap_or_default();
    Uuid::parse_str(text.trim()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_machine_with_the_same_node_id_waits_and_until_it_is_admitted() {
        let dir = tempfile::tempdir().unwrap();
        let start = |id: u128, uuid: Uuid| {
            let node = model::Node { id: NodeId(Uuid::from_u128(id)), ..Default::default() };
            Firmware::compare(
                dir.path(),
                uuid,
                Arc::new(LiveNode::new(node, String::new(), Default::default())),
            )
        };
        let waits = |id, uuid| start(id, uuid).node.now().awaits_admission();
        let first = Uuid::from_u64_pair(0x0102_0304_0506_0708, 1);
        let second = Uuid::from_u128(2);
        for same in
            [Uuid::nil(), first, first, Uuid::from_bytes(first.to_bytes_le()), Uuid::nil(), Uuid::max()]
        {
            assert!(!waits(1, same), "{same}");
        }
        assert!(waits(1, second));
        assert!(waits(1, second), "a restart is no admission");
        start(1, second).admit().unwrap();
        assert!(!waits(1, second));
        assert!(waits(1, first));
        assert!(!waits(2, first));
        for uuid in [first, Uuid::nil()] {
            std::fs::write(dir.path().join(FILE), "{").unwrap();
            assert!(waits(2, uuid) && waits(2, uuid), "a damaged record admits no machine");
            start(2, uuid).admit().unwrap();
            assert!(!waits(2, uuid));
        }
    }
}
