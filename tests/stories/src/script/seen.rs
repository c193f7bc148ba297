//! A job of a script at one moment. Statuses are the API's words.

use std::fmt;
use std::sync::Arc;

use model::id::JobKey;
use model::{AllocId, Deployment, Job};
use state::State;

/// A job with its deployments, and its allocations, oldest first.
pub struct Seen {
    pub job: Arc<Job>,
    pub allocs: Vec<Alloc>,
    /// Why it needs attention, if it does.
    pub condition: Option<model::condition::Conditions>,
    /// What `job explain` says that it waits for.
    pub waits: String,
    deployments: Vec<Arc<Deployment>>,
}

/// What tests ask about an allocation.
#[derive(Debug)]
pub struct Alloc {
    pub id: AllocId,
    pub name: String,
    pub node: String,
    pub version: u64,
    pub desired: &'static str,
    pub status: &'static str,
    pub healthy: Option<bool>,
}

impl Seen {
    pub(super) fn new(state: &State, id: &str) -> Seen {
        let key = JobKey::new("default", id);
        let job = state.job(&key).unwrap_or_else(|| panic!("there is no job {id}")).clone();
        let mut allocs: Vec<_> = state.allocs_of_job(&key).collect();
        allocs.sort_by_key(|alloc| (alloc.create_index, alloc.name.clone()));
        let allocs = allocs.into_iter().map(|alloc| Alloc {
            id: alloc.id,
            name: alloc.name.clone(),
            node: alloc.node_name.clone(),
            version: alloc.job_version,
            desired: alloc.desired_status.as_str(),
            status: alloc.client_status.as_str(),
            healthy: alloc.deployment_status.and_then(|status| status.healthy),
        });
        Seen {
            condition: scheduler::explain::job_condition(state, &job),
            waits: Vec::from_iter(
                scheduler::explain::notices(state, &job).into_iter().map(|notice| notice.text),
            )
            .join(" "),
            job,
            allocs: allocs.collect(),
            deployments: state.deployments_of_job(&key).cloned().collect(),
        }
    }

    /// The allocations that run and are meant to.
    pub fn live(&self) -> Vec<&Alloc> {
        self.allocs.iter().filter(|alloc| alloc.desired == "run" && alloc.status == "running").collect()
    }

    /// The live allocations of one version.
    pub fn live_of(&self, version: u64) -> Vec<&Alloc> {
        self.live().into_iter().filter(|alloc| alloc.version == version).collect()
    }

    /// The live allocations of one version that were found healthy.
    pub fn healthy(&self, version: u64) -> Vec<&Alloc> {
        self.live_of(version).into_iter().filter(|alloc| alloc.healthy == Some(true)).collect()
    }

    /// The id of each live allocation.
    pub fn live_ids(&self) -> Vec<AllocId> {
        self.live().iter().map(|alloc| alloc.id).collect()
    }

    /// The node of each live allocation, in ascending order.
    pub fn nodes(&self) -> Vec<&str> {
        let mut nodes: Vec<_> = self.live().into_iter().map(|alloc| alloc.node.as_str()).collect();
        nodes.sort_unstable();
        nodes
    }

    /// The kind of its worst condition; empty if it needs no attention.
    pub fn needs(&self) -> &'static str {
        self.condition.as_ref().map_or("", |condition| condition.kind.as_str())
    }

    /// The names of the allocations that the servers have stopped, oldest first.
    pub fn stopped(&self) -> Vec<&str> {
        let stopped = self.allocs.iter().filter(|alloc| alloc.desired != "run" && alloc.status != "lost");
        stopped.map(|alloc| alloc.name.as_str()).collect()
    }

    /// The number of allocations with this client status.
    pub fn count(&self, status: &str) -> usize {
        self.allocs.iter().filter(|alloc| alloc.status == status).count()
    }

    /// The status of a version's newest deployment; empty if it has none.
    pub fn deployment(&self, version: u64) -> &'static str {
        let own = self.deployments.iter().filter(|deployment| deployment.job_version == version);
        own.max_by_key(|deployment| deployment.create_index).map_or("", |newest| newest.status.as_str())
    }
}

impl fmt::Debug for Seen {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Alloc { name, node, version, desired, status, healthy, .. } in &self.allocs {
            write!(out, "\n{name} on {node}, version {version}, {desired}/{status}, healthy: {healthy:?}")?;
        }
        write!(out, "\nneeds {:?}; {}", self.needs(), self.waits)?;
        self.deployments.iter().try_for_each(|deployment| {
            write!(
                out,
                "\ndeployment of version {}: {}",
                deployment.job_version, deployment.status_description
            )
        })
    }
}
