//! How far a deployment has come, derived from the allocations that exist. The counters in its row are only a view.

use std::collections::{BTreeMap, BTreeSet};

use model::alloc::Holding;
use model::injected_faults::{self, Bug};
use model::{Allocation, Deployment, EvalStatus, JobType, NodeId};

use super::State;

/// The healthy allocations of one group. Two that have one name and could not both stay count once.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Healthy {
    pub all: i64,
    pub canaries: i64,
}

/// The healthy allocations of a deployment, by group.
#[derive(Debug, Default)]
pub struct Progress<'a>(BTreeMap<&'a str, Healthy>);

impl Progress<'_> {
    pub fn of(&self, group: &str) -> Healthy {
        self.0.get(group).copied().unwrap_or_default()
    }
}

impl State {
    /// What a promotion or a success may rely on: healthy allocations on nodes that are in contact.
    pub fn progress(&self, deployment: &Deployment) -> Progress<'_> {
        self.count_healthy(deployment, |alloc| {
            self.node(alloc.node_id).is_some_and(|node| !node.is_unreachable())
        })
    }

    /// What a deadline may rely on. An allocation on a node that was just missed counts until the scheduler has marked
    /// it, because that mark gives the deployment the time to replace it.
    pub fn reported_progress(&self, deployment: &Deployment) -> Progress<'_> {
        self.count_healthy(deployment, |_| true)
    }

    /// True if the deployment may succeed now.
    pub fn is_rolled_out(&self, deployment: &Deployment) -> bool {
        let (key, progress) = (deployment.job_key(), self.progress(deployment));
        let complete = deployment
            .task_groups
            .iter()
            .all(|(name, group)| !group.awaits_promotion() && progress.of(name).all >= group.desired_total);
        // The scheduler keeps the totals, and may not have seen the latest change of a system job's nodes, or the release
        // of a held member.
        let has_released =
            || self.allocs_of_job(&key).any(|alloc| alloc.holding() == Some(Holding::Released));
        let counting = |eval: &model::Evaluation| {
            eval.status == EvalStatus::Pending
                && eval.wait_until_ns == 0
                && (eval.kind == JobType::System || has_released())
        };
        complete && !self.evals_of_job(&key).any(|eval| counting(eval))
    }

    fn count_healthy(&self, deployment: &Deployment, counts: impl Fn(&Allocation) -> bool) -> Progress<'_> {
        let (key, mut progress) = (deployment.job_key(), Progress::default());
        let (mut seen, mut canaries) = (BTreeSet::new(), BTreeSet::new());
        for alloc in self.allocs_of_job(&key).filter(|alloc| alloc.deployment_id == deployment.id) {
            let planted =
                injected_faults::is_active(Bug::EndedCountsAsHealthy) && alloc.verdict() == Some(true);
            let node = if alloc.job.kind == JobType::System { alloc.node_id } else { NodeId::NIL };
            if planted || alloc.runs_healthy() && counts(alloc) {
                // A canary may share its name with an allocation that was updated in place. The index spares most
                // comparisons of names.
                let name = (alloc.index(), &alloc.name, node);
                let healthy = progress.0.entry(&alloc.task_group).or_default();
                healthy.all += i64::from(seen.insert(name) || planted);
                healthy.canaries += i64::from(alloc.is_canary() && (canaries.insert(name) || planted));
            }
        }
        progress
    }
}
