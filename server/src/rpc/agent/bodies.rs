//! Sends an agent the allocations that it asks for, and the jobs that it lacks for them.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::{Arc, LazyLock};

use bytes::Bytes;
use model::codec::encode;
use model::id::{AllocId, JobKey, NodeId};
use model::{Allocation, Job};
use proto::parts::parts;
use proto::v1::{Bodies, Want};
use sorting::{Inserted, SliceOrder};
use state::State;

use super::encoded_jobs::EncodedJobs;

static ENCODED_JOBS: LazyLock<EncodedJobs> = LazyLock::new(EncodedJobs::default);

/// The versions of jobs that one session has been sent. An agent keeps a version while an allocation has it.
#[derive(Default)]
pub(super) struct SentJobs {
    /// By the hash of a version, the last allocation that was sent for it. An agent asks for a job that it lacks, so two
    /// equal hashes do no harm.
    holders: BTreeMap<u64, AllocId>,
}

enum Body {
    Job(Arc<Job>),
    Alloc(Arc<Allocation>),
}

impl SentJobs {
    /// Those of the requested jobs and allocations that belong to this node. Each message is encoded when it is taken.
    pub(super) fn answer(
        &mut self,
        state: &State,
        node: NodeId,
        want: &Want,
    ) -> Box<dyn Iterator<Item = Bodies> + Send> {
        let mut bodies = wanted_jobs(state, node, want);
        let ids: BTreeSet<AllocId> = want.alloc_ids.iter().filter_map(|id| id.parse().ok()).inserted();
        let mut allocs = Vec::from_iter(ids.into_iter().filter_map(|id| state.alloc_on(node, id)));
        // A successor looks for its predecessor when it arrives.
        allocs.order_by_key(|alloc| alloc.create_index);
        let holds = |id: AllocId, version: u64| {
            state.alloc_on(node, id).is_some_and(|alloc| hash(&alloc.job) == version)
        };
        for alloc in allocs {
            let version = hash(&alloc.job);
            if !self.holders.insert(version, alloc.id).is_some_and(|holder| holds(holder, version)) {
                bodies.push(Body::Job(alloc.job.clone()));
            }
            bodies.push(Body::Alloc(alloc.clone()));
        }
        // Each allocation holds one version, so this removes at least half of them.
        if self.holders.len() > 2 * state.desired_allocs(node).count() {
            self.holders.retain(|version, holder| holds(*holder, *version));
        }
        let encoded = bodies.into_iter().map(|body| match &body {
            Body::Job(job) => (ENCODED_JOBS.of(job), body),
            Body::Alloc(alloc) => (encode(&**alloc).into(), body),
        });
        Box::new(parts(encoded, |(bytes, _)| bytes.len()).map(message))
    }
}

fn wanted_jobs(state: &State, node: NodeId, want: &Want) -> Vec<Body> {
    if want.jobs.is_empty() {
        return Vec::new();
    }
    let here: BTreeSet<_> = state.allocs_of_node(node).map(|alloc| alloc.job_key()).inserted();
    let versions =
        want.jobs.iter().map(|job| (JobKey::new(&job.namespace, &job.job_id), job.create_index, job.version));
    let versions: BTreeSet<_> = versions.filter(|(key, ..)| here.contains(key)).inserted();
    let jobs = versions
        .iter()
        .filter_map(|(key, incarnation, version)| state.job_version(key, *incarnation, *version));
    jobs.cloned().map(Body::Job).collect()
}

fn hash(job: &Job) -> u64 {
    let version = (&job.namespace, &job.id, job.create_index, job.version, job.job_modify_index);
    BuildHasherDefault::<DefaultHasher>::default().hash_one(version)
}

fn message(part: Vec<(Bytes, Body)>) -> Bodies {
    let mut message = Bodies::default();
    for (bytes, body) in part {
        match body {
            Body::Job(_) => message.jobs.push(bytes),
            Body::Alloc(_) => message.allocs.push(bytes),
        }
    }
    message
}
