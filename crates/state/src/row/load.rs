//! Builds a state from rows. Rows are decoded independently, on any thread ([`DecodedRow`]), and then inserted in bulk.
//!
//! Each table is filled in key order, and all tables share one copy of a job's key. Inserting rows as they arrive, with
//! a search in every index, would take as long as decoding them.

mod jobs;

use std::collections::BTreeMap;
use std::sync::Arc;

use litemap::LiteMap;
use model::id::JobKey;
use model::{Allocation, Deployment, Evaluation, Job, Node, RootKey};
use sorting::{Inserted, SliceOrder};

use self::jobs::Names;
use super::{
    ALLOC, CurrentJob, DEPLOYMENT, EVAL, JOB, JOB_VERSION, META, Meta, NODE, ROOT_KEY, RowError, RowKey,
    SUMMARY, read,
};
use crate::state::State;
use crate::table::Table;
use crate::table::allocs::Allocs;
use crate::table::capacity::Capacity;
use crate::table::jobs::{JobSummary, Tally, VersionKey};

/// A row that was read back and is not in its table yet.
#[derive(Debug)]
pub struct DecodedRow(Decoded);

#[derive(Debug)]
enum Decoded {
    Meta(Box<Meta>),
    Version(VersionKey, Arc<Job>),
    Current(JobKey, CurrentJob),
    Summary(JobKey, Arc<JobSummary>),
    Eval(Arc<Evaluation>),
    Deployment(Arc<Deployment>),
    Node(Arc<Node>),
    Alloc(Arc<Allocation>),
    RootKey(Arc<RootKey>),
    /// A row of a small table, decoded later.
    Other(RowKey, Vec<u8>),
}

impl DecodedRow {
    /// Decodes a row.
    ///
    /// # Errors
    /// The key or value is malformed.
    pub fn decode(key: RowKey, value: &[u8]) -> Result<DecodedRow, RowError> {
        let unknown = || RowError::UnknownKey(key.clone());
        Ok(DecodedRow(match key.tag() {
            META => Decoded::Meta(Box::new(read(&key, value)?)),
            JOB_VERSION => {
                Decoded::Version(key.version_key().ok_or_else(unknown)?, Arc::new(read(&key, value)?))
            }
            JOB => Decoded::Current(key.job_key().ok_or_else(unknown)?, read(&key, value)?),
            SUMMARY => Decoded::Summary(key.job_key().ok_or_else(unknown)?, Arc::new(read(&key, value)?)),
            EVAL => Decoded::Eval(Arc::new(read(&key, value)?)),
            DEPLOYMENT => Decoded::Deployment(Arc::new(read(&key, value)?)),
            NODE => Decoded::Node(Arc::new(read(&key, value)?)),
            ALLOC => Decoded::Alloc(Arc::new(read(&key, value)?)),
            ROOT_KEY => Decoded::RootKey(Arc::new(read(&key, value)?)),
            _ => Decoded::Other(key, value.to_vec()),
        }))
    }
}

/// Decoded rows by table, unsorted.
#[derive(Default)]
struct Rows {
    versions: Vec<(VersionKey, Arc<Job>)>,
    current: Vec<(JobKey, CurrentJob)>,
    summaries: Vec<(JobKey, Arc<JobSummary>)>,
    evals: Vec<Arc<Evaluation>>,
    deployments: Vec<Arc<Deployment>>,
    allocs: Vec<Arc<Allocation>>,
    others: Vec<(RowKey, Vec<u8>)>,
}

impl State {
    /// Builds a state from rows. Their order does not matter.
    ///
    /// # Errors
    /// Rows that cannot be decoded, or that refer to a version of a job that is not there.
    pub fn from_rows(rows: impl Iterator<Item = (RowKey, Vec<u8>)>) -> Result<State, RowError> {
        let decoded: Result<Vec<_>, _> = rows.map(|(key, value)| DecodedRow::decode(key, &value)).collect();
        State::from_decoded(decoded?.into_iter())
    }

