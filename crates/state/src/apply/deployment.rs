//! Deployment progress and completion. Deadlines are absolute times, based on the command's timestamp.

use std::sync::Arc;

use model::{
    Allocation, ClientStatus, Deployment, DeploymentStatus, DeploymentStatusUpdate, DesiredStatus, Job,
    JobType,
};

use super::Tx;
use crate::Rule;
use crate::command::Seed;
use crate::event::Event;
use crate::outcome::{Outcome, Refusal};
use crate::table::Table;

impl Tx<'_> {
    pub(super) fn end_deployment(
        &mut self,
        tenure: u64,
        update: &DeploymentStatusUpdate,
        stable: bool,
    ) -> Outcome {
        if let Err(refused) = self.holds_tenure(tenure) {
            return refused;
        }
        let Some(deployment) =
            self.state.deployment(update.id).filter(|deployment| deployment.status.active())
        else {
            return Outcome::Refused(Refusal::UnknownDeployment);
        };
        let deployment = deployment.clone();
        // The leader decided on an older state. It decides again if this is refused.
        let succeeds = update.status == DeploymentStatus::Successful;
        let holds = || {
            deployment.status == DeploymentStatus::Running
                && succeeds == self.state.is_rolled_out(&deployment)
        };
        if self.has_rule(Rule::DeploymentsCountWhatRuns)
            && update.status != DeploymentStatus::Cancelled
            && !holds()
        {
            return Outcome::Done;
        }
        if update.status == DeploymentStatus::Failed {
            self.fail_and_revert(&deployment, &update.description);
            return Outcome::Done;
        }
        if succeeds && self.waits_for_other_regions(&deployment) {
            let description = "Deployment is complete but waiting for peer region".to_owned();
            let status = DeploymentStatus::Blocked;
            self.change_deployment_status(&DeploymentStatusUpdate { id: update.id, status, description });
            return Outcome::Done;
        }
        self.change_deployment_status(update);
        if stable {
            self.mark_stable(&deployment);
        }
        self.evaluate_leftovers(&deployment);
        Outcome::Done
    }

    /// A system job only takes turns. No failure elsewhere can fail it, so it has nothing to wait for.
    fn waits_for_other_regions(&self, deployment: &Deployment) -> bool {
        !deployment.rollout_id.is_nil()
            && self.state.job(&deployment.job_key()).is_some_and(|job| job.kind == JobType::Service)
    }

    /// Creates an evaluation if an ended deployment leaves work: failed allocations, whose reschedule policy now
    /// applies, canaries, or allocations of an older version on a node that was away.
    pub(super) fn evaluate_leftovers(&mut self, deployment: &Deployment) {
        let waits = |alloc: &Allocation| {
            let failed = alloc.client_status == ClientStatus::Failed && alloc.next_allocation.is_nil();
            let outdated = !alloc.terminal() && alloc.job_version != deployment.job_version;
            let canary = self.has_rule(Rule::LeftoverCanariesStop) && !alloc.terminal() && alloc.is_canary();
            alloc.desired_status == DesiredStatus::Run && (failed || outdated || canary)
        };
        let key = deployment.job_key();
        let rest = self.state.allocs_of_job(&key).any(|alloc| waits(alloc));
        if rest {
            self.evaluate_ended(deployment);
        }
    }

    pub(super) fn evaluate_ended(&mut self, deployment: &Deployment) {
        // A deployment ends only once, so its id and this index give a unique evaluation id.
        let id = Seed(deployment.id.0).eval_id(self.index);
        self.evaluate_deployment(deployment, id);
    }

    pub(super) fn mark_stable(&mut self, deployment: &Deployment) {
        let key = deployment.job_key();
        let current = self.state.job(&key);
        // If a newer version has been registered, only the old version's row is updated.
        if let Some(job) = current.filter(|job| job.version == deployment.job_version) {
            let job = Job { stable: true, modify_index: self.index, ..(**job).clone() };
            self.put_job(job);
            return;
        }
        let name = (key, deployment.job_create_index, deployment.job_version);
        if let Some(job) = self.state.jobs.version(&name.0, name.1, name.2) {
            let job = Job { stable: true, ..(**job).clone() };
            self.dirty.push(crate::RowKey::job_version(&name));
            self.state.jobs.put_version(&name.0, job.into());
        }
    }

    /// Changes the status of a deployment that has not ended yet.
    pub(super) fn change_deployment_status(&mut self, update: &DeploymentStatusUpdate) {
        let Some(deployment) =
            self.state.deployment(update.id).filter(|deployment| deployment.status.active())
        else {
            return;
        };
        let mut deployment = (**deployment).clone();
        deployment.status = update.status;
        deployment.status_description.clone_from(&update.description);
        self.note_what_has_worked(&deployment);
        self.put_deployment(deployment);
    }

    /// Counts an allocation that was placed for a deployment; the first one starts the progress deadline.
    pub(super) fn count_placed(&mut self, alloc: &Allocation) {
        let now_ns = self.now_ns;
        let canary = alloc.deployment_status.is_some_and(|status| status.canary).then_some(alloc.id);
        self.change_group(alloc, |group| {
            group.placed_allocs += 1;
            group.placed_canaries.extend(canary);
            if group.require_progress_by_ns == 0 {
                group.renew_deadline(now_ns);
            }
        });
    }

    pub(super) fn change_group(
        &mut self,
        alloc: &Allocation,
        change: impl FnOnce(&mut model::GroupDeployment),
    ) {
        let Some(deployment) = self.state.deployment(alloc.deployment_id) else {
            return;
        };
        if !deployment.status.active() || deployment.job_version != alloc.job_version {
            return;
        }
        let deployment = self.state.deployments.get_mut(alloc.deployment_id).map(Arc::make_mut);
        if let Some(group) =
            deployment.and_then(|deployment| deployment.task_groups.get_mut(&alloc.task_group))
        {
            change(group);
            self.recounted.push(alloc.deployment_id);
        }
    }

    /// Writes each deployment whose counters changed, once for the command and not once for each allocation.
    pub(super) fn put_recounted(&mut self) {
        let mut ids = std::mem::take(&mut self.recounted);
        ids.sort_unstable();
        ids.dedup();
        for id in ids {
            let Some(row) = self.state.deployments.get_mut(id) else { continue };
            // Unless an event of this command holds it, it is still the copy that was made for the first change.
            let deployment = Arc::make_mut(row);
            (deployment.modify_index, deployment.modify_time_ns) = (self.index, self.now_ns);
            self.dirty.push(crate::RowKey::deployment(row));
            self.events.push(Event::Deployment(row.clone()));
            self.touch_table(Table::Deployments);
        }
    }
}
