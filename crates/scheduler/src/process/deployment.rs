//! Creates, recounts and cancels deployments for an evaluation.

use model::deployment::{Deployment, DeploymentStatus, DeploymentStatusUpdate, GroupDeployment};
use model::id::DeploymentId;
use model::injected_faults::{self, Bug};
use model::job::ReschedulePolicy;
use model::plan::GroupTotal;
use model::{Job, JobType};

use super::{DRAW_DEPLOYMENT, PlanBuilder};
use crate::kind;
use crate::reconcile::{GroupChanges, ReconcileInput, reconcile};

impl PlanBuilder<'_> {
    /// Cancels superseded deployments and returns whether the changes need a new one. A version that has been
    /// deployed gets another for the allocations that were out of reach then, so that these are paced too.
    pub(super) fn settle_deployments(&mut self, changes: &[GroupChanges]) -> bool {
        let key = &self.plan.job;
        let active = self.state.deployments_of_job(key).filter(|deployment| deployment.status.active());
        let mine = |deployment: &Deployment| self.job.is_some_and(|job| deployment.is_of(job));
        for deployment in active.filter(|deployment| !mine(deployment)) {
            let description = match self.job {
                Some(_) => "Cancelled due to newer version of job",
                None => "Cancelled because job is stopped",
            };
            self.plan.deployment_updates.push(DeploymentStatusUpdate {
                id: deployment.id,
                status: DeploymentStatus::Cancelled,
                description: description.to_owned(),
            });
        }
        let begins = self.deployment.is_none() && changes.iter().any(|group| group.rolls_out);
        if begins {
            self.deployment_id = DeploymentId(self.context.seed.uuid(DRAW_DEPLOYMENT));
        }
        begins
    }

    /// Ties the plan to the running deployment, and corrects that deployment's totals.
    pub(super) fn recount_deployment(&mut self, changes: &[GroupChanges], rolled_out: bool) {
        let Some(deployment) = self.deployment.filter(|deployment| deployment.status.advances()) else {
            return;
        };
        self.plan.running_deployment = deployment.id;
        // A version must not pass for deployed because all its nodes have left, unless it was deployed before.
        let mut covered = changes.iter().filter(|group| deployment.task_groups.contains_key(&group.name));
        let nothing_left = covered.all(|group| group.total == 0) && !rolled_out;
        for changes in changes.iter().filter(|_| !injected_faults::is_active(Bug::SystemTotalFixed)) {
            let Some(group) = deployment.task_groups.get(&changes.name) else { continue };
            let desired_total = if nothing_left { group.desired_total.min(1) } else { changes.total };
            let desired_canaries = if desired_total == 0 { 0 } else { changes.canaries };
            let starts_deadline = changes.wait.is_some() && group.lacks_deadline();
            if starts_deadline
                || (desired_total, desired_canaries) != (group.desired_total, group.desired_canaries)
            {
                let group = changes.name.clone();
                self.plan.totals.push(GroupTotal { group, desired_total, desired_canaries, starts_deadline });
            }
        }
    }

    /// For a version that takes turns with other regions and has no deployment yet: one that waits for its turn. Its
    /// totals are those of a deployment that would begin now.
    pub(super) fn pending_deployment(&self, input: &ReconcileInput<'_>) -> Option<Deployment> {
        let job =
            self.job.filter(|job| job.takes_turns() && self.deployment.is_none() && !input.rolled_out)?;
        let mut changes = reconcile(input);
        // Nothing is placed yet, and only placing would show which nodes a system job's constraints rule out.
        for (group, changes) in
            job.task_groups.iter().zip(&mut changes).filter(|_| job.kind == JobType::System)
        {
            changes.total = changes.total.min(kind::desired_total(self.state, job, group));
        }
        Some(Deployment {
            status: DeploymentStatus::Pending,
            status_description: "Deployment is pending, waiting for peer region".to_owned(),
            rollout_id: job.rollout_id,
            awaits_turn: true,
            ..self.new_deployment(job, &changes)
        })
    }

    pub(super) fn new_deployment(&self, job: &Job, changes: &[GroupChanges]) -> Deployment {
        let groups = changes.iter().filter_map(|changes| {
            let group = job.group(&changes.name)?;
            let update = group.rolling_update()?;
            let mut progress = GroupDeployment {
                auto_revert: update.auto_revert,
                auto_promote: update.auto_promote,
                progress_deadline_ns: update.progress_deadline_ns,
                desired_total: changes.total,
                desired_canaries: changes.canaries,
                fails_at_once: !group.reschedule_policy.as_ref().is_some_and(ReschedulePolicy::enabled),
                ..GroupDeployment::default()
            };
            // A revision waits for its first room without a deadline. A count must not, because it blocks the next one,
            // and neither must an update that waits for other members before it begins.
            let is_timed = self.state.revisions(job).changes_only_counts() || changes.wait.is_some();
            if is_timed && !job.takes_turns() && changes.total > 0 {
                progress.renew_deadline(self.context.now_ns);
            }
            Some((group.name.clone(), progress))
        });
        let deployment = Deployment {
            id: DeploymentId(self.context.seed.uuid(DRAW_DEPLOYMENT)),
            namespace: job.namespace.clone(),
            job_id: job.id.clone(),
            job_version: job.version,
            job_modify_index: job.modify_index,
            job_spec_modify_index: job.job_modify_index,
            job_create_index: job.create_index,
            task_groups: groups.collect(),
            status: DeploymentStatus::Running,
            eval_priority: self.eval.priority_in_force(self.job),
            ..Deployment::default()
        };
        Deployment { status_description: deployment.opening_description().to_owned(), ..deployment }
    }
}
