//! The promises about volumes, judged by what the modelled provider and machines have.

use std::collections::BTreeSet;

use model::NodeId;
use model::csi::Volume;

use crate::process::Process;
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
            // On one node, a successor may have its mount while it waits for its predecessor's end.
            let nodes: BTreeSet<_> = writers.clone().map(|((node, ..), _)| node).collect();
            let is_alive = |id| {
                self.machines.iter().any(|machine| machine.processes.get(id).is_some_and(Process::alive))
            };
            let processes = writers.filter(|((.., alloc), _)| is_alive(alloc)).count();
            if !volume.capabilities[0].access_mode.ends_with("multi-writer") && nodes.len().max(processes) > 1
            {
                self.checker.broken("OneWriter", "a volume for one writer has two", volume.id.clone());
            }
        }
    }

    /// Everything works again, so no allocation may go on waiting for its volume.
    pub(crate) fn check_volumes_arrive(&mut self) {
        if self.storage.disks.is_empty() {
            return;
        }
        self.step(SETTLE_S);
        let waits = |machine: &crate::machine::Machine| {
            let mut processes = machine.processes.values().filter(|process| {
                !process.ended() && !process.has_mounts && process.alloc.csi_claims().next().is_some()
            });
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
    }

    /// Stops all jobs, after which nothing may be left.
    pub(crate) fn check_volumes_become_free(&mut self) {
        if self.storage.disks.is_empty() {
            return;
        }
        for id in self.state.jobs().map(|(_, job, _)| job.id.clone()).collect::<Vec<_>>() {
            self.step(&format!("stop {id}"));
        }
        self.step(SETTLE_S);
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
    }
}
