//! Fails a deployment and, with `auto_revert`, returns its job to a stable version.

use std::sync::Arc;

use model::deployment::Rollback;
use model::id::RolloutId;
use model::job::{Cause, Origin};
use model::{Deployment, DeploymentStatus, DeploymentStatusUpdate, GroupDeployment, Job};

use crate::Rule;
use crate::apply::Tx;
use crate::command::Seed;

impl Tx<'_> {
    /// Fails a deployment, and reverts the job if an unfinished group has `auto_revert`.
    pub(super) fn fail_and_revert(&mut self, deployment: &Deployment, reason: &str) {
        let open = |group: &&GroupDeployment| {
            group.healthy_allocs < group.desired_total
                || self.has_rule(Rule::DeploymentsCountWhatRuns) && group.awaits_promotion()
        };
        let revert = deployment.task_groups.values().filter(open).any(|group| group.auto_revert);
        if self.fail_deployment(deployment, reason, revert).is_some() {
            self.evaluate_ended(deployment);
        } else {
            self.evaluate_leftovers(deployment);
        }
    }

    /// Fails a deployment. Returns the version that the job was reverted to, if any.
    pub(super) fn fail_deployment(
        &mut self,
        deployment: &Deployment,
        reason: &str,
        revert: bool,
    ) -> Option<u64> {
        // A version that an operator has registered since must not be overwritten.
        let current = self.state.job(&deployment.job_key()).is_some_and(|job| deployment.is_of(job));
        let revert = revert && (current || !self.has_rule(Rule::RevertSparesNewerVersions));
        let (target, rollback) = if revert { self.revert_target(deployment) } else { (None, None) };
        // A revert to a stable revision with a count that never fitted is no more than that count.
        let counted = self
            .state
            .job(&deployment.job_key())
            .filter(|_| matches!(rollback, Some(Rollback::SameRevision(_))));
        if let Some(job) = counted.cloned() {
            self.mark_as_count(&job);
        }
        let description = rollback.map_or_else(|| reason.to_owned(), |rollback| rollback.describe(reason));
        let status = DeploymentStatus::Failed;
        self.change_deployment_status(&DeploymentStatusUpdate { id: deployment.id, status, description });
        let job = target?;
        let current = self.state.job(&job.key()).cloned();
        let origin = self.kept_origin(Some(Origin::of(Cause::AutoRevert)));
        let reverted = Job { origin, rollout_id: RolloutId::NIL, hold: None, ..(*job).clone() };
        self.write_registration(reverted, current.as_deref(), false, Seed(deployment.id.0));
        let source = self.state.job_submission(&job.key(), job.version).cloned();
        if let Some(source) = source.filter(|_| self.has_rule(Rule::VersionsBorrowNothing)) {
            self.keep_submission(&job.key(), Some(&source));
        }
        self.prune_versions(&job.key());
        Some(job.version)
    }

    /// The version to return to, if there is one, and what the deployment says about it.
    fn revert_target(&self, deployment: &Deployment) -> (Option<Arc<Job>>, Option<Rollback>) {
        let key = deployment.job_key();
        let current = self.state.job(&key);
        let Some((current, (stable, target))) =
            current.zip(current.and_then(|job| self.state.revisions(job).stable()))
        else {
            return (None, Some(Rollback::NoStableVersion));
        };
        let refusal = match () {
            () if stable.same_specification(current) => Rollback::SameSpecification(stable.version),
            () if self.has_rule(Rule::CountsAreNoRevisions) && stable.same_revision(current) => {
                Rollback::SameRevision(stable.version)
            }
            () if self.state.revisions(current).changes_only_counts() => return (None, None),
            () if self.forbids(&target).is_some() => Rollback::Forbidden(target.version),
            () => return (Some(Arc::clone(&target)), Some(Rollback::To(target.version))),
        };
        (None, Some(refusal))
    }
}
