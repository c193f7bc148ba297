//! Which directories have files: what modelled tasks write, and how a modelled agent hands a disk on and reports them.
//!
//! The job's word `writes` says when its task writes to its host volumes and its disk: at its `start`, `late`, or at its
//! `end`. Without it, the task leaves only a socket there. The step `copy NODE` puts files into that node's host volume.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::job::Directory;
use model::{AllocId, Allocation, NodeId};

use crate::check::Excuse;
use crate::check::files::{PROMISE, directories_of};
use crate::machine::{HOST_VOLUME, Machine};
use crate::world::World;

/// How long an allocation may wait for a disk that is at hand, s.
const NEEDLESS_WAIT_S: u32 = 12;

#[derive(Default)]
pub(crate) struct Files {
    /// The host volumes that have files, by the names of their machines.
    volumes: BTreeSet<(String, String)>,
    disks: BTreeMap<AllocId, Disk>,
    /// The allocations that wait for files, each with the seconds for which those have been at hand.
    waiting: BTreeMap<AllocId, u32>,
}

struct Disk {
    alloc: Arc<Allocation>,
    has_files: bool,
    is_set_up: bool,
    has_begun: bool,
}

impl World {
    pub(crate) fn copy_files(&mut self, machine: &str) {
        self.files.volumes.insert((machine.to_owned(), HOST_VOLUME.to_owned()));
    }

    /// Gives the machine's new allocations their disks. Returns those that may not start, because they lack their files.
    pub(crate) fn set_up_files(&mut self, at: usize) -> BTreeSet<AllocId> {
        let processes = &self.machines[at].processes;
        let is_due = |alloc: &&Arc<Allocation>| {
            processes.get(&alloc.previous_allocation).is_none_or(|previous| previous.ended())
        };
        let awaits_last_look = |alloc: &&Arc<Allocation>| {
            processes.get(&alloc.previous_allocation).is_some_and(|previous| {
                previous.has_started()
                    && !previous.has_had_last_look
                    && !directories_of(&previous.alloc).is_empty()
            })
        };
        let new = processes.values().filter(|process| !process.ended() && process.found_files.is_none());
        let new = new.map(|process| &process.alloc).filter(|alloc| !directories_of(alloc).is_empty());
        let (early, due): (Vec<_>, Vec<_>) = new.filter(is_due).partition(awaits_last_look);
        let mut lacking = BTreeSet::from_iter(early.into_iter().map(|alloc| alloc.id));
        for alloc in Vec::from_iter(due.into_iter().cloned()) {
            let expected = alloc.files.iter().flat_map(|files| &files.expected);
            let has_disk = self.set_up_disk(at, &alloc);
            let is_missing = |directory: &Directory| match directory {
                Directory::Volume(_) => !self.has_files(at, alloc.id, directory),
                Directory::Disk => !has_disk,
            };
            if expected.into_iter().any(is_missing) {
                lacking.insert(alloc.id);
                self.note_wait(at, &alloc);
            } else {
                self.files.waiting.remove(&alloc.id);
                self.files.disks.entry(alloc.id).and_modify(|disk| disk.is_set_up = true);
            }
        }
        lacking
    }

    /// Lets the machine's tasks write, and its agent look at their directories.
    pub(crate) fn write_files(&mut self, at: usize) {
        let started = self.machines[at].processes.values().filter(|process| process.has_started());
        let started = Vec::from_iter(started.map(|process| {
            (process.alloc.clone(), process.found_files.is_none(), process.has_written(self.now_ns))
        }));
        for (alloc, is_new, has_written) in started {
            let directories = directories_of(&alloc);
            if directories.is_empty() {
                continue;
            }
            for directory in &directories {
                if is_new {
                    let has_files = self.has_files(at, alloc.id, directory);
                    self.checker.starts_on(&self.state, &alloc, directory, has_files);
                    self.files.disks.entry(alloc.id).and_modify(|disk| disk.has_begun = true);
                }
                let process = &self.machines[at].processes[&alloc.id];
                if has_written && !process.has_had_last_look {
                    self.write(at, alloc.id, directory);
                }
            }
            let found = directories.into_iter().filter(|directory| self.has_files(at, alloc.id, directory));
            let found = found.collect();
            self.machines[at].processes.entry(alloc.id).and_modify(|process| process.note_files(found));
        }
        let Machine { node, has_changed, .. } = &mut self.machines[at];
        if node.host_volumes.contains_key(HOST_VOLUME)
            && self.files.volumes.contains(&(node.name.clone(), HOST_VOLUME.to_owned()))
        {
            *has_changed |= node.filled_volumes.insert(HOST_VOLUME.to_owned());
        }
    }

