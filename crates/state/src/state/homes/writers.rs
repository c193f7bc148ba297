//! Finds the allocation that has last written a member's directory. A member has no row, so its allocations say that.

use std::cmp::max_by_key;
use std::collections::BTreeMap;
use std::iter::successors;

use model::alloc::Leaving;
use model::id::AllocId;
use model::job::Directory;
use model::{Allocation, Job, JobStatus};

use crate::State;

/// The allocations of a job that answer for files, or once did.
pub(super) struct Writers<'a> {
    state: &'a State,
    by_member: BTreeMap<(&'a str, u64), Vec<&'a Allocation>>,
    /// By index, those whose group no longer writes the volume. A group that took it over, as by a new name, follows them.
    by_left_volume: BTreeMap<(Directory, u64), Vec<&'a Allocation>>,
    /// For each member, the newest allocation that waits on its node for files.
    waiting: BTreeMap<(&'a str, u64), &'a Allocation>,
    has_any_files: bool,
}

impl<'a> Writers<'a> {
    pub(super) fn of(state: &'a State, job: &Job) -> Self {
        let (key, by_member, by_left_volume) = (job.key(), BTreeMap::new(), BTreeMap::new());
        let mut writers =
            Writers { state, by_member, by_left_volume, waiting: BTreeMap::new(), has_any_files: false };
        let counts = |alloc: &&Allocation| alloc.job_create_index == job.create_index && !alloc.is_canary();
        for alloc in state.allocs_of_job(&key).map(|alloc| &**alloc).filter(counts) {
            let index = alloc.index().unwrap_or(0);
            if !alloc.answers_for_files() {
                if alloc.occupies() && alloc.files.as_ref().is_some_and(|files| !files.expected.is_empty()) {
                    let newest = writers.waiting.entry((&alloc.task_group, index)).or_insert(alloc);
                    *newest = max_by_key(*newest, alloc, |one| one.create_index);
                }
                continue;
            }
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
        self.has_any_files || !self.waiting.is_empty()
    }

    pub(super) fn waiting(&self, group: &str, index: u64) -> Option<&'a Allocation> {
        let waiting: &BTreeMap<(&str, u64), &'a Allocation> = &self.waiting;
        waiting.get(&(group, index)).copied()
    }

    pub(super) fn last(&self, group: &str, index: u64, directory: &Directory) -> Option<&'a Allocation> {
        let all = || self.all(group, index, directory);
        let last = all().max_by_key(|alloc| recency(self.state, alloc))?;
        if last.has_files_in(directory) || last.has_given_up(directory) {
            return Some(last);
        }
        // It has outlasted its stand-in, whose files it never had.
        let later =
            all().filter(|alloc| alloc.create_index > last.create_index && alloc.has_files_in(directory));
        later.max_by_key(|alloc| alloc.create_index).or(Some(last))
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
        self.by_member.keys().chain(self.waiting.keys()).copied()
    }

    /// Each volume that a group has left, with the index that wrote it.
    pub(super) fn left_indexes(&self) -> impl Iterator<Item = (&Directory, u64)> {
        self.by_left_volume.keys().map(|(directory, index)| (directory, *index))
    }
}

impl State {
    /// The allocation, and those that have replaced it in turn, as far as a disk is handed on.
    pub(crate) fn with_successors<'a>(
        &'a self,
        first: &'a Allocation,
    ) -> impl Iterator<Item = &'a Allocation> {
        let line = successors(Some(first), |alloc| self.alloc(alloc.next_allocation).map(|next| &**next));
        line.take(Allocation::DISK_LINE_MAX)
    }
}

/// The allocation with this id, or else the nearest one before it, that answers for its member's files.
pub(super) fn nearest_before(state: &State, id: AllocId) -> Option<&Allocation> {
    let line = successors(state.alloc(id), |alloc| state.alloc(alloc.previous_allocation));
    line.take(Allocation::DISK_LINE_MAX).map(|alloc| &**alloc).find(|alloc| alloc.answers_for_files())
}

/// The writer, and those of its successors that may have taken its disk over without answering for it.
pub(super) fn heirs_of<'a>(state: &'a State, writer: &'a Allocation) -> impl Iterator<Item = &'a Allocation> {
    let inherits = |alloc: &Allocation| alloc.has_lasting_disk() && !alloc.answers_for_files();
    state.with_successors(writer).take_while(move |alloc| alloc.id == writer.id || inherits(alloc))
}

/// True if a further attempt at the writer's batch work runs, or is to come.
pub(super) fn is_continued(state: &State, job: &Job, writer: &Allocation) -> bool {
    let mut attempts = state.with_successors(writer);
    !job.stop && job.status != JobStatus::Dead && attempts.any(|alloc| !alloc.terminal() || alloc.is_of(job))
}

/// The newest counts, unless it has given way to one that it was to replace. No time or later index of a row can
/// tell, because the servers also change allocations that have long ended.
fn recency(state: &State, alloc: &Allocation) -> (bool, bool, u64) {
    let runs = !alloc.terminal() && state.node(alloc.node_id).is_some_and(|node| !node.is_unreachable());
    (runs, !has_given_way_to_earlier(state, alloc), alloc.create_index)
}

/// A reconnection gives the same reason whether it stops the earlier or the later of two allocations. So an earlier one has
/// won only if this allocation and all its successors were stopped for that reason.
fn has_given_way_to_earlier(state: &State, alloc: &Allocation) -> bool {
    state.with_successors(alloc).all(|one| one.leaving() == Some(Leaving::Reconnected))
}
