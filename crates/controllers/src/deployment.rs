//! Decides when deployments succeed, fail or are promoted automatically.
//!
//! Deadlines use a monotonic clock, so a jump of the wall clock neither shortens nor extends them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::deployment::{Deployment, DeploymentStatus, DeploymentStatusUpdate, GroupDeployment};
use model::id::DeploymentId;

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

/// The active deployments.
#[derive(Debug, Default)]
pub struct Deployments {
    active: BTreeMap<DeploymentId, Active>,
    /// Promotions that were proposed but are not yet applied.
    promoting: BTreeSet<DeploymentId>,
    /// When each deployment next needs a decision, monotonic ns. Ticks read only this index: scanning thousands of
    /// deployments on every batch cost half of the leader's CPU time.
    due: BTreeSet<(i64, DeploymentId)>,
}

#[derive(Debug)]
struct Active {
    deployment: Arc<Deployment>,
    /// The progress deadline of each group in their order, monotonic ns.
    deadlines: Vec<Option<i64>>,
}

impl Active {
    fn groups(&self) -> impl Iterator<Item = (&GroupDeployment, Option<i64>)> {
        self.deployment.task_groups.values().zip(self.deadlines.iter().copied())
    }
}

impl Deployments {
    /// Records a deployment's current state. `wall_ns` and the monotonic `now_ns` are the same instant.
    pub fn note(&mut self, deployment: &Arc<Deployment>, wall_ns: i64, now_ns: i64) {
        let id = deployment.id;
        self.promoting.remove(&id);
        let old = self.active.remove(&id);
        if let Some(due) = old.as_ref().and_then(due_ns) {
            self.due.remove(&(due, id));
        }
        if !deployment.status.active() {
            return;
        }
        let mut before = old.iter().flat_map(Active::groups);
        let deadline = |group: &GroupDeployment| match before.next() {
            Some((old, deadline)) if old.require_progress_by_ns == group.require_progress_by_ns => deadline,
            _ => {
                let left_ns =
                    group.require_progress_by_ns.saturating_sub(wall_ns).min(group.progress_deadline_ns);
                (group.require_progress_by_ns > 0).then_some(now_ns.saturating_add(left_ns))
            }
        };
        let deadlines = deployment.task_groups.values().map(deadline).collect();
        let active = Active { deployment: deployment.clone(), deadlines };
        if let Some(due) = due_ns(&active) {
            self.due.insert((due, id));
        }
        self.active.insert(id, active);
    }

    /// Returns the effects that are due. An end repeats until it is applied; a promotion is returned once.
    pub fn tick(&mut self, now_ns: i64) -> Vec<DeploymentEffect> {
        let due = self.due.iter().take_while(|(due, _)| *due <= now_ns);
        let mut effects: Vec<_> = due.filter_map(|(_, id)| verdict(self.active.get(id)?, now_ns)).collect();
        effects.retain(|effect| match effect {
            DeploymentEffect::Promote(id) => self.promoting.insert(*id),
            DeploymentEffect::End { .. } => true,
        });
        effects
    }

    /// How many are active.
    pub fn count(&self) -> usize {
        self.active.len()
    }
}

/// The earliest time at which [`verdict`] has a result; `None` if that depends on further events.
fn due_ns(active: &Active) -> Option<i64> {
    if active.deployment.status != DeploymentStatus::Running {
        return None;
    }
    let at_once = verdict(active, i64::MIN).map(|_| i64::MIN);
    let open = active.groups().filter(|(group, _)| group.healthy_allocs < group.desired_total);
    at_once.or_else(|| open.filter_map(|(_, deadline)| deadline).min())
}

fn verdict(active: &Active, now_ns: i64) -> Option<DeploymentEffect> {
    let deployment = &active.deployment;
    if deployment.status != DeploymentStatus::Running {
        return None;
    }
    let groups = deployment.task_groups.values();
    let end = |status, description: &str, stable| {
        let description = description.to_owned();
        Some(DeploymentEffect::End {
            update: DeploymentStatusUpdate { id: deployment.id, status, description },
            stable,
        })
    };
    let promoted = |group: &GroupDeployment| group.desired_canaries == 0 || group.promoted;
    if groups.clone().all(|group| promoted(group) && group.healthy_allocs >= group.desired_total) {
        return end(DeploymentStatus::Successful, "Deployment completed successfully", true);
    }
    // Without a progress deadline or replacements, the first unhealthy allocation fails the deployment.
    let decided = |group: &GroupDeployment| group.progress_deadline_ns == 0 || group.fails_at_once;
    if groups.clone().any(|group| decided(group) && group.unhealthy_allocs > 0) {
        return end(DeploymentStatus::Failed, "Failed due to unhealthy allocations", false);
    }
    let late = active.groups().any(|(group, deadline)| {
        // Healthy canaries wait for manual promotion without a deadline.
        let waits = !promoted(group) && group.healthy_allocs >= group.desired_canaries;
        let open = group.healthy_allocs < group.desired_total;
        open && !waits && deadline.is_some_and(|deadline| now_ns >= deadline)
    });
    if late {
        return end(DeploymentStatus::Failed, "Failed due to progress deadline", false);
    }
    promotes_itself(deployment).then_some(DeploymentEffect::Promote(deployment.id))
}

