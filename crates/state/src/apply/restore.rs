//! Replaces the state with a saved snapshot.

use std::sync::Arc;

use model::id::Seed;
use model::{Allocation, Job, JobKey, Namespace, RootKey};

use super::Tx;
use crate::Rule;
use crate::command::restore::{Kept, RestorePart, RestoreStep, RestoredRow, chain};
use crate::outcome::answer::Answer;
use crate::outcome::{Outcome, Refusal};
use crate::row::RowKey;
use crate::state::State;
use crate::table::Table;

/// How far the index jumps past the highest known one. The source cluster may have advanced after the snapshot was
/// saved, and none of its indexes may be reused.
const INDEX_JUMP: u64 = 1_000_000_000;
/// The index also rises with the time, so that new servers do not repeat the indexes of an earlier restore of the same
/// backup. It stays below 2^53, which JSON readers can hold.
const NS_PER_INDEX: u64 = 10_000;

impl Tx<'_> {
    pub(super) fn restore(&mut self, step: &RestoreStep) -> Outcome {
        let done = match step {
            RestoreStep::Begin { id } => {
                self.discard_restore();
                self.keep_part(*id, 0, &[]);
                Ok(())
            }
            RestoreStep::Part { id, number, rows } => self.take_part(*id, *number, rows),
            RestoreStep::Commit { id, parts, digest, kept } => self.finish_restore(*id, *parts, digest, kept),
            RestoreStep::Abandon { id } => {
                if self.restoring(*id) {
                    self.discard_restore();
                }
                Ok(())
            }
        };
        match done {
            Ok(()) => Outcome::Operated(Answer::Done),
            Err(refusal) => Outcome::Refused(refusal),
        }
    }

    /// True if `id` is the restore in progress. `Begin` writes part 0 to record it.
    fn restoring(&self, id: Seed) -> bool {
        self.state.restore.get(&0).is_some_and(|part| part.id == Some(id))
    }

    pub(super) fn discard_restore(&mut self) {
        for number in std::mem::take(&mut self.state.restore).keys() {
            self.dirty.push(RowKey::restore_part(*number));
        }
    }

    fn keep_part(&mut self, id: Seed, number: u64, rows: &[RestoredRow]) {
        self.state.restore.insert(number, Arc::new(RestorePart { id: Some(id), rows: rows.to_vec() }));
        self.dirty.push(RowKey::restore_part(number));
    }

    fn take_part(&mut self, id: Seed, number: u64, rows: &[RestoredRow]) -> Result<(), Refusal> {
        if !self.restoring(id) {
            return Err(Refusal::RestoreInterrupted);
        }
        self.keep_part(id, number, rows);
        Ok(())
    }

    fn finish_restore(&mut self, id: Seed, parts: u64, digest: &[u8], kept: &Kept) -> Result<(), Refusal> {
        if !self.restoring(id) {
            return Err(Refusal::RestoreInterrupted);
        }
        let restored = restored_state(self.state, parts, digest);
        let mut restored = restored.map_err(|why| {
            self.discard_restore();
            Refusal::RestoreRefused { why }
        })?;
        let takes_over = self.has_rule(Rule::RestoresTakeOver);
        let by_clock = if takes_over { self.now_ns.unsigned_abs() / NS_PER_INDEX } else { 0 };
        let index = self.index.max(restored.index).saturating_add(INDEX_JUMP).max(by_clock);
        let saved_index = std::mem::replace(&mut restored.index, index);
        restored.restored_index = index;
        restored.table_index = [index; Table::ALL.len()];
        restored.epoch = Some(id);
        // Fence off pending commands, which are based on the replaced state.
        restored.tenure = self.state.tenure.max(restored.tenure).saturating_add(1);
        // The level belongs to the servers that run now, not to those that saved the snapshot.
        let saved_level = std::mem::replace(&mut restored.feature_level, self.state.feature_level);
        restored.restore.clear();
        // A copy of another cluster must not claim that one's place in its federation.
        restored.cluster.regions = self.state.cluster.regions.clone();
        restored.cluster.followed = self.state.cluster.followed.clone();
        Arc::make_mut(&mut restored.former_clusters).extend(self.state.former_clusters.iter().cloned());
        let keys: Vec<Arc<RootKey>> = self.state.root_keys().cloned().collect();
        let replaced = std::mem::replace(self.state, restored);
        self.index = index;
        self.replaced = true;
        self.dirty.clear();
        self.keep_root_keys(keys, kept);
        self.keep_membership(&replaced, saved_index);
        self.ensure_built_ins();
        self.keep_of_present(&replaced, kept);
        self.adapt_rows(saved_level);
        if takes_over {
            self.begin_takeover(&replaced, saved_index);
        }
        Ok(())
    }

    fn keep_of_present(&mut self, replaced: &State, kept: &Kept) {
        if kept.access {
            self.state.acl = replaced.acl.clone();
            self.state.mesh = replaced.mesh.clone();
            self.state.cluster.sentinel_policies = replaced.cluster.sentinel_policies.clone();
        }
        for key in &kept.stopped_jobs {
            self.keep_stopped_job(replaced, key);
        }
        for namespace in &kept.new_variables_in {
            for variable in replaced.variables_with_prefix(Some(namespace), "") {
                self.ensure_namespace(namespace);
                if self.state.variable(namespace, &variable.path).is_none() {
                    self.state.variables.put(variable.clone());
                }
            }
        }
    }

    fn keep_stopped_job(&mut self, replaced: &State, key: &JobKey) {
        // One that has started since the leader chose it is taken over from its nodes.
        let Some(job) = replaced.job(key).filter(|job| job.stop && self.state.job(key).is_none()) else {
            return;
        };
        self.ensure_namespace(&job.namespace);
        self.put_job(Job::clone(job));
        self.sync_summary_groups(key);
        self.keep_submission(key, replaced.job_submission(key, job.version).map(|source| &**source));
        for alloc in replaced.allocs_of_job(key).filter(|alloc| alloc.job_create_index == job.create_index) {
            self.state.jobs.put_version(key, Arc::clone(&alloc.job));
            self.put_alloc(Allocation::clone(alloc), false);
        }
    }

    /// Makes a namespace that the backup lacks, without its rules.
    pub(super) fn ensure_namespace(&mut self, name: &str) {
        if !self.state.has_namespace(name) {
            // Only a namespace with a quota can be refused.
            let _ = self.put_namespace(&Namespace { name: name.to_owned(), ..Namespace::default() });
        }
    }

    /// Keeps the cluster's existing keys and its active key, because the servers may lack the secrets of the snapshot's
    /// keys.
    fn keep_root_keys(&mut self, own: Vec<Arc<RootKey>>, kept: &Kept) {
        if own.iter().any(|key| key.active) {
            let saved: Vec<Arc<RootKey>> = self.state.root_keys().cloned().collect();
            for key in &saved {
                let mut retired = self.retired(key);
                // An operator removes a key that was stolen, and a thief can sign any identity with it.
                retired.only_decrypts |=
                    kept.access && !own.iter().any(|own| own.id == key.id && !own.only_decrypts);
                self.state.root_keys.by_id.insert(key.id.clone(), Arc::new(retired));
            }
        }
        for key in own {
            let known = self.state.root_keys.by_id.contains_key(&key.id);
            if !known || key.active || key.is_prepublished() {
                self.state.root_keys.by_id.insert(key.id.clone(), key);
            }
        }
    }
}

/// Verifies the uploaded parts and builds a state from them.
fn restored_state(now: &State, parts: u64, digest: &[u8]) -> Result<State, String> {
    let all_there = now.restore.keys().copied().eq(0..parts);
    if !all_there {
        return Err(format!("{} of {parts} parts have arrived", now.restore.len()));
    }
    let sum = now.restore.values().fold(Vec::new(), |before, part| chain(&before, &part.rows));
    if sum != digest {
        return Err("the digest of the parts does not match".to_owned());
    }
    let rows = now.restore.values().flat_map(|part| &part.rows);
    let state = State::from_rows(rows.map(|row| (row.key(), row.value().to_vec())));
    let state = state.map_err(|error| error.to_string())?;
    state.check_rows()?;
    Ok(state)
}
