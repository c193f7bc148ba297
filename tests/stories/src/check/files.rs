//! NoEmptyStart: a member that has written files does not start on an empty directory in their place.

use std::collections::{BTreeMap, BTreeSet};

use model::job::Directory;
use model::{AllocId, Allocation, FeatureLevel, JobType};
use state::State;

use super::{Checker, Excuse, describe, has_succeeded, is_canary, is_wanted, on_every_node};

pub(crate) const PROMISE: &str = "NoEmptyStart";

#[derive(Clone, Default)]
pub(super) struct Ledger {
    /// By the member's name.
    writers: BTreeMap<(String, Directory), Writer>,
    /// The allocations whose files an operator has given up.
    released: BTreeSet<AllocId>,
    /// The allocations that the servers withheld when they heard of their predecessor's files.
    forewarned: BTreeSet<AllocId>,
    /// The last index at which the cluster had the feature level of the previous release, and so no guarantee.
    raised_index: u64,
}

/// The allocation that has last started on a member's directory.
#[derive(Clone, Copy)]
struct Writer {
    id: AllocId,
    /// The index at which the servers heard of files there, and the incarnation of the job then.
    told: Option<(u64, u64)>,
}

impl Ledger {
    /// After a restore, the servers can know only what the backup or a node says.
    pub(super) fn after_restore(mut self) -> Ledger {
        self.writers.values_mut().for_each(|writer| writer.told = None);
        self
    }
}

/// The host volumes that the allocation writes, and its disk if that is handed on.
pub(crate) fn directories_of(alloc: &Allocation) -> BTreeSet<Directory> {
    let Some(group) = alloc.group().filter(|_| !on_every_node(&alloc.job)) else { return BTreeSet::new() };
    let volumes = group.volumes.values().filter(|volume| volume.kind == "host".into() && !volume.read_only);
    let volumes = volumes.map(|volume| Directory::Volume(volume.source_of(alloc.index().unwrap_or(0))));
    let disk = &group.ephemeral_disk;
    volumes.chain((disk.sticky || disk.migrate).then_some(Directory::Disk)).collect()
}

impl Checker {
    /// True if the allocation was placed after the upgrade to this release.
    pub(crate) fn is_since_upgrade(&self, alloc: &Allocation) -> bool {
        alloc.create_index > self.files.raised_index
    }

    /// An operator has given up the job's data, or all that is on a node.
    pub(crate) fn files_are_given_up(&mut self, is_concerned: impl Fn(&Allocation) -> bool) {
        let concerned = self.allocs.values().filter(|alloc| is_concerned(alloc));
        self.files.released.extend(concerned.map(|alloc| alloc.id));
    }

    pub(crate) fn writer_of(&self, alloc: &Allocation, directory: &Directory) -> Option<AllocId> {
        Some(self.files.writers.get(&(alloc.name.clone(), directory.clone()))?.id)
    }

    /// An allocation that expects a disk names its giver as the previous one. It may then be taking the place of one of
    /// these instead, which have no successor.
    pub(super) fn passed_over_for_a_disk(&self, alloc: &Allocation) -> impl Iterator<Item = &Allocation> {
        self.allocs.values().map(|other| &**other).filter(move |other| {
            alloc.expects_files_in(&Directory::Disk)
                && (&other.name, other.job_create_index) == (&alloc.name, alloc.job_create_index)
                && ![alloc.id, alloc.previous_allocation].contains(&other.id)
                && other.next_allocation.is_nil()
                && !is_canary(other)
        })
    }

    pub(super) fn note_told_files(&mut self, state: &State) {
        if !state.has_level(FeatureLevel::KNOWN) {
            self.files.raised_index = state.index();
        }
        for ((_, directory), writer) in
            self.files.writers.iter_mut().filter(|(_, writer)| writer.told.is_none())
        {
            let row = state.alloc(writer.id).filter(|row| !is_canary(row));
            if let Some(row) =
                row.filter(|row| row.found_files().is_some_and(|found| found.contains(directory)))
            {
                writer.told = Some((state.index(), row.job_create_index));
                let awaited = self.allocs.values().filter(|other| other.awaits.contains(&writer.id));
                self.files.forewarned.extend(awaited.filter(|_| !row.occupies()).map(|other| other.id));
            }
        }
    }

