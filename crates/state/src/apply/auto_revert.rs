//! Fails a deployment and, with `auto_revert`, returns its job to a stable version.

use std::sync::Arc;

use model::deployment::Rollback;
use model::id::RolloutId;
use model::{Deployment, DeploymentStatus, DeploymentStatusUpdate, GroupDeployment, Job};

use crate::apply::Tx;
use crate::command::Seed;

impl Tx<'_> {
    /// Fails a deployment, and reverts the job if an unfinished group has `auto_revert`.
    pub(super) fn fail_and_revert(&mut self, deployment: &Deployment, reason: &str) {
        let open = |group: &&GroupDeployment| {
            group.healthy_allocs < group.desired_total || self.promises() && group.awaits_promotion()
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
        let revert = revert && (current || !self.promises());
        let (target, rollback) = match self.revert_target(deployment).filter(|_| revert) {
            None => (None, revert.then_some(Rollback::NoStableVersion)),
            Some((job, true)) if self.forbids(&job).is_some() => {
                (None, Some(Rollback::Forbidden(job.version)))
            }
            Some((job, true)) => (Some(Arc::clone(&job)), Some(Rollback::To(job.version))),
            Some((job, false)) => (None, Some(Rollback::SameSpecification(job.version))),
        };
        let description = rollback.map_or_else(|| reason.to_owned(), |rollback| rollback.describe(reason));
        let status = DeploymentStatus::Failed;
        self.change_deployment_status(&DeploymentStatusUpdate { id: deployment.id, status, description });
        let job = target?;
        let current = self.state.job(&job.key()).cloned();
        let reverted = Job { rollout_id: RolloutId::NIL, hold: None, ..(*job).clone() };
        self.write_registration(reverted, current.as_deref(), false, Seed(deployment.id.0));
        self.prune_versions(&job.key());
        Some(job.version)
    }

    /// The newest stable version, and whether its specification differs from the current one.
    fn revert_target(&self, deployment: &Deployment) -> Option<(Arc<Job>, bool)> {
        let key = deployment.job_key();
        let current = self.state.job(&key)?;
        let stable = self.state.job_versions(&key).into_iter().find(|job| job.stable)?;
        let differs = !stable.same_specification(current);
        Some((stable, differs))
    }
}