    /// Builds a state from rows that were decoded before. Their order does not matter.
    ///
    /// # Errors
    /// As [`State::from_rows`].
    pub fn from_decoded(decoded: impl Iterator<Item = DecodedRow>) -> Result<State, RowError> {
        let mut state = State::new();
        let mut rows = Rows::default();
        for DecodedRow(row) in decoded {
            match row {
                Decoded::Meta(meta) => state.load_meta(*meta),
                Decoded::Version(name, job) => rows.versions.push((name, job)),
                Decoded::Current(key, current) => rows.current.push((key, current)),
                Decoded::Summary(key, summary) => rows.summaries.push((key, summary)),
                Decoded::Eval(eval) => rows.evals.push(eval),
                Decoded::Deployment(deployment) => rows.deployments.push(deployment),
                Decoded::Node(node) => drop(state.nodes.put(node)),
                Decoded::Alloc(alloc) => rows.allocs.push(alloc),
                Decoded::RootKey(key) => drop(state.root_keys.by_id.insert(key.id.clone(), key)),
                Decoded::Other(key, value) => rows.others.push((key, value)),
            }
        }
        state.load_jobs(rows.versions, rows.current, rows.summaries)?;
        let names = Names::of(&state);
        let mut tallies = vec![Tally::default(); names.len()];
        state.load_evals(rows.evals, &names, &mut tallies);
        state.load_deployments(rows.deployments, &names, &mut tallies);
        state.load_allocs(rows.allocs, &names, &mut tallies)?;
        state.capacity =
            Capacity::of(state.nodes().map(|node| &**node), state.allocs().map(|alloc| &**alloc));
        // The few purged jobs without versions were already tallied while loading.
        for (number, tally) in tallies.into_iter().enumerate() {
            state.jobs.change(names.key(number), |record| record.tally = tally);
        }
        rows.others.order_by(|(one, _), (other, _)| one.cmp(other));
        for (key, value) in rows.others {
            state.load_other(key, &value)?;
        }
        state.csi = Arc::new(state.reindexed_csi());
        for quota in state.cluster.quotas.clone().names() {
            state.recount_quota(quota);
        }
        Ok(state)
    }

    fn load_meta(&mut self, meta: Meta) {
        self.index = meta.index;
        self.tenure = meta.tenure;
        self.feature_level = meta.feature_level;
        self.restored_index = meta.restored_index;
        self.epoch = meta.epoch;
        self.former_clusters = Arc::new(meta.former_clusters.into_iter().inserted());
        self.room_freed = meta.room_freed.into_iter().collect();
        // Below its feature level a table is not listed, and only a restore changes its index.
        self.table_index = [meta.restored_index; Table::ALL.len()];
        for (number, &index) in meta.table_index.iter().enumerate().take(Table::ALL.len()) {
            self.table_index[number] = index;
        }
    }

    fn load_evals(&mut self, evals: Vec<Arc<Evaluation>>, names: &Names, tallies: &mut [Tally]) {
        let mut of_jobs = Vec::with_capacity(evals.len());
        for eval in &evals {
            let Some(number) = names.number(&eval.namespace, &eval.job_id) else {
                // The job was purged and has no versions left.
                self.jobs.note_eval(&eval.job_key(), None, Some(eval));
                continue;
            };
            tallies[number].evals += 1;
            tallies[number].evals_live += u64::from(!eval.terminal());
            of_jobs.push((number, eval.id, eval.create_index));
        }
        by_job(of_jobs, |number, evals| {
            self.jobs.change(names.key(number), |record| record.evals = evals);
        });
        self.evals.load(evals);
    }

    fn load_deployments(&mut self, all: Vec<Arc<Deployment>>, names: &Names, tallies: &mut [Tally]) {
        let mut of_jobs = Vec::with_capacity(all.len());
        for deployment in &all {
            let Some(number) = names.number(&deployment.namespace, &deployment.job_id) else {
                self.jobs.note_deployment(&deployment.job_key(), None, Some(deployment));
                continue;
            };
            tallies[number].deployments_active += u64::from(deployment.status.active());
            of_jobs.push((number, deployment.id, deployment.create_index));
        }
        by_job(of_jobs, |number, deployments| {
            self.jobs.change(names.key(number), |record| record.deployments = deployments);
        });
        self.deployments.load(all);
    }

    fn load_allocs(
        &mut self,
        mut all: Vec<Arc<Allocation>>,
        names: &Names,
        tallies: &mut [Tally],
    ) -> Result<(), RowError> {
        let mut resources = BTreeMap::new();
        for alloc in &mut all {
            // Every job with a version is in `names`.
            let number = names.number(&alloc.namespace, &alloc.job_id);
            let version = |number: usize| {
                self.jobs.version(names.key(number), alloc.job_create_index, alloc.job_version)
            };
            let Some((number, job)) = number.and_then(|number| Some((number, version(number)?))) else {
                return Err(RowError::Dangling(RowKey::alloc(alloc)));
            };
            let own = Arc::make_mut(alloc);
            own.job = job.clone();
            let group = job.task_groups.iter().position(|group| group.name == own.task_group);
            let first = resources.entry((number, own.job_version, group));
            let first = first.or_insert_with(|| own.resources.tasks.clone());
            own.resources.tasks.share_with(first);
            tallies[number].allocs += 1;
            tallies[number].allocs_live += u64::from(!alloc.terminal());
        }
        self.allocs = Allocs::load(all);
        Ok(())
    }
}

/// Groups (job number, id, create index) by job and calls `take` for each job.
fn by_job<I: Ord + Copy>(mut rows: Vec<(usize, I, u64)>, mut take: impl FnMut(usize, LiteMap<I, u64>)) {
    rows.sort_unstable();
    for mine in rows.chunk_by(|(one, ..), (other, ..)| one == other) {
        take(mine[0].0, mine.iter().map(|(_, id, create_index)| (*id, *create_index)).collect());
    }
}