    /// An allocation's task starts for the first time, and finds files in the directory or none.
    pub(crate) fn starts_on(
        &mut self,
        state: &State,
        alloc: &Allocation,
        directory: &Directory,
        has_files: bool,
    ) {
        let key = (alloc.name.clone(), directory.clone());
        let before = self.files.writers.get(&key).copied();
        let before =
            before.filter(|writer| !has_files && writer.id != alloc.id && self.is_owed(state, alloc, writer));
        if let Some(Writer { told: Some((index, _)), .. }) = before {
            let was_known = index < alloc.create_index || self.files.forewarned.contains(&alloc.id);
            if !Excuse::FilesAreNews.covers(!was_known) {
                let rule = match directory {
                    Directory::Volume(_) => "a member starts on an empty host volume",
                    Directory::Disk => "a member starts on an empty disk",
                };
                self.broken(PROMISE, rule, describe(alloc));
            }
        }
        // A canary that has the member's files changes nothing about them, and may be given up.
        if !(is_canary(alloc) && has_files) {
            self.files.writers.insert(key, Writer { id: alloc.id, told: None });
        }
    }

    /// A canary has begun with an empty disk, so it may not take the place of a member that has files by now.
    pub(super) fn promotion_keeps_disks(
        &mut self,
        state: &State,
        before: Option<&Allocation>,
        alloc: &Allocation,
    ) {
        let is_promoted = before.is_some_and(is_canary) && !is_canary(alloc) && is_wanted(alloc);
        let has_files = |member: &Allocation| {
            (&member.name, member.job_create_index) == (&alloc.name, alloc.job_create_index)
                && member.create_index < alloc.create_index
                && !is_canary(member)
                && is_wanted(member)
                && member.found_files().is_some_and(|found| found.contains(&Directory::Disk))
                && !self.files.released.contains(&member.id)
        };
        if is_promoted
            // A restore takes canaries over as members.
            && alloc.create_index > state.restored_index()
            && self.is_since_upgrade(alloc)
            && directories_of(alloc).contains(&Directory::Disk)
            && !crate::job::is_cache(&alloc.job.task_groups[0])
            && state.allocs_of_job(&alloc.job_key()).any(|member| has_files(member))
        {
            self.broken(PROMISE, "a canary with an empty disk is promoted over its member", describe(alloc));
        }
    }

    /// True if the allocation is to go on with what the writer has left.
    fn is_owed(&self, state: &State, alloc: &Allocation, writer: &Writer) -> bool {
        let mut earlier = std::iter::successors(Some(alloc.previous_allocation), |id| {
            self.allocs.get(id).map(|before| before.previous_allocation)
        });
        let is_further_attempt = || {
            earlier.any(|id| id == writer.id)
                && self.allocs.get(&writer.id).is_some_and(|row| !has_succeeded(row))
        };
        // A restore, or a promotion that a revert follows, makes a canary a member beside the allocation that goes on.
        let is_released_in_another = || {
            let stands_for_member = |row: &Allocation| !row.terminal() || row.id == alloc.previous_allocation;
            let mut others = state.allocs().filter(|row| row.name == alloc.name && stands_for_member(row));
            self.canaries.contains(&writer.id)
                && others.any(|row| row.id != alloc.id && self.files.released.contains(&row.id))
        };
        writer.told.is_some_and(|(_, incarnation)| incarnation == alloc.job_create_index)
            && self.is_since_upgrade(alloc)
            // A plan that was made before the upgrade can be applied after it.
            && state.eval(alloc.eval_id).is_none_or(|eval| eval.create_index > self.files.raised_index)
            && !self.files.released.contains(&writer.id)
            && !is_released_in_another()
            && !crate::job::is_cache(&alloc.job.task_groups[0])
            && state.alloc(alloc.id).is_some_and(|row| row.job_create_index == alloc.job_create_index)
            && (alloc.job.kind == JobType::Service || { is_further_attempt }())
    }
}
