//! Operator actions on active deployments.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::alloc::DeploymentHealth;
use model::deployment::RUNNING;
use model::id::{AllocId, DeploymentId, EvalId};
use model::{Allocation, Deployment, DeploymentStatus, EvalStatus, Evaluation, JobType, Trigger};
use sorting::Inserted;

use crate::Rule;
use crate::apply::Tx;
use crate::command::operation::DeploymentAction;
use crate::outcome::Refusal;
use crate::outcome::answer::Answer;

const PAUSED: &str = "Deployment is paused";
const FAILED: &str = "Deployment marked as failed";
const UNHEALTHY: &str = "Failed due to unhealthy allocations";

impl Tx<'_> {
    pub(super) fn change_deployment(
        &mut self,
        id: DeploymentId,
        action: &DeploymentAction,
        eval_id: EvalId,
    ) -> Result<Answer, Refusal> {
        let Some(deployment) = self.state.deployment(id).cloned() else {
            return Err(Refusal::DeploymentNotFound);
        };
        if !deployment.status.active() {
            return Err(Refusal::TerminalDeployment { what: what(action).to_owned() });
        }
        let fits = match action {
            DeploymentAction::Fail => true,
            DeploymentAction::Unblock => deployment.status == DeploymentStatus::Blocked,
            DeploymentAction::Promote { .. } if deployment.status == DeploymentStatus::Paused => {
                !self.has_rule(Rule::PausesHoldPromotions)
            }
            // Resuming such a deployment would let it run out of turn.
            _ => !matches!(deployment.status, DeploymentStatus::Pending | DeploymentStatus::Blocked),
        };
        if !fits {
            let (what, status) = (what(action).to_owned(), deployment.status.as_str().to_owned());
            return Err(Refusal::DeploymentHasStatus { what, status });
        }
        let mut reverted = None;
        match action {
            DeploymentAction::Fail => {
                let asks = deployment.task_groups.values().any(|group| group.auto_revert);
                reverted = self.fail_deployment(&deployment, FAILED, asks);
            }
            DeploymentAction::Pause => {
                self.set_paused(&deployment, DeploymentStatus::Paused, PAUSED);
                let lacks_room = self
                    .state
                    .evals_of_job(&deployment.job_key())
                    .any(|eval| eval.status == model::EvalStatus::Blocked);
                if lacks_room && self.has_rule(Rule::PausesAreEvaluated) {
                    self.evaluate_deployment(&deployment, eval_id);
                }
                return Ok(Answer::Deployment { eval_id: EvalId::NIL, reverted });
            }
            DeploymentAction::Unblock => {
                self.unblock(&deployment);
                return Ok(Answer::Deployment { eval_id: EvalId::NIL, reverted });
            }
            DeploymentAction::Resume => {
                self.set_paused(&deployment, DeploymentStatus::Running, RUNNING);
            }
            DeploymentAction::Promote { all, groups } => self.promote(&deployment, *all, groups)?,
            DeploymentAction::SetHealth { healthy, unhealthy } => {
                reverted = self.set_health(&deployment, healthy, unhealthy)?;
            }
        }
        self.evaluate_deployment(&deployment, eval_id);
        Ok(Answer::Deployment { eval_id, reverted })
    }

    fn set_paused(&mut self, deployment: &Deployment, status: DeploymentStatus, description: &str) {
        let mut held = Deployment { status, status_description: description.into(), ..deployment.clone() };
        // Time spent paused does not count against the progress deadline.
        for (_, group) in held.task_groups.iter_mut().filter(|(_, group)| group.progress_deadline_ns > 0) {
            group.require_progress_by_ns = self.now_ns.saturating_add(group.progress_deadline_ns);
        }
        self.put_deployment(held);
    }

    fn promote(&mut self, deployment: &Deployment, all: bool, groups: &[String]) -> Result<(), Refusal> {
        let named = |group: &str| all || groups.iter().any(|name| name == group);
        let canaries: Vec<Arc<Allocation>> = {
            // At level 0 every canary that has ever been healthy counts, and only those are promoted.
            let promoted = |alloc: &Allocation| {
                if self.has_rule(Rule::DeploymentsCountWhatRuns) {
                    !alloc.terminal()
                } else {
                    alloc.verdict() == Some(true)
                }
            };
            let own = self
                .state
                .allocs_of_job(&deployment.job_key())
                .filter(|alloc| alloc.deployment_id == deployment.id);
            own.filter(|alloc| alloc.is_canary() && promoted(alloc)).cloned().collect()
        };
        let progress = self.state.progress(deployment);
        let mut short = Vec::new();
        for (name, group) in deployment.task_groups.iter().filter(|(name, _)| named(name)) {
            let have = match self.has_rule(Rule::DeploymentsCountWhatRuns) {
                true if group.promoted => continue,
                true => progress.of(name).canaries,
                false => canaries.iter().filter(|alloc| alloc.task_group == *name).count() as i64,
            };
            if have < group.desired_canaries {
                short.push(format!(
                    "Task group \"{name}\" has {have}/{} healthy allocations",
                    group.desired_canaries
                ));
            }
        }
        if !short.is_empty() {
            return Err(Refusal::UnhealthyCanaries { faults: short });
        }
        let mut promoted = deployment.clone();
        for (_, group) in promoted.task_groups.iter_mut().filter(|(name, _)| named(name)) {
            group.promoted = true;
            if group.require_progress_by_ns > 0 {
                group.require_progress_by_ns = self.now_ns.saturating_add(group.progress_deadline_ns);
            }
        }
        let waiting = promoted.task_groups.values().any(model::GroupDeployment::awaits_promotion);
        if !waiting && promoted.status == DeploymentStatus::Running {
            promoted.status_description = RUNNING.to_owned();
        }
        self.put_deployment(promoted);
        for alloc in canaries.iter().filter(|alloc| named(&alloc.task_group)) {
            let status = alloc.deployment_status.map(|status| DeploymentHealth { canary: false, ..status });
            self.put_alloc(Allocation { deployment_status: status, ..(**alloc).clone() }, true);
        }
        Ok(())
    }

    fn set_health(
        &mut self,
        deployment: &Deployment,
        healthy: &[AllocId],
        unhealthy: &[AllocId],
    ) -> Result<Option<u64>, Refusal> {
        for id in healthy.iter().chain(unhealthy) {
            match self.state.alloc(*id) {
                None => return Err(Refusal::UnknownAlloc { id: *id }),
                Some(alloc) if alloc.deployment_id != deployment.id => {
                    return Err(Refusal::AllocOfOther { id: *id, deployment: deployment.id });
                }
                Some(_) => {}
            }
        }
        let groups: BTreeSet<String> =
            unhealthy.iter().filter_map(|id| self.state.alloc(*id)).map(|a| a.task_group.clone()).inserted();
        for (ids, health) in [(healthy, true), (unhealthy, false)] {
            for id in ids {
                self.set_alloc_health(*id, health);
            }
        }
        if unhealthy.is_empty() {
            return Ok(None);
        }
        let group = |name: &String| deployment.task_groups.get(name);
        let revert = groups.iter().filter_map(group).any(|group| group.auto_revert);
        let fresh = self.state.deployment(deployment.id).cloned();
        Ok(self.fail_deployment(fresh.as_deref().unwrap_or(deployment), UNHEALTHY, revert))
    }

    fn set_alloc_health(&mut self, id: AllocId, healthy: bool) {
        let Some(alloc) = self.state.alloc(id).cloned() else { return };
        let old = alloc.deployment_status.unwrap_or_default();
        if old.healthy == Some(healthy) {
            return;
        }
        if !self.has_rule(Rule::DeploymentsCountWhatRuns) {
            self.count_verdict(&alloc, old.healthy, healthy);
        }
        let (timestamp_ns, modify_index) = (self.now_ns, self.index);
        let status = DeploymentHealth { healthy: Some(healthy), timestamp_ns, modify_index, ..old };
        self.put_alloc(Allocation { deployment_status: Some(status), ..(*alloc).clone() }, false);
    }

    pub(in crate::apply) fn evaluate_deployment(&mut self, deployment: &Deployment, id: EvalId) {
        let Some(job) = self.state.job(&deployment.job_key()).cloned() else { return };
        let has_own_priority = deployment.eval_priority > 0
            && (deployment.is_of(&job) || !self.has_rule(Rule::PrioritiesEndWithTheirVersion));
        let eval = Evaluation {
            id,
            namespace: job.namespace.clone(),
            priority: if has_own_priority { deployment.eval_priority } else { job.priority },
            kind: JobType::clone(&job.kind),
            triggered_by: Trigger::DeploymentWatcher,
            job_id: job.id.clone(),
            job_modify_index: job.job_modify_index,
            deployment_id: deployment.id,
            status: EvalStatus::Pending,
            trace: self.trace.to_owned(),
            ..Evaluation::default()
        };
        self.put_eval(eval);
    }
}

/// The action's name in the error for a terminal deployment.
fn what(action: &DeploymentAction) -> &'static str {
    match action {
        DeploymentAction::Fail => "fail",
        DeploymentAction::Pause => "pause",
        DeploymentAction::Resume => "resume",
        DeploymentAction::Unblock => "unblock",
        DeploymentAction::Promote { .. } => "promote",
        DeploymentAction::SetHealth { .. } => "set health of allocations for a",
    }
}
