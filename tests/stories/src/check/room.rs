//! PriorityComesFirst and PreferencesCount: who gets free room, and where.

use std::collections::BTreeMap;

use model::{Job, Node, Plan, TaskGroup, Trigger};
use state::State;

use super::{Checker, Excuse, allocs_of, on_every_node, takes};

impl Checker {
    pub(super) fn priority_comes_first(&mut self, state: &State, plan: &Plan) {
        let Some(own) = state.job(&plan.job).filter(|_| !plan.placements.is_empty()) else { return };
        let waiting =
            state.evals().filter(|eval| eval.triggered_by == Trigger::QueuedAllocs && !eval.terminal());
        for eval in waiting.filter(|eval| eval.priority > own.priority && eval.job_id != own.id) {
            // The job's priority may have been lowered since it began to wait.
            let comes_first = |job: &Job| job.priority > own.priority && is_new_and_free(state, job);
            let Some(job) = state.job(&eval.job_key()).filter(|job| comes_first(job)) else {
                continue;
            };
            let mut nodes = plan.placements.iter().filter_map(|placement| state.node(placement.node_id));
            if nodes.any(|node| {
                takes(&job.task_groups[0], node) && free_cpu(state, node) >= cpu(&job.task_groups[0])
            }) && !Excuse::DoesNotFitQuota.covers(is_over_quota(state, job, 1))
                && !Excuse::AwaitsInventories.covers(state.awaits_nodes())
            {
                let subject = format!("{} before {}", own.id, job.id);
                self.broken("PriorityComesFirst", "a lower priority takes the room", subject);
            }
        }
    }

    pub(super) fn preferences_count(&mut self, state: &State, plan: &Plan) {
        let Some(job) = state.job(&plan.job).filter(|job| is_new_and_free(state, job)) else { return };
        let group = &job.task_groups[0];
        let chosen: Vec<_> =
            plan.placements.iter().filter_map(|placement| state.node(placement.node_id)).collect();
        let ready = || state.nodes().filter(|node| takes(group, node));
        let Some(first) = chosen.first() else { return };
        if group.spreads.is_empty() {
            let is_liked =
                |node: &Node| group.affinities.iter().any(|affinity| affinity.r_target == node.name);
            let load = |node: &Node| {
                let allocs = state.allocs_of_node(node.id).filter(|alloc| alloc.occupies());
                (node.resources.cpu_shares, free_cpu(state, node), allocs.count())
            };
            let preempts = !plan.placements[0].preempted.is_empty();
            if !is_liked(first)
                && !preempts
                && ready().any(|node| is_liked(node) && load(node) == load(first))
            {
                self.broken("PreferencesCount", "an equal node that is liked loses", job.id.clone());
            }
        } else if group.affinities.is_empty()
            && ready().all(|node| free_cpu(state, node) >= cpu(group) * group.count)
            && !is_over_quota(state, job, group.count)
        {
            let target = group.spreads[0].spread_target.first().map(|target| &target.value);
            // With one target of 50 %, the other racks together are the other half.
            let part = |node: &Node| {
                Some(node.meta["rack"].clone()).filter(|rack| target.is_none_or(|target| target == rack))
            };
            let mut counts: BTreeMap<_, i64> = ready().map(|node| (part(node), 0)).collect();
            chosen.iter().for_each(|node| *counts.entry(part(node)).or_default() += 1);
            if counts
                .values()
                .max()
                .zip(counts.values().min())
                .is_some_and(|(most, fewest)| most - fewest > 1)
            {
                self.broken("PreferencesCount", "a spread misses its targets", job.id.clone());
            }
        }
    }
}

/// True if nothing binds the job to its nodes, and a node that takes work has room for one more of its allocations.
pub(super) fn surely_fits_elsewhere(state: &State, job: &Job) -> bool {
    let group = &job.task_groups[0];
    let is_bound = !group.volumes.is_empty() || group.ephemeral_disk.sticky || !group.constraints.is_empty();
    !is_bound
        && !is_over_quota(state, job, 1)
        && state.nodes().any(|node| takes(group, node) && free_cpu(state, node) >= cpu(group))
}

/// True if the job has yet to start, waits for nothing but room, and may have it on any node.
fn is_new_and_free(state: &State, job: &Job) -> bool {
    let [group] = Vec::from_iter(&job.task_groups)[..] else { return false };
    !(job.stop || on_every_node(job))
        && (job.version == 0 && job.hold.is_none() && job.rollout_id.is_nil())
        && (group.count > 0 && group.constraints.is_empty() && group.volumes.is_empty())
        && allocs_of(state, job.key()).next().is_none()
        && state
            .deployments_of_job(&job.key())
            .all(|deployment| deployment.status == model::DeploymentStatus::Running)
}

/// True if the quota of the job's namespace does not allow this many more of its allocations.
fn is_over_quota(state: &State, job: &Job, more: i64) -> bool {
    let Some(limit) = state.quota_of(&job.namespace).and_then(|quota| quota.limits.get(model::quota::CPU))
    else {
        return false;
    };
    let used: i64 =
        state.allocs().filter(|alloc| alloc.occupies()).map(|alloc| cpu(&alloc.job.task_groups[0])).sum();
    used + more * cpu(&job.task_groups[0]) > *limit
}

fn cpu(group: &TaskGroup) -> i64 {
    group.tasks[0].resources.cpu
}

fn free_cpu(state: &State, node: &Node) -> i64 {
    let allocs = state.allocs_of_node(node.id).filter(|alloc| alloc.occupies());
    node.resources.cpu_shares - allocs.map(|alloc| cpu(&alloc.job.task_groups[0])).sum::<i64>()
}