/// True if every group with canaries has `auto_promote` and all of them are healthy.
fn promotes_itself(deployment: &Deployment) -> bool {
    let mut waiting = deployment
        .task_groups
        .values()
        .filter(|group| group.desired_canaries > 0 && !group.promoted)
        .peekable();
    let well = |group: &GroupDeployment| {
        group.auto_promote && group.unhealthy_allocs == 0 && group.healthy_allocs >= group.desired_canaries
    };
    waiting.peek().is_some() && waiting.all(well)
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::deployment::GroupDeployment;

    fn deployment(group: GroupDeployment) -> Arc<Deployment> {
        Arc::new(Deployment {
            task_groups: [("g".to_owned(), group)].into_iter().collect(),
            ..Deployment::default()
        })
    }

    #[test]
    fn health_succeeds_and_the_deadline_fails() {
        let mut deployments = Deployments::default();
        let group = GroupDeployment {
            desired_total: 1,
            progress_deadline_ns: 10,
            require_progress_by_ns: 100,
            ..GroupDeployment::default()
        };
        deployments.note(&deployment(group.clone()), 90, 90);
        assert!(deployments.tick(99).is_empty());
        let failed = |effect: &DeploymentEffect| matches!(effect, DeploymentEffect::End { update, .. } if update.status == DeploymentStatus::Failed);
        assert!(failed(&deployments.tick(100)[0]));
        deployments.note(&deployment(GroupDeployment { healthy_allocs: 1, ..group }), 90, 90);
        assert!(matches!(&deployments.tick(100)[0], DeploymentEffect::End { stable: true, .. }));
    }

    #[test]
    fn canaries_wait_for_promotion_and_some_promote_themselves() {
        let mut deployments = Deployments::default();
        let group = GroupDeployment {
            desired_total: 2,
            desired_canaries: 1,
            healthy_allocs: 1,
            progress_deadline_ns: 10,
            require_progress_by_ns: 100,
            ..GroupDeployment::default()
        };
        deployments.note(&deployment(group.clone()), 90, 90);
        assert!(deployments.tick(200).is_empty());
        deployments.note(&deployment(GroupDeployment { auto_promote: true, ..group }), 90, 90);
        assert!(matches!(deployments.tick(200)[..], [DeploymentEffect::Promote(_)]));
        assert!(deployments.tick(200).is_empty());
    }

    #[test]
    fn deadline_ignores_wall_clock_jumps() {
        let group = GroupDeployment {
            desired_total: 1,
            progress_deadline_ns: 10,
            require_progress_by_ns: 7_210,
            ..GroupDeployment::default()
        };
        // ServerStatus when it was set, or by a new leader whose clock is far behind the one that set it.
        for first_wall_ns in [7_200, 0] {
            let mut deployments = Deployments::default();
            for (wall_ns, now_ns) in [(first_wall_ns, 50), (14_400, 52), (0, 54)] {
                deployments.note(&deployment(group.clone()), wall_ns, now_ns);
                assert!(deployments.tick(59).is_empty());
            }
            assert_eq!(deployments.tick(60).len(), 1);
        }
    }

    #[test]
    fn tick_returns_only_due_deployments() {
        let mut deployments = Deployments::default();
        let open = |number, require_progress_by_ns| {
            let group = GroupDeployment {
                desired_total: 1,
                require_progress_by_ns,
                progress_deadline_ns: 400,
                ..GroupDeployment::default()
            };
            let id = DeploymentId(uuid::Uuid::from_u64_pair(0, number));
            Arc::new(Deployment { id, ..(*deployment(group)).clone() })
        };
        for (number, deadline) in [(1, 300), (2, 100), (3, 0)] {
            deployments.note(&open(number, deadline), 90, 90);
        }
        let named = |deployments: &mut Deployments, now_ns| -> Vec<DeploymentId> {
            let id = |effect| match effect {
                DeploymentEffect::End { update, .. } => update.id,
                DeploymentEffect::Promote(id) => id,
            };
            deployments.tick(now_ns).into_iter().map(id).collect()
        };
        assert!(named(&mut deployments, 99).is_empty());
        assert_eq!(named(&mut deployments, 299), [open(2, 0).id]);
        // Progress extends the deadline.
        deployments.note(&open(2, 400), 90, 90);
        assert_eq!(named(&mut deployments, 399), [open(1, 0).id]);
        let ended = Deployment { status: DeploymentStatus::Failed, ..(*open(1, 300)).clone() };
        deployments.note(&Arc::new(ended), 90, 90);
        assert!(named(&mut deployments, 399).is_empty());
        assert_eq!((named(&mut deployments, 400).len(), deployments.count()), (1, 2));
    }
}
