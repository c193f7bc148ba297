//! The promises about volumes, judged by what the modelled provider and machines have.

use std::collections::BTreeSet;

use model::NodeId;
use model::csi::Volume;

use crate::check::Breach;
use crate::world::World;

/// Longer than a deployment and the longest pause between two attempts, s.
const SETTLE_S: &str = "wait 60";

impl World {
    pub(super) fn check_attachment(&mut self, volume: &Volume) {
        let spans_nodes = volume.capabilities[0].access_mode.starts_with("multi-node");
        if !spans_nodes && self.storage.disks[&volume.id].len() > 1 {
            self.checker.broken("OneWriter", "a volume for one node is attached to two", volume.id.clone());
        }
    }

    pub(super) fn check_detachment(&mut self, id: &str, node: NodeId, node_was_gone: bool) {
        if !node_was_gone && self.storage.mounts.keys().any(|(at, volume, _)| *at == node && volume == id) {
            self.checker.broken(
                "DetachComesLast",
                "a volume is detached while a living node has it mounted",
                id.to_owned(),
            );
        }
    }

    /// A mount on a machine that the volume is detached from, or attached to for reading, can write nothing.
    pub(crate) fn check_writers(&mut self) {
        for volume in self.state.csi_volumes("*", "") {
            let is_attached = |node: &NodeId| {
                self.storage.disks.get(&volume.id).is_some_and(|nodes| nodes.contains(node))
                    && !self.storage.read_only.contains(&(volume.id.clone(), *node))
            };
            let mounts = self.storage.mounts.iter();
            let writers = mounts
                .filter(|((node, id, _), (_, writes))| *id == volume.id && *writes && is_attached(node));
            if !volume.capabilities[0].access_mode.ends_with("multi-writer") && writers.count() > 1 {
                self.checker.broken("OneWriter", "a volume for one writer has two", volume.id.clone());
            }
        }
    }

    /// Everything works again. Then no allocation may wait, and nothing may be left when the jobs have stopped.
    pub(crate) fn end_with_volumes(&mut self) -> Result<(), Breach> {
        self.storage.broken.clear();
        self.step("controller up");
        self.bring_nodes_back();
        self.step(SETTLE_S);
        let waits = |machine: &crate::machine::Machine| {
            let mut processes =
                machine.processes.values().filter(|process| !process.ended() && !process.has_mounts);
            // An allocation on a node that never returns may hold its volume for as long as its job says.
            let is_held =
                self.state.allocs().any(|alloc| alloc.client_status == model::ClientStatus::Unknown);
            processes
                .find(|process| {
                    process.alloc.create_time_ns < self.now_ns - 30 * crate::SECOND_NS && !is_held
                })
                .map(|process| process.alloc.name.clone())
        };
        if let Some(name) = self.machines.iter().find_map(waits) {
            self.checker.broken("NoVolumeSticks", "an allocation waits although everything works", name);
        }
        for step in ["stop a", "stop b", SETTLE_S] {
            self.step(step);
        }
        let held: BTreeSet<_> =
            self.state.allocs().filter(|alloc| alloc.occupies()).map(|alloc| alloc.node_id).collect();
        let attached =
            self.storage.disks.iter().flat_map(|(id, nodes)| nodes.iter().map(move |node| (id, *node)));
        let recorded = self.state.attachments().map(|(key, node, _)| (&key.id, node));
        let mounted = self.storage.mounts.keys().map(|(node, id, _)| (id, *node));
        let left = attached
            .chain(recorded)
            .chain(mounted)
            .find(|(_, node)| !held.contains(node))
            .map(|(id, _)| id.clone());
        if let Some(id) = left {
            self.checker.broken("NoVolumeSticks", "an attachment or a mount outlives its allocation", id);
        }
        if let Err(why) = self.state.check() {
            self.checker.broken("NoVolumeSticks", "the state contradicts itself", why);
        }
        self.checker.verdict()
    }
}
