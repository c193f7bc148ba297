//! Loads jobs with their versions and summaries, and indexes job keys for loading the other tables.

use std::sync::Arc;

use imbl::OrdSet;
use model::Job;
use model::id::JobKey;
use sorting::SliceOrder;

use crate::row::{CurrentJob, RowError, RowKey};
use crate::state::State;
use crate::table::job_links::JobLinks;
use crate::table::jobs::{JobEntry, JobSummary, Record, VersionKey, follows_nodes};

impl State {
    pub(super) fn load_jobs(
        &mut self,
        mut versions: Vec<(VersionKey, Arc<Job>)>,
        mut current: Vec<(JobKey, CurrentJob)>,
        mut summaries: Vec<(JobKey, Arc<JobSummary>)>,
    ) -> Result<(), RowError> {
        // Rows from storage are already sorted, so this takes linear time.
        versions.order_by(|(one, _), (other, _)| one.cmp(other));
        current.order_by(|(one, _), (other, _)| one.cmp(other));
        summaries.order_by(|(one, _), (other, _)| one.cmp(other));
        share_between(&mut versions);
        let mut known = versions.iter().peekable();
        let mut summaries = summaries.into_iter().peekable();
        let mut entries = Vec::with_capacity(current.len());
        for (key, CurrentJob { create_index, version }) in current {
            let wanted = (&key, create_index, version);
            while known
                .next_if(|((key, incarnation, version), _)| (key, *incarnation, *version) < wanted)
                .is_some()
            {}
            let found = known
                .peek()
                .filter(|((key, incarnation, version), _)| (key, *incarnation, *version) == wanted);
            let Some(((shared, _, _), job)) = found else {
                return Err(RowError::Dangling(RowKey::job(&key)));
            };
            let summary = match summaries.peek() {
                Some((of, _)) if *of < key => return Err(RowError::Dangling(RowKey::summary(of))),
                Some((of, _)) if *of == key => summaries.next().map(|(_, summary)| summary),
                _ => None,
            };
            entries
                .push((shared.clone(), JobEntry { job: job.clone(), summary: summary.unwrap_or_default() }));
        }
        if let Some((of, _)) = summaries.next() {
            return Err(RowError::Dangling(RowKey::summary(&of)));
        }
        // A queue grows fastest at its end.
        let mut linked: Vec<_> = entries.iter().filter(|(_, entry)| JobLinks::concern(&entry.job)).collect();
        linked.order_by_key(|(_, entry)| entry.job.hold.as_ref().map(|hold| hold.queued_index));
        linked.into_iter().for_each(|(key, entry)| self.jobs.relink(key, None, Some(&entry.job)));
        let on_every_node = entries.iter().filter(|(_, entry)| follows_nodes(&entry.job));
        self.jobs.on_every_node = on_every_node.map(|(key, _)| key.clone()).collect();
        let with_plugins = entries.iter().filter(|(_, entry)| entry.job.runs_csi_plugin());
        self.jobs.with_plugins = with_plugins.map(|(key, _)| key.clone()).collect();
        let scaled = entries.iter().filter(|(_, entry)| entry.job.scaling_policies().next().is_some());
        self.jobs.scaled = scaled.map(|(key, _)| key.clone()).collect();
        extend_sorted(
            &mut self.jobs.by_change,
            entries.iter().map(|(key, entry)| (entry.job.modify_index, key.clone())),
        );
        self.jobs.count = entries.len();
        let mut entries = entries.into_iter().peekable();
        for mine in versions.chunk_by(|((one, ..), _), ((other, ..), _)| one == other) {
            let key = &mine[0].0.0;
            let entry = entries.next_if(|(of, _)| of == key).map(|(_, entry)| entry);
            let versions = mine.iter().map(|(_, job)| job.clone()).collect();
            self.jobs.records.insert(key.clone(), Arc::new(Record::of(entry, versions)));
        }
        Ok(())
    }
}

/// Makes the versions of a job share one copy of its key, and of each group that stays the same.
fn share_between(versions: &mut [(VersionKey, Arc<Job>)]) {
    for at in 1..versions.len() {
        if let [((known, ..), before), ((key, ..), job)] = &mut versions[at - 1..=at]
            && key == known
        {
            key.clone_from(known);
            Arc::make_mut(job).task_groups.share_with(&before.task_groups);
        }
    }
}

/// The sorted keys of all jobs, including purged ones, with a hash index. The hash is unseeded and never affects order.
pub(super) struct Names {
    keys: Vec<JobKey>,
    by_hash: Vec<(u64, u32)>,
}

impl Names {
    pub(super) fn of(state: &State) -> Names {
        let keys: Vec<JobKey> = state.jobs.records.keys().cloned().collect();
        let hashes = keys.iter().map(|key| hash(key.namespace(), key.id()));
        let mut by_hash: Vec<(u64, u32)> = hashes.zip(0..).collect();
        by_hash.sort_unstable();
        Names { keys, by_hash }
    }

    pub(super) fn len(&self) -> usize {
        self.keys.len()
    }

    pub(super) fn key(&self, number: usize) -> &JobKey {
        &self.keys[number]
    }

    /// A job's position in `keys`; `None` if it has no record.
    pub(super) fn number(&self, namespace: &str, id: &str) -> Option<usize> {
        let hash = hash(namespace, id);
        let first = self.by_hash.partition_point(|(other, _)| *other < hash);
        let same = self.by_hash[first..].iter().take_while(|(other, _)| *other == hash);
        same.map(|(_, number)| *number as usize)
            .find(|number| self.keys[*number].namespace() == namespace && self.keys[*number].id() == id)
    }
}

/// Sorts entries, then inserts them.
fn extend_sorted<T: Ord + Clone>(set: &mut OrdSet<T>, entries: impl Iterator<Item = T>) {
    let mut entries: Vec<T> = entries.collect();
    entries.sort_unstable();
    set.extend(entries);
}

/// FNV-1a.
fn hash(namespace: &str, id: &str) -> u64 {
    let bytes = namespace.bytes().chain([0]).chain(id.bytes());
    bytes.fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}
