//! How verdicts were taken and counted before `Rule::VerdictsChange` and `Rule::DeploymentsCountWhatRuns`. Nothing
//! here may change.

use model::alloc::DeploymentHealth;
use model::{AllocUpdate, Allocation};

use super::Tx;

impl Tx<'_> {
    /// Counts a verdict that replaces `before`. The counters never fall when an allocation ends.
    pub(super) fn count_verdict(&mut self, alloc: &Allocation, before: Option<bool>, healthy: bool) {
        let now_ns = self.now_ns;
        self.change_group(alloc, |group| match (before, healthy) {
            (None, false) => group.unhealthy_allocs += 1,
            (None, true) => {
                group.healthy_allocs += 1;
                group.renew_deadline(now_ns);
            }
            (Some(_), _) => {
                let step = if healthy { 1 } else { -1 };
                group.healthy_allocs = (group.healthy_allocs + step).max(0);
                group.unhealthy_allocs = (group.unhealthy_allocs - step).max(0);
            }
        });
    }
}

/// Only an allocation of a deployment gets a verdict, and only one.
pub(super) fn verdict(old: &Allocation, update: &AllocUpdate) -> Option<bool> {
    let open = old.deployment_status.is_some_and(|status: DeploymentHealth| status.healthy.is_none());
    if open && update.deployment_id == old.deployment_id { update.healthy } else { old.verdict() }
}
