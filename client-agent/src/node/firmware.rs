//! Records the machine's firmware UUID, which a clone of its disk does not share. See `docs/internals/node-identity.md`.

#![expect(clippy::disallowed_methods, reason = "no task reaches the state directory")]

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use model::NodeId;
use model::node::firmware::{differs, is_set};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::live::LiveNode;

/// Only root can read it, and not every machine has it.
pub(super) const UUID_FILE: &str = "/sys/class/dmi/id/product_uuid";

#[derive(Serialize, Deserialize)]
struct Record {
    /// A machine that has got an id of its own is no clone any more.
    node: NodeId,
    uuid: Uuid,
}

pub(crate) struct Firmware {
    path: PathBuf,
    /// Nil if the agent cannot read one.
    uuid: Uuid,
    node: Arc<LiveNode>,
}

impl Firmware {
    /// Marks the node if its directory has recorded another machine. Call it before any task can start.
    pub(crate) fn compare(state_dir: &Path, uuid: Uuid, node: Arc<LiveNode>) -> Firmware {
        let firmware = Firmware { path: state_dir.join("firmware.json"), uuid, node };
        let record =
            fs::read(&firmware.path).ok().and_then(|bytes| serde_json::from_slice::<Record>(&bytes).ok());
        match record.filter(|record| record.node == firmware.node.id()) {
            Some(record) if differs(record.uuid, uuid) => {
                firmware.node.change(|node| node.faults.awaits_admission = true);
                let advice = firmware.node.now().admission_advice();
                tracing::error!(recorded = %record.uuid, present = %uuid, advice, "the firmware UUID has changed; operator action is required");
            }
            Some(_) => {}
            None => firmware.admit_or_warn(),
        }
        firmware
    }

    /// Records this machine as the node's own, and lets the groups start that have waited for that.
    pub(crate) fn admit(&self) -> io::Result<()> {
        if is_set(self.uuid) {
            let record = serde_json::to_vec(&Record { node: self.node.id(), uuid: self.uuid })?;
            workdir::durable_file::write(&self.path, &record, 0o600)?;
        }
        if self.node.now().awaits_admission() {
            tracing::info!(uuid = %self.uuid, "an operator has admitted this machine");
            self.node.change(|node| node.faults.awaits_admission = false);
        }
        Ok(())
    }

    /// For callers that go on with a full disk.
    pub(crate) fn admit_or_warn(&self) {
        if let Err(error) = self.admit() {
            tracing::warn!(path = %self.path.display(), %error, "cannot record the firmware UUID");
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
    }
}
