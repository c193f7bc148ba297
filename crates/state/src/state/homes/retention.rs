//! What the servers must not forget while a member may return to its data.

use std::collections::{BTreeMap, BTreeSet};

use model::id::{AllocId, JobKey};
use model::job::Directory;
use model::{Job, Node, TaskGroup};
use sorting::Inserted;

use super::writers::heirs_of;
use super::{Binding, Homes, Member, Tie};
use crate::State;

impl<'a> Homes<'a> {
    /// Every member that has begun once, also beyond the present count.
    pub(super) fn members(&self) -> Vec<Member<'a>> {
        let mut found = BTreeMap::<(&str, u64), &'a TaskGroup>::new();
        for (name, index) in self.writers().members() {
            found.extend(self.job.group(name).map(|group| ((name, index), group)));
        }
        for (directory, index) in self.writers().left_indexes() {
            let writes = |group: &&TaskGroup| group.written_directories(index).any(|own| own == *directory);
            let heirs = self.job.task_groups.iter().filter(writes);
            found.extend(heirs.map(|group| ((group.name.as_str(), index), group)));
        }
        found.into_iter().map(|((_, index), group)| Member::at(group, index)).collect()
    }

    /// The bindings of all those members.
    pub fn all(&self) -> Vec<Binding<'a>> {
        self.members().into_iter().flat_map(|member| self.bindings(member)).collect()
    }

    /// The allocations that say where the members' files are, and those through which a disk passes.
    pub fn needed_allocs(&self) -> BTreeSet<AllocId> {
        let mut needed = BTreeSet::new();
        for member in self.members() {
            for directory in self.kept_directories(member.group, member.index) {
                // Without the last writer, an earlier one would pass for it, so it goes last even if it has no files.
                let mut writers = self.writers().all(&member.group.name, member.index, &directory);
                let has_files = writers.any(|writer| writer.has_files_in(&directory));
                if let Some(last) = self.last_writer(member, &directory).filter(|_| has_files) {
                    let length = if directory == Directory::Disk { usize::MAX } else { 1 };
                    needed.extend(heirs_of(self.state, last).take(length).map(|alloc| alloc.id));
                }
            }
        }
        needed
    }

    /// True if the job's next start could lose data, were the job collected. A child never starts again.
    pub fn keep_the_job(&self) -> bool {
        let claims = self.state.volume_claims(self.job, None);
        self.job.parent_id.is_empty() && claims.iter().any(|(_, claim)| self.state.claim_pins(claim))
            || !self.needed_allocs().is_empty()
    }
}

impl State {
    /// The jobs of which an allocation has had files. It reads every allocation.
    pub fn jobs_with_files(&self) -> impl Iterator<Item = &Job> {
        let keys: BTreeSet<JobKey> =
            self.allocs().filter(|alloc| alloc.files.is_some()).map(|alloc| alloc.job_key()).inserted();
        keys.into_iter().filter_map(|key| self.job(&key).map(|job| &**job))
    }

    /// The jobs of which an allocation has had files on this node.
    pub(super) fn jobs_with_files_on(&self, node: &Node) -> impl Iterator<Item = &Job> {
        let allocs = self.allocs_of_node(node.id).filter(|alloc| alloc.files.is_some());
        let keys: BTreeSet<JobKey> = allocs.map(|alloc| alloc.job_key()).inserted();
        keys.into_iter().filter_map(|key| self.job(&key).map(|job| &**job))
    }

    /// Data that a job needs, and whose place would be forgotten with the node.
    pub fn awaited_data(&self, node: &Node) -> Option<Directory> {
        if let Some(volume) = self.awaited_volume(node) {
            return Some(Directory::Volume(volume.to_owned()));
        }
        let is_only_here = |binding: &Binding<'_>| match binding.travels {
            true => node.is_unreachable(),
            false => self.nodes().all(|other| other.id == node.id || !binding.allows(other)),
        };
        let bindings = self.jobs_with_files_on(node).flat_map(|job| self.homes(job).all());
        let mut here = bindings.filter(|binding| binding.tie == Tie::Files && binding.node_id == node.id);
        here.find(is_only_here).map(|binding| binding.directory)
    }
}