    /// The jobs of which an allocation waits on its node for files.
    pub(crate) fn jobs_that_await_files(&self) -> BTreeSet<String> {
        let waiting = self.files.waiting.keys().filter_map(|id| self.state.alloc(*id));
        waiting.filter(|alloc| !alloc.terminal()).map(|alloc| alloc.job_id.clone()).collect()
    }

    fn has_files(&self, at: usize, alloc: AllocId, directory: &Directory) -> bool {
        match directory {
            Directory::Volume(name) => {
                self.files.volumes.contains(&(self.machines[at].node.name.clone(), name.clone()))
            }
            Directory::Disk => self.files.disks.get(&alloc).is_some_and(|disk| disk.has_files),
        }
    }

    fn write(&mut self, at: usize, alloc: AllocId, directory: &Directory) {
        if let Directory::Volume(name) = directory {
            self.files.volumes.insert((self.machines[at].node.name.clone(), name.clone()));
        } else if let Some(disk) = self.files.disks.get_mut(&alloc) {
            disk.has_files = true;
        }
    }

    /// Follows the predecessors up to one that has begun. Returns false if that one's disk is out of reach.
    fn set_up_disk(&mut self, at: usize, alloc: &Arc<Allocation>) -> bool {
        let new = Disk { alloc: alloc.clone(), has_files: false, is_set_up: false, has_begun: false };
        if self.files.disks.entry(alloc.id).or_insert(new).is_set_up
            || !directories_of(alloc).contains(&Directory::Disk)
        {
            return true;
        }
        // A clone has a disk of its own, which this model does not tell from that of its twin.
        let has_twin = self.machines.iter().filter(|machine| machine.id == alloc.node_id).count() > 1;
        let (mut id, mut has_missed_one) = (alloc.previous_allocation, false);
        while let Some(source) =
            self.state.alloc(id).or(self.files.disks.get(&id).map(|disk| &disk.alloc)).cloned()
        {
            let (is_here, is_at_hand) =
                (source.node_id == alloc.node_id, self.is_at_hand(at, alloc, &source));
            let disk = self.files.disks.get_mut(&id);
            let has_begun = disk.as_ref().map_or(source.has_begun(), |disk| disk.has_begun);
            if let Some(disk) = disk.filter(|disk| is_at_hand && disk.has_files) {
                // An agent whose line has left its node downloads the rest, also from itself, and so leaves a copy.
                disk.has_files = !is_here || has_missed_one || has_twin;
                self.write(at, alloc.id, &Directory::Disk);
                return true;
            }
            if has_begun || !is_here && !migrates(alloc) {
                return is_here && is_at_hand && !has_missed_one;
            }
            has_missed_one |= !is_here;
            id = source.previous_allocation;
        }
        false
    }

    /// True if the allocation's agent can take over or fetch the disk of `source`.
    fn is_at_hand(&self, at: usize, alloc: &Allocation, source: &Allocation) -> bool {
        let Some(holder) = self.machine_of(source.node_id).filter(|machine| !machine.dead) else {
            return false;
        };
        let process = holder.processes.get(&source.id).or(holder.ended.get(&source.id));
        process.is_some_and(|process| process.ended())
            && (source.node_id == alloc.node_id
                || migrates(alloc) && holder.connected() && self.machines[at].connected())
    }

    fn machine_of(&self, node: NodeId) -> Option<&Machine> {
        self.machines.iter().find(|machine| machine.id == node)
    }

    /// A node's wait must not hide that the servers have led an allocation away from files that are within its reach.
    fn note_wait(&mut self, at: usize, alloc: &Allocation) {
        let writer = self.checker.writer_of(alloc, &Directory::Disk).and_then(|id| self.files.disks.get(&id));
        // What a canary has written by itself is not the member's.
        let writer =
            writer.filter(|disk| !self.state.alloc(disk.alloc.id).is_some_and(|row| row.is_canary()));
        // A restore can lose the allocation that has taken the disk over.
        let writer = writer.filter(|disk| disk.has_files || self.state.takeover().is_none());
        let is_needless = writer.is_some_and(|disk| self.is_at_hand(at, alloc, &disk.alloc))
            && alloc.expects_files_in(&Directory::Disk)
            && !self.has_files(at, alloc.id, &Directory::Disk)
            && !Excuse::AwaitsInventories.covers(self.state.awaits_nodes());
        let seconds = self.files.waiting.entry(alloc.id).or_default();
        *seconds = if is_needless { *seconds + 1 } else { 0 };
        if *seconds > NEEDLESS_WAIT_S {
            self.checker.broken(PROMISE, "a member waits for a disk that is at hand", alloc.name.clone());
        }
    }
}

fn migrates(alloc: &Allocation) -> bool {
    alloc.group().is_some_and(|group| group.ephemeral_disk.migrate)
}
