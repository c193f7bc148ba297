//! What is due for one running deployment. Its counters only say when to look; the allocations decide.

use model::deployment::{Deployment, DeploymentStatus, DeploymentStatusUpdate, SUCCEEDED};
use scheduler::stops::serves;
use state::State;

use super::DeploymentEffect;

/// True if the counters leave room for a verdict before any deadline. They are never lower than the truth.
pub(super) fn may_be_due(deployment: &Deployment) -> bool {
    may_succeed(deployment)
        || has_failed(deployment)
        || may_promote(deployment)
        || at_risk(deployment).next().is_some()
}

/// `overdue` tells for each group, in their order, whether its progress deadline has passed.
pub(super) fn verdict(
    state: &State,
    deployment: &Deployment,
    overdue: impl Iterator<Item = bool>,
) -> Option<DeploymentEffect> {
    let end = |status, description: &str| {
        let update =
            DeploymentStatusUpdate { id: deployment.id, status, description: description.to_owned() };
        Some(DeploymentEffect::End { update, stable: status == DeploymentStatus::Successful })
    };
    if may_succeed(deployment) && state.is_rolled_out(deployment) {
        return end(DeploymentStatus::Successful, SUCCEEDED);
    }
    if has_failed(deployment) || has_caused_an_outage(state, deployment) {
        return end(DeploymentStatus::Failed, "Failed due to unhealthy allocations");
    }
    let mut late = deployment.task_groups.iter().zip(overdue).filter(|(_, overdue)| *overdue).peekable();
    if late.peek().is_some() {
        let progress = state.reported_progress(deployment);
        // Healthy canaries wait for their promotion without a deadline.
        let lacks = late.any(|((name, group), _)| match group.awaits_promotion() {
            true => progress.of(name).canaries < group.desired_canaries,
            false => progress.of(name).all < group.desired_total,
        });
        if lacks {
            return end(DeploymentStatus::Failed, "Failed due to progress deadline");
        }
    }
    let progress = may_promote(deployment).then(|| state.progress(deployment))?;
    let mut waiting = deployment.task_groups.iter().filter(|(_, group)| group.awaits_promotion());
    let healthy = waiting.all(|(name, group)| progress.of(name).canaries >= group.desired_canaries);
    healthy.then_some(DeploymentEffect::Promote(deployment.id))
}

pub(super) fn may_succeed(deployment: &Deployment) -> bool {
    deployment
        .task_groups
        .values()
        .all(|group| !group.awaits_promotion() && group.healthy_allocs >= group.desired_total)
}

/// Without a progress deadline or replacements, the first unhealthy allocation fails the deployment.
fn has_failed(deployment: &Deployment) -> bool {
    let mut groups = deployment.task_groups.values();
    groups.any(|group| group.unhealthy_allocs > 0 && (group.progress_deadline_ns == 0 || group.fails_at_once))
}

/// The groups with `auto_revert` that have had an unhealthy allocation.
fn at_risk(deployment: &Deployment) -> impl Iterator<Item = &String> {
    let groups = deployment.task_groups.iter();
    groups.filter(|(_, group)| group.auto_revert && group.unhealthy_allocs > 0).map(|(name, _)| name)
}

/// True if nothing of such a group serves, and a revert can end that. Without a version to return to, failing early
/// would only end the further attempts.
fn has_caused_an_outage(state: &State, deployment: &Deployment) -> bool {
    let key = deployment.job_key();
    let is_down = |group: &String| {
        !state.allocs_of_job(&key).any(|alloc| alloc.task_group == *group && serves(state, alloc))
    };
    at_risk(deployment).any(is_down)
        && state.job(&key).is_some_and(|job| deployment.is_of(job) && state.revisions(job).can_revert())
}

/// A deployment promotes itself only if every group with canaries has `auto_promote`.
fn may_promote(deployment: &Deployment) -> bool {
    let mut waiting = deployment.task_groups.values().filter(|group| group.awaits_promotion()).peekable();
    waiting.peek().is_some()
        && waiting.all(|group| group.auto_promote && group.healthy_allocs >= group.desired_canaries)
}
