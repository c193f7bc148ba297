//! The volumes that jobs bring: how a modelled agent makes them, and the promise OwnVolumeStays.
//!
//! The disks are judged by what is on them, and by the labels in the job's file. A reinstalled machine keeps its name.

use std::collections::{BTreeMap, BTreeSet};

use model::node::{DynamicVolume, HostVolume};
use model::takeover::Takeover;
use model::{AllocId, Allocation, Job, NodeId};
use state::{Command, Operation};

use crate::world::World;

pub(crate) const PROMISE: &str = "OwnVolumeStays";

#[derive(Default)]
pub(crate) struct Disks {
    /// By the names of the machine and the volume.
    directories: BTreeMap<(String, String), Directory>,
    /// The allocations whose tasks have had their volumes.
    served: BTreeSet<AllocId>,
    /// The allocations whose claims an operator has deleted.
    released: BTreeSet<AllocId>,
}

struct Directory {
    job: String,
    /// The group, the label and the index, if each has its own.
    purpose: (String, String, Option<u64>),
    node: NodeId,
    /// An operator has let the job go on without it.
    is_given_up: bool,
}

impl World {
    /// The agent makes what the tasks that are about to start lack.
    pub(crate) fn bring_volumes(&mut self, at: usize) {
        let starting = self.machines[at].processes.values().filter(|process| !process.ended());
        let new = Vec::from_iter(
            starting.map(|process| process.alloc.clone()).filter(|alloc| alloc.job.brings_volumes()),
        );
        for alloc in new {
            if self.disks.served.insert(alloc.id) {
                let group = alloc.group().expect("an allocation has its group");
                for (label, request) in group.volumes.iter().filter(|(_, request)| request.create) {
                    let purpose =
                        (group.name.clone(), label.clone(), alloc.index().filter(|_| request.per_alloc));
                    self.mount_own_volume(at, &alloc, request.source_of(alloc.index().unwrap_or(0)), purpose);
                }
            }
        }
    }

    pub(crate) fn give_up_own_volumes(&mut self, job: &str) {
        let own = self.disks.directories.values_mut().filter(|directory| directory.job == job);
        own.for_each(|directory| directory.is_given_up = true);
        let on_machines =
            self.machines.iter().flat_map(|machine| machine.processes.values()).map(|process| &process.alloc);
        let allocs = self.state.allocs().chain(on_machines).filter(|alloc| alloc.job.registered_id() == job);
        self.disks.released.extend(allocs.map(|alloc| alloc.id));
    }

    /// The part of `job proceed` that concerns volumes.
    pub(crate) fn end_doubt(&mut self, job: &Job) {
        if !scheduler::explain::doubted_volumes(&self.state, job).is_empty() {
            let owner = model::JobKey::new(&job.namespace, job.registered_id());
            self.give_up_own_volumes(owner.id());
            self.apply(Command::Operate { operation: Operation::EndDoubt { job: Some(owner) } });
        }
    }

    /// A forced purge of a node gives up all that its machine has.
    pub(crate) fn give_up_volumes_on(&mut self, machine: &str) {
        let own = self.disks.directories.iter_mut().filter(|((name, _), _)| name == machine);
        own.for_each(|(_, directory)| directory.is_given_up = true);
    }

    /// After a restore, no job gets a new volume until an operator has purged the nodes that will never report.
    pub(crate) fn purge_dead_nodes_after_restore(&mut self) {
        let is_late = |id: &NodeId| self.state.node(*id).is_some_and(|node| node.owes_inventory);
        let late = Vec::from_iter(
            self.machines.iter().filter(|machine| machine.dead).map(|machine| machine.id).filter(is_late),
        );
        let do_jobs_bring_volumes = self.state.jobs().any(|(_, job, _)| job.brings_volumes());
        for node_id in late.into_iter().filter(|_| do_jobs_bring_volumes) {
            let operation = Operation::PurgeNode { node_id, seed: self.seed() };
            self.apply(Command::Operate { operation });
        }
    }

    /// `node reclaim` has a machine offer the volumes that the servers know of its former node.
    pub(crate) fn pass_own_volumes_on(&mut self, former: NodeId, at: usize) {
        let known = self.state.node(former).into_iter().flat_map(|node| node.dynamic_volumes.values());
        let own = Vec::from_iter(known.filter(|volume| !volume.job_id.is_empty()).cloned());
        if !own.is_empty() {
            own.into_iter().for_each(|volume| self.offer(at, volume));
            self.register_machine(at);
        }
    }

    fn mount_own_volume(
        &mut self,
        at: usize,
        alloc: &Allocation,
        name: String,
        purpose: (String, String, Option<u64>),
    ) {
        let (node, machine) = (self.machines[at].id, self.machines[at].node.name.clone());
        let (key, is_given_up) = ((machine, name.clone()), self.disks.released.contains(&alloc.id));
        // Periodic and dispatched runs have their parent's volumes.
        let job = alloc.job.registered_id().to_owned();
        let subject = format!("{}@{}", alloc.name, key.0);
        // After a restore, the servers cannot know of a node that an operator has purged. New ones wait for those that
        // have not called them, from the level of this release on.
        let is_past = |takeover: &Takeover| self.now_ns >= takeover.began_ns + 3_600 * crate::SECOND_NS;
        let is_known = |other: &Directory| {
            let awaits_all =
                alloc.create_index > self.state.restored_index() && self.checker.is_since_upgrade(alloc);
            self.state
                .takeover()
                .is_none_or(|takeover| takeover.may_lack_nodes && awaits_all && !is_past(takeover))
                || self.state.node(other.node).is_some()
        };
        let has_its_own = self.disks.directories.values().any(|other| {
            (&other.job, &other.purpose) == (&job, &purpose) && !other.is_given_up && is_known(other)
        });
        match self.disks.directories.get(&key) {
            Some(found) if found.job != job => {
                self.checker.broken(PROMISE, "a job gets another's volume", subject)
            }
            None if has_its_own && !is_given_up && !crate::job::is_cache(&alloc.job.task_groups[0]) => {
                self.checker.broken(PROMISE, "a job gets a fresh volume", subject)
            }
            _ => {}
        }
        self.disks.directories.insert(key, Directory { job, purpose, node, is_given_up });
        if !self.machines[at].node.dynamic_volumes.contains_key(&name) {
            let volume = DynamicVolume::brought(&name, alloc.create_time_ns)
                .expect("the servers have named the volume");
            self.offer(at, DynamicVolume { id: format!("{} {name}", alloc.id), ..volume });
        }
    }

    fn offer(&mut self, at: usize, volume: DynamicVolume) {
        let (machine, name) = (&mut self.machines[at], volume.name.clone());
        machine
            .node
            .host_volumes
            .insert(name.clone(), HostVolume { name: name.clone(), ..HostVolume::default() });
        machine.node.dynamic_volumes.insert(name, volume);
        machine.has_changed = true;
    }
}
