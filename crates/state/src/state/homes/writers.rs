//! Finds the allocation that has last written a member's directory. A member has no row, so its allocations say that.

use std::collections::BTreeMap;
use std::iter::successors;

use model::id::AllocId;
use model::job::Directory;
use model::{Allocation, DesiredStatus, Job};

use crate::State;

/// The allocations of a job that answer for files, or once did.
#[derive(Default)]
pub(super) struct Writers<'a> {
    by_member: BTreeMap<(&'a str, u64), Vec<&'a Allocation>>,
    /// By index, those whose group no longer writes the volume. A group that took it over, as by a new name, follows them.
    by_left_volume: BTreeMap<(Directory, u64), Vec<&'a Allocation>>,
    has_any_files: bool,
}

impl<'a> Writers<'a> {
    pub(super) fn of(state: &'a State, job: &Job) -> Self {
        let (key, mut writers) = (job.key(), Writers::default());
        let counts = |alloc: &&Allocation| {
            alloc.job_create_index == job.create_index && alloc.answers_for_files() && !alloc.is_canary()
        };
        for alloc in state.allocs_of_job(&key).map(|alloc| &**alloc).filter(counts) {
            let index = alloc.index().unwrap_or(0);
            writers.by_member.entry((&alloc.task_group, index)).or_default().push(alloc);
            let present = job.group(&alloc.task_group);
            for directory in alloc.written_directories() {
                writers.has_any_files |= alloc.has_files_in(&directory);
                let stays = alloc.is_of(job)
                    || present
                        .is_some_and(|group| group.written_directories(index).any(|own| own == directory));
                if directory != Directory::Disk && !stays {
                    writers.by_left_volume.entry((directory, index)).or_default().push(alloc);
                }
            }
        }
        writers
    }

    pub(super) fn has_any_files(&self) -> bool {
        self.has_any_files
    }

    pub(super) fn last(&self, group: &str, index: u64, directory: &Directory) -> Option<&'a Allocation> {
        let all = || self.all(group, index, directory);
        let last = all().max_by_key(|alloc| recency(alloc))?;
        if last.has_files_in(directory) || last.has_given_up(directory) {
            return Some(last);
        }
        // It has outlasted its stand-in, whose files it never had.
        let later =
            all().filter(|alloc| alloc.create_index > last.create_index && alloc.has_files_in(directory));
        later.max_by_key(|alloc| recency(alloc)).or(Some(last))
    }

    /// An allocation without a lasting disk counts for the disk too, because it ends the line along which that passes.
    pub(super) fn all<'s>(
        &'s self,
        group: &'s str,
        index: u64,
        directory: &'s Directory,
    ) -> impl Iterator<Item = &'a Allocation> {
        let writes = move |alloc: &&Allocation| {
            *directory == Directory::Disk || alloc.written_directories().any(|own| own == *directory)
        };
        let members: &BTreeMap<(&'s str, u64), Vec<&'a Allocation>> = &self.by_member;
        let own = members.get(&(group, index)).into_iter().flatten().copied().filter(writes);
        own.chain(self.by_left_volume.get(&(directory.clone(), index)).into_iter().flatten().copied())
    }

    /// Every index that has had an allocation, with the name of its group then.
    pub(super) fn members(&self) -> impl Iterator<Item = (&'a str, u64)> {
        self.by_member.keys().copied()
    }

    /// Each volume that a group has left, with the index that wrote it.
    pub(super) fn left_indexes(&self) -> impl Iterator<Item = (&Directory, u64)> {
        self.by_left_volume.keys().map(|(directory, index)| (directory, *index))
    }
}

/// The allocation with this id, or else the nearest one before it, that answers for its member's files.
pub(super) fn nearest_before(state: &State, id: AllocId) -> Option<&Allocation> {
    let line = successors(state.alloc(id), |alloc| state.alloc(alloc.previous_allocation));
    line.take(Allocation::DISK_LINE_MAX).map(|alloc| &**alloc).find(|alloc| alloc.answers_for_files())
}

/// The writer, and those of its successors that may have taken its disk over without answering for it.
pub(super) fn heirs_of<'a>(state: &'a State, writer: &'a Allocation) -> impl Iterator<Item = &'a Allocation> {
    let next = |alloc: &&Allocation| {
        let next = &**state.alloc(alloc.next_allocation)?;
        (next.has_lasting_disk() && !next.answers_for_files()).then_some(next)
    };
    successors(Some(writer), next).take(Allocation::DISK_LINE_MAX)
}

/// The one that has served last counts, and not the newest: a stand-in may have given way to the one that it replaced.
fn recency(alloc: &Allocation) -> (u64, u64) {
    let served_until = match alloc.desired_status {
        DesiredStatus::Run if alloc.occupies() => u64::MAX,
        DesiredStatus::Run => alloc.modify_index,
        DesiredStatus::Stop | DesiredStatus::Evict => alloc.alloc_modify_index,
    };
    (served_until, alloc.create_index)
}
