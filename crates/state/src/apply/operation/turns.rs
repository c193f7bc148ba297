//! The steps of a deployment that takes turns with those of other regions. See `docs/internals/multiregion.md`.

use model::deployment::SUCCEEDED;
use model::id::{DeploymentId, EvalId};
use model::{Deployment, DeploymentStatus, DeploymentStatusUpdate};

use super::DONE;
use crate::apply::Tx;
use crate::{Answer, Refusal, TurnStep};

impl Tx<'_> {
    /// A step that no longer fits the deployment changes nothing. The leader decides again.
    pub(super) fn take_turn(
        &mut self,
        id: DeploymentId,
        step: TurnStep,
        eval_id: EvalId,
    ) -> Result<Answer, Refusal> {
        let active = self.state.deployment(id).filter(|deployment| deployment.status.active());
        let deployment = active.cloned().ok_or(Refusal::UnknownDeployment)?;
        let is_current = self.state.job(&deployment.job_key()).is_some_and(|job| deployment.is_of(job));
        match (step, deployment.status) {
            _ if !is_current => {}
            (TurnStep::Begin, DeploymentStatus::Pending) => {
                self.put_deployment(Deployment {
                    status: DeploymentStatus::Running,
                    status_description: deployment.opening_description().to_owned(),
                    awaits_turn: false,
                    ..(*deployment).clone()
                });
                self.evaluate_deployment(&deployment, eval_id);
            }
            (TurnStep::Succeed, DeploymentStatus::Blocked) => self.unblock(&deployment),
            (TurnStep::Fail, _) => {
                let reverts = deployment.task_groups.values().any(|group| group.auto_revert);
                self.fail_deployment(&deployment, "Failed because of an error in peer region", reverts);
                self.evaluate_deployment(&deployment, eval_id);
            }
            (TurnStep::Begin | TurnStep::Succeed, _) => {}
        }
        Ok(DONE)
    }

    pub(super) fn unblock(&mut self, deployment: &Deployment) {
        let (status, description) = (DeploymentStatus::Successful, SUCCEEDED.to_owned());
        self.change_deployment_status(&DeploymentStatusUpdate { id: deployment.id, status, description });
        self.mark_stable(deployment);
        self.evaluate_leftovers(deployment);
    }
}
