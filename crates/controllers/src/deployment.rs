//! Watches the running deployments, and says when one succeeds, fails or is promoted automatically.
//!
//! Deadlines use a monotonic clock, so a jump of the wall clock neither shortens nor extends them.

mod verdict;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::deployment::{Deployment, DeploymentStatus, DeploymentStatusUpdate, GroupDeployment};
use model::id::{DeploymentId, Seed};
use state::{Command, DeploymentAction, Operation, State};

/// An effect that has changed nothing is repeated after this time, and a deployment that waits is examined again.
const AGAIN_NS: i64 = 1_000_000_000;
/// The same for a deployment that seems complete, and may only wait for an evaluation, or for its last effect.
const SOON_NS: i64 = 20_000_000;

/// A deployment change for the leader to write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DeploymentEffect {
    /// The deployment succeeded or failed.
    End {
        update: DeploymentStatusUpdate,
        /// Mark the job version as stable.
        stable: bool,
    },
    /// All canaries are healthy and `auto_promote` is set.
    Promote(DeploymentId),
}

impl DeploymentEffect {
    pub fn deployment(&self) -> DeploymentId {
        match self {
            DeploymentEffect::End { update, .. } => update.id,
            DeploymentEffect::Promote(id) => *id,
        }
    }

    /// The command that carries the effect out.
    pub fn command(self, tenure: u64, seed: Seed) -> Command {
        match self {
            DeploymentEffect::End { update, stable } => Command::UpdateDeployment { tenure, update, stable },
            DeploymentEffect::Promote(id) => {
                let action = DeploymentAction::Promote { all: true, groups: Vec::new() };
                Command::Operate {
                    operation: Operation::ChangeDeployment { id, action, eval_id: seed.eval_id(0) },
                }
            }
        }
    }
}

/// The active deployments.
#[derive(Debug, Default)]
pub struct Deployments {
    active: BTreeMap<DeploymentId, Active>,
    /// When each deployment next needs a decision, monotonic ns. Ticks read only this index: scanning thousands of
    /// deployments on every batch cost half of the leader's CPU time.
    due: BTreeSet<(i64, DeploymentId)>,
}

#[derive(Debug)]
struct Active {
    deployment: Arc<Deployment>,
    /// The progress deadline of each group in their order, monotonic ns.
    deadlines: Vec<Option<i64>>,
    /// Its place in `due`.
    due_ns: Option<i64>,
}

impl Deployments {
    /// Records a deployment's current state. `wall_ns` and the monotonic `now_ns` are the same instant.
    pub fn note(&mut self, deployment: &Arc<Deployment>, wall_ns: i64, now_ns: i64) {
        let id = deployment.id;
        let old = self.active.remove(&id);
        if let Some(due_ns) = old.as_ref().and_then(|old| old.due_ns) {
            self.due.remove(&(due_ns, id));
        }
        if !deployment.status.active() {
            return;
        }
        let mut before = old.iter().flat_map(|old| old.deployment.task_groups.values().zip(&old.deadlines));
        let deadline = |group: &GroupDeployment| match before.next() {
            Some((old, deadline)) if old.require_progress_by_ns == group.require_progress_by_ns => *deadline,
            _ => {
                let left_ns =
                    group.require_progress_by_ns.saturating_sub(wall_ns).min(group.progress_deadline_ns);
                (group.require_progress_by_ns > 0).then_some(now_ns.saturating_add(left_ns))
            }
        };
        let deadlines: Vec<_> = deployment.task_groups.values().map(deadline).collect();
        let due_ns = match deployment.status {
            DeploymentStatus::Running if verdict::may_be_due(deployment) => Some(i64::MIN),
            DeploymentStatus::Running => deadlines.iter().flatten().min().copied(),
            _ => None,
        };
        self.due.extend(due_ns.map(|due_ns| (due_ns, id)));
        self.active.insert(id, Active { deployment: deployment.clone(), deadlines, due_ns });
    }

    /// Returns the effects that are due, and repeats each until it is applied. `state` must be the one that the last
    /// noted change led to: in a newer one, a deadline may have been renewed. A deployment whose last effect
    /// `is_under_way` is not judged, because that reads all of its allocations.
    pub fn tick(
        &mut self,
        state: &State,
        now_ns: i64,
        is_under_way: impl Fn(DeploymentId) -> bool,
    ) -> Vec<DeploymentEffect> {
        let mut effects = Vec::new();
        while let Some(&(due_ns, id)) = self.due.first().filter(|(due_ns, _)| *due_ns <= now_ns) {
            self.due.remove(&(due_ns, id));
            let Some(active) = self.active.get_mut(&id) else { continue };
            let overdue =
                active.deadlines.iter().map(|deadline| deadline.is_some_and(|at_ns| at_ns <= now_ns));
            let waits = is_under_way(id);
            let effect = if waits { None } else { verdict::verdict(state, &active.deployment, overdue) };
            let soon = waits || effect.is_none() && verdict::may_succeed(&active.deployment);
            let again_ns = now_ns.saturating_add(if soon { SOON_NS } else { AGAIN_NS });
            active.due_ns = Some(again_ns);
            self.due.insert((again_ns, id));
            effects.extend(effect.filter(|_| state.may_schedule(&active.deployment.job_key())));
        }
        effects
    }

    /// How many are active.
    pub fn count(&self) -> usize {
        self.active.len()
    }
}
