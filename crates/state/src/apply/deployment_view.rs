//! Keeps a deployment's counters equal to its allocations, and its deadline in step with real progress.
//!
//! Before [`Rule::DeploymentsCountWhatRuns`] the counters only rise: see `first_level.rs`.

use model::plan::GroupTotal;
use model::{Allocation, ClientStatus, Deployment, DeploymentId, GroupDeployment};

use super::Tx;
use crate::Rule;
use crate::state::State;

/// How often a group that was complete gets a new deadline because it lost an allocation. Without a limit, two groups
/// that crash in turn would keep their deployment running for ever.
const SETBACKS_MAX: u32 = 3;

impl Tx<'_> {
    /// Follows the write of an allocation.
    pub(super) fn follow_alloc(&mut self, old: Option<&Allocation>, new: &Allocation) {
        // An allocation changes its deployment only when the former one has ended.
        let old = old.filter(|old| old.deployment_id == new.deployment_id);
        let (before, after) = (old.map_or((0, 0), counts), counts(new));
        if before == after || !self.has_rule(Rule::DeploymentsCountWhatRuns) {
            return;
        }
        let Some(deployment) =
            self.state.deployment(new.deployment_id).filter(|deployment| deployment.status.active())
        else {
            return;
        };
        let lost = after.0 < before.0;
        let waited = lost && new.is_canary() && self.had_all_canaries(deployment, new);
        let now_ns = self.now_ns;
        self.change_group(new, |group| {
            let had_its_canaries = new.is_canary() && group.healthy_allocs >= group.desired_canaries;
            let was_complete = group.healthy_allocs >= group.desired_total;
            group.healthy_allocs += after.0 - before.0;
            group.unhealthy_allocs += after.1 - before.1;
            // Replacing an allocation that crashed is no progress. Replacing one that was taken away is.
            if lost && (new.desired_status != model::DesiredStatus::Run || !has_crashed(new)) {
                group.most_healthy -= 1;
            }
            if group.healthy_allocs > group.most_healthy {
                group.most_healthy = group.healthy_allocs;
                group.renew_deadline(now_ns);
            }
            // While the group waited for an operator or for another group, its deadline may have passed.
            if waited && !group.auto_promote {
                group.renew_deadline(now_ns);
            } else if lost && (was_complete || had_its_canaries) {
                set_back(group, now_ns);
            }
        });
    }

    /// True if the deployment could have been promoted until this canary stopped serving.
    fn had_all_canaries(&self, deployment: &Deployment, lost: &Allocation) -> bool {
        // The counters still include it. They settle most cases without a look at every allocation.
        if deployment
            .task_groups
            .values()
            .any(|group| group.awaits_promotion() && group.healthy_allocs < group.desired_canaries)
        {
            return false;
        }
        let progress = self.state.reported_progress(deployment);
        let mut waiting = deployment.task_groups.iter().filter(|(_, group)| group.awaits_promotion());
        waiting.all(|(name, group)| {
            progress.of(name).canaries + i64::from(*name == lost.task_group) >= group.desired_canaries
        })
    }

    /// Takes the scheduler's new count of what a deployment needs, which changes as nodes come and go.
    pub(super) fn set_totals(&mut self, id: DeploymentId, totals: &[GroupTotal]) {
        let Some(deployment) = self.state.deployment(id).filter(|_| !totals.is_empty()) else { return };
        let mut deployment = Deployment::clone(deployment);
        for total in totals {
            let Some(group) = deployment.task_groups.get_mut(&total.group) else { continue };
            if (group.desired_total..total.desired_total).contains(&group.healthy_allocs)
                || total.starts_deadline && group.lacks_deadline()
            {
                group.renew_deadline(self.now_ns);
            }
            (group.desired_total, group.desired_canaries) = (total.desired_total, total.desired_canaries);
        }
        self.put_deployment(deployment);
    }

    /// Corrects the counters of deployments that began below the level.
    pub(super) fn recount_deployments(&mut self) {
        let active = self.state.deployments().filter(|deployment| deployment.status.active());
        let recounted: Vec<_> = active.filter_map(|deployment| self.state.recounted(deployment)).collect();
        recounted.into_iter().for_each(|deployment| self.put_deployment(deployment));
    }
}

impl State {
    /// The deployment with the counters that its allocations give; `None` if it has them already.
    pub(crate) fn recounted(&self, deployment: &Deployment) -> Option<Deployment> {
        let (key, mut recounted) = (deployment.job_key(), deployment.clone());
        for (name, group) in &mut recounted.task_groups {
            let own = self
                .allocs_of_job(&key)
                .filter(|alloc| alloc.deployment_id == deployment.id && alloc.task_group == *name);
            (group.healthy_allocs, group.unhealthy_allocs) =
                own.map(|alloc| counts(alloc)).fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1));
            group.most_healthy = group.most_healthy.max(group.healthy_allocs);
        }
        (recounted != *deployment).then_some(recounted)
    }
}

/// What an allocation adds to the healthy and to the unhealthy ones of its deployment.
fn counts(alloc: &Allocation) -> (i64, i64) {
    let counted = !alloc.deployment_id.is_nil();
    (i64::from(counted && alloc.runs_healthy()), i64::from(counted && alloc.verdict() == Some(false)))
}

fn has_crashed(alloc: &Allocation) -> bool {
    !matches!(alloc.client_status, ClientStatus::Lost | ClientStatus::Unknown)
}

fn set_back(group: &mut GroupDeployment, now_ns: i64) {
    if group.setbacks < SETBACKS_MAX {
        group.setbacks += 1;
        group.renew_deadline(now_ns);
    }
}
