//! Says when data passes from one group of a job to another, as it does when a group is renamed.
//!
//! Two groups share data only if a version of the job runs both on it. Otherwise their allocations write it in turn.
//! The client agent enforces that on its node, and the servers do between nodes.

use std::collections::BTreeSet;

use super::Allocation;
use crate::job::{Data, Store, TaskGroup};

impl Allocation {
    /// The data that it must not write before `former` has ended, in words.
    pub fn data_taken_from(&self, former: &Allocation) -> Option<String> {
        let is_other_group = self.task_group != former.task_group
            && (&self.namespace, &self.job_id) == (&former.namespace, &former.job_id);
        // A canary is meant to write beside an older version. The job may also keep `former` until the promotion.
        if !is_other_group || self.is_canary() {
            return None;
        }
        let is_in_reach = |data: &Data<'_>| {
            self.node_id == former.node_id || data.travels() && former.is_only_writer_of(data)
        };
        let runs = |group: &&TaskGroup| group.count > 0;
        let shared_before = self.data_in(former.job.group(&self.task_group).filter(runs));
        let shared_now = former.data_in(self.job.group(&former.task_group).filter(runs));
        let wanted = self.data_in(self.group());
        let held = former.group()?.exclusive_data().filter(is_in_reach).map(|data| former.name_of(&data));
        held.filter(|name| wanted.contains(name))
            .find(|name| !shared_before.contains(name) && !shared_now.contains(name))
    }

    /// The names of what it writes or would write as a member of this group.
    pub fn data_in(&self, group: Option<&TaskGroup>) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        names.extend(group.into_iter().flat_map(TaskGroup::exclusive_data).map(|data| self.name_of(&data)));
        names
    }

    /// The names of the data that other nodes can reach too, and that no other allocation of its group writes.
    pub fn own_travelling_data(&self) -> impl Iterator<Item = String> {
        let all = self.group().into_iter().flat_map(TaskGroup::exclusive_data);
        all.filter(|data| data.travels() && self.is_only_writer_of(data)).map(|data| self.name_of(&data))
    }

    /// Data that several allocations of a group write at once can bear one more writer.
    fn is_only_writer_of(&self, data: &Data<'_>) -> bool {
        !self.job.kind.runs_on_every_node()
            && (is_per_alloc(data) || self.group().is_some_and(|group| group.count <= 1))
    }

    fn name_of(&self, data: &Data<'_>) -> String {
        match data.store {
            _ if is_per_alloc(data) => format!("{data} of index {}", self.index().unwrap_or(0)),
            Store::HostPath { path } if path.len() > 1 => {
                Data { store: Store::HostPath { path: path.trim_end_matches('/') }, ..*data }.to_string()
            }
            _ => data.to_string(),
        }
    }
}

impl TaskGroup {
    /// The volumes and paths that it writes, unless the job allows them many writers.
    pub fn exclusive_data(&self) -> impl Iterator<Item = Data<'_>> {
        self.data().into_iter().filter(|data| {
            data.is_written && !data.allows_many_writers() && !matches!(data.store, Store::Disk { .. })
        })
    }
}

fn is_per_alloc(data: &Data<'_>) -> bool {
    matches!(data.store, Store::HostVolume { request, .. } | Store::CsiVolume { request, .. } if request.per_alloc)
}
