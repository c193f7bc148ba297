//! SuccessIsTrue: a deployment is promoted or succeeds only while enough distinct allocations are healthy, and it does
//! not fail while they are.

use std::collections::BTreeSet;

use model::{Deployment, DeploymentStatus, Job, TaskGroup};
use state::State;

use super::{
    Checker, Excuse, PATIENCE_NS, Place, allocs_of, is_canary, is_healthy, is_of, on_every_node, place, takes,
};

impl Checker {
    pub(super) fn claims_are_true(
        &mut self,
        state: &State,
        before: Option<&Deployment>,
        now: &Deployment,
        now_ns: i64,
    ) {
        let Some(job) = state.job_version(&now.job_key(), now.job_create_index, now.job_version) else {
            return;
        };
        let subject = || format!("{} v{}", job.id, job.version);
        let Some(before) = before else {
            if self.deployments_of(job).any(|other| other.status == DeploymentStatus::Failed) {
                self.broken("FailedStaysFailed", "a failed version is deployed again", subject());
            }
            return;
        };
        for (name, group) in now.task_groups.iter().filter(|(_, group)| group.promoted) {
            let canaries = || {
                let allocs = allocs_of(state, job.key())
                    .filter(|alloc| alloc.task_group == *name && is_of(job, alloc));
                let healthy =
                    allocs.filter(|alloc| self.canaries.contains(&alloc.id) && is_healthy(state, alloc));
                healthy.map(|alloc| place(alloc)).collect::<BTreeSet<Place>>().len() as i64
            };
            if before.task_groups.get(name).is_some_and(|earlier| !earlier.promoted)
                && canaries() < group.desired_canaries
            {
                self.broken("SuccessIsTrue", "too few healthy canaries are promoted", subject());
            }
        }
        // A deployment that waits for other regions has made its claim when it became blocked.
        let is_done = |deployment: &Deployment| {
            matches!(deployment.status, DeploymentStatus::Successful | DeploymentStatus::Blocked)
        };
        if is_done(now) {
            self.availability.settle(job);
        }
        // A version that a stop has replaced meanwhile becomes stable without an event of its job.
        if job.stable {
            self.finality.stable.insert(job.id.clone(), Job::clone(job));
        }
        if before.status == now.status {
            return;
        }
        let current = state.job(&job.key()).is_some_and(|stored| version_of(stored) == version_of(job));
        let is_later = self.deployments_of(job).count() > 1;
        // Without `update`, a deployment watches no group and only takes its turn.
        if is_done(now)
            && !is_done(before)
            && !now.task_groups.is_empty()
            && !is_complete(state, job)
            && !Excuse::LaterDeployment.covers(is_later)
            && !Excuse::SupersededSystemJob.covers(!current && on_every_node(job))
        {
            self.broken("SuccessIsTrue", "a deployment succeeds with too few healthy", subject());
        }
        let complete_since = self.lasting.get(&(super::hangs::COMPLETE, job.id.clone()));
        let long_complete = complete_since.is_some_and(|since_ns| now_ns - since_ns > PATIENCE_NS / 2);
        if now.status_description.contains("deadline") && current && long_complete {
            self.broken("SuccessIsTrue", "a deployment fails although all are healthy", subject());
        }
    }

    /// The jobs whose canaries are all healthy and wait for an operator.
    pub(crate) fn waiting_for_promotion(&self, state: &State) -> Vec<String> {
        let running = state.deployments().filter(|deployment| deployment.status == DeploymentStatus::Running);
        running
            .filter(|deployment| waits_for_promotion(state, deployment))
            .map(|deployment| deployment.job_id.clone())
            .collect()
    }
}

fn version_of(job: &Job) -> (u64, u64) {
    (job.create_index, job.version)
}

pub(super) fn waits_for_promotion(state: &State, deployment: &Deployment) -> bool {
    let mut waiting = deployment
        .task_groups
        .iter()
        .filter(|(_, group)| group.desired_canaries > 0 && !group.promoted)
        .peekable();
    waiting.peek().is_some()
        && waiting.all(|(name, group)| {
            let allocs =
                allocs_of(state, deployment.job_key()).filter(|alloc| alloc.deployment_id == deployment.id);
            let healthy = allocs
                .filter(|alloc| alloc.task_group == *name && is_canary(alloc) && is_healthy(state, alloc));
            let places: BTreeSet<Place> = healthy.map(|alloc| place(alloc)).collect();
            !group.auto_promote && places.len() as i64 >= group.desired_canaries
        })
}

/// True if everything that the version asks for runs and is healthy, apart from what an operator holds.
pub(super) fn is_complete(state: &State, job: &Job) -> bool {
    let complete = |group: &TaskGroup| {
        let allocs =
            allocs_of(state, job.key()).filter(|alloc| alloc.task_group == group.name && is_of(job, alloc));
        let healthy: BTreeSet<Place> =
            allocs.filter(|alloc| is_healthy(state, alloc)).map(|alloc| place(alloc)).collect();
        if !on_every_node(job) || group.count == 0 {
            let held =
                allocs_of(state, job.key()).filter(|alloc| alloc.task_group == group.name && alloc.is_held());
            return healthy.len() as i64 >= (group.count - held.count() as i64).max(group.count.min(1));
        }
        let mut nodes = state.nodes().filter(|node| takes(group, node));
        nodes.all(|node| healthy.iter().any(|(_, id)| *id == node.id))
    };
    job.task_groups.iter().all(complete)
}
