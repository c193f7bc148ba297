//! Does what a client agent does with its grants.

use model::csi::Trouble;
use model::csi::call::Call;
use model::csi::grant::{Granted, Verdict};
use model::takeover::Mounted;
use model::{AllocId, NodeId};

use crate::world::World;

impl World {
    /// Mounts what is granted and unmounts what has ended. Returns the allocations that still lack a volume.
    pub(crate) fn mount_volumes(&mut self, at: usize, connected: bool) -> Vec<AllocId> {
        let (machine, storage) = (&mut self.machines[at], &mut self.storage);
        let node = machine.id;
        if machine.node.csi_nodes.is_empty() {
            return Vec::new();
        }
        if connected {
            storage.told.insert(node, self.state.volumes_for_agent(node));
        }
        let unmounts = storage.works("unmount").is_ok() || machine.dead;
        let goes_on = |alloc: &AllocId| machine.processes.get(alloc).is_some_and(|process| !process.ended());
        storage.mounts.retain(|(at, _, alloc), _| *at != node || goes_on(alloc) || !unmounts);
        let mut waiting = Vec::new();
        for (id, process) in &mut machine.processes {
            let alloc = process.alloc.clone();
            for claim in alloc.csi_claims() {
                let mount = (node, claim.source.clone(), *id);
                let grant = storage
                    .told
                    .get(&node)
                    .and_then(|told| told.grants.iter().find(|grant| grant.alloc_id == *id));
                let is_attached = storage.disks.get(&claim.source).is_some_and(|nodes| nodes.contains(&node));
                let is_stale = |attachment| {
                    let mut mounts = storage.mounts.iter();
                    mounts.any(|((at, id, _), (earlier, _))| {
                        *at == node && *id == claim.source && *earlier != attachment
                    })
                };
                // An allocation fails if it runs on an attachment that is being released, or has been replaced.
                let is_taken_away = storage.mounts.get(&mount).is_some_and(|(attachment, _)| {
                    let own = (claim.key(&alloc.namespace), *attachment);
                    let is_other = |verdict: &Verdict| matches!(verdict, Verdict::Mount(new) if new.volume.attachment != *attachment);
                    storage.told.get(&node).is_some_and(|told| told.releasing.contains(&own))
                        || grant.is_some_and(|grant| is_other(&grant.verdict))
                });
                match grant.map(|grant| &grant.verdict) {
                    Some(_) if is_taken_away && !process.ended() && !alloc.terminal() => {
                        process.fail(self.now_ns)
                    }
                    _ if process.ended() || storage.mounts.contains_key(&mount) => {}
                    Some(Verdict::Mount(Granted { volume: own, .. }))
                        if is_attached && !is_stale(own.attachment) && storage.works("mount").is_ok() =>
                    {
                        storage.mounts.insert(mount.clone(), (own.attachment, !claim.request.read_only));
                        let mounted = Mounted {
                            volume: claim.key(&alloc.namespace),
                            external_id: own.external_id.clone(),
                            attachment: own.attachment,
                            capability: own.capability.clone(),
                            attached_read_only: own.attached_read_only,
                            holders: Default::default(),
                        };
                        storage.records.insert((node, claim.source.clone()), mounted);
                    }
                    Some(Verdict::Hindered(trouble)) if trouble.permanent => process.fail(self.now_ns),
                    _ => waiting.push(*id),
                }
                process.has_mounts = storage.mounts.contains_key(&mount);
            }
        }
        waiting
    }

    /// The agent's answer to the leader.
    pub(super) fn release(&self, node: NodeId, call: &Call) -> Result<(), Trouble> {
        let Call::Release { volume, attachment } = call else { return Ok(()) };
        let answers = self.machines.iter().any(|machine| machine.id == node && machine.connected());
        let knows = self
            .storage
            .told
            .get(&node)
            .is_some_and(|told| told.releasing.contains(&(volume.clone(), *attachment)));
        let is_mounted = self.storage.mounts.keys().any(|(at, id, _)| *at == node && *id == volume.id);
        if answers && knows && !is_mounted { Ok(()) } else { Err(Trouble::new("release", "not yet")) }
    }
}
