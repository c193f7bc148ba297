//! Applies client agents' allocation updates and desired transitions.

use model::alloc::{DeploymentHealth, DesiredTransition, Leaving, StatusChange};
use model::id::{AllocId, DeploymentId, NodeId};
use model::{AllocUpdate, Allocation, ClientStatus, Deployment, DesiredStatus, Evaluation, JobType, Trigger};
use sorting::SliceOrder;

use super::eval::pending_eval;
use super::{Tx, first_level, restarts};
use crate::Rule;
use crate::command::Seed;
use crate::outcome::{Outcome, Refusal};

impl Tx<'_> {
    pub(super) fn update_allocs(&mut self, node_id: NodeId, updates: &[AllocUpdate], seed: Seed) -> Outcome {
        if self.state.node(node_id).is_none() {
            return Outcome::Refused(Refusal::UnknownNode);
        }
        let mut failed = Vec::new();
        let mut back = Vec::new();
        let mut decisions = Vec::new();
        for update in updates {
            let Some(old) = self.state.alloc_on(node_id, update.id).cloned() else {
                continue;
            };
            let mut alloc = self.reported(&old, update);
            if old.client_status == ClientStatus::Unknown
                && alloc.client_status == ClientStatus::Running
                && !alloc.terminal()
            {
                // It may go on with its files for months, so a release from its absence must not last.
                alloc.change_files(|files| files.given_up.clear());
            }
            if let Some(services) = update.services.as_ref().filter(|_| !alloc.client_status.terminal()) {
                self.set_services(&alloc, services);
                // A check that passes may be all that another job waits for.
                if !self.state.jobs.links.waiting.is_empty() {
                    self.touched.push(alloc.job_key());
                }
            }
            if alloc == *old {
                continue;
            }
            let decided = alloc.verdict().filter(|_| alloc.verdict() != old.verdict());
            if let Some(healthy) = decided.filter(|_| !self.has_rule(Rule::DeploymentsCountWhatRuns)) {
                self.count_verdict(&alloc, None, healthy);
            }
            if decided.is_some()
                || self.has_rule(Rule::VerdictsChange) && alloc.runs_healthy() && !old.runs_healthy()
            {
                decisions.push(alloc.deployment_id);
            }
            if self.is_back(&old, &alloc) {
                back.push(alloc.clone());
            }
            let newly_failed = alloc.client_status == ClientStatus::Failed && !old.client_status.terminal();
            // Without a reschedule policy, as in system jobs, there is no replacement to evaluate.
            let again = || alloc.group().is_some_and(|group| group.reschedule_policy.is_some());
            if newly_failed && again() && alloc.desired_status == DesiredStatus::Run {
                failed.push(alloc.clone());
            }
            let has_other_files = alloc.found_files() != old.found_files();
            self.put_alloc(alloc, false);
            if has_other_files {
                self.pass_files_on(update.id);
                self.recall_canaries_without_files(update.id);
            }
        }
        let mut number = 0;
        self.evaluate_jobs_of(&failed, Trigger::AllocFailure, seed, &mut number);
        self.evaluate_jobs_of(&back, Trigger::Reconnect, seed, &mut number);
        self.evaluate_deployments(decisions, seed, &mut number);
        Outcome::Done
    }

    /// What an allocation becomes by its agent's report.
    pub(super) fn reported(&self, old: &Allocation, update: &AllocUpdate) -> Allocation {
        let denies_failure =
            (old.client_status, update.client_status) == (ClientStatus::Failed, ClientStatus::Complete);
        if denies_failure && self.has_rule(Rule::FailuresAreFinal) {
            return old.clone();
        }
        let mut alloc = with_update(old, update);
        if update.network_address.is_some() && self.has_rule(Rule::NetworkAddressesAreStored) {
            alloc.network_address = update.network_address.map(Box::new);
        }
        if update.found_files.is_some() && self.has_rule(Rule::FilesBindMembers) {
            alloc.change_files(|files| files.found.clone_from(&update.found_files));
        }
        if alloc.reports_finished_work() {
            self.note_leaving(&mut alloc, Leaving::Finished);
        }
        self.take_verdict(old, update, &mut alloc);
        restarts::take_report(old, update.restart, &mut alloc);
        if self.has_rule(Rule::OpenVerdictsAreStored) {
            let is_open = update.judged_again && update.healthy.is_none();
            alloc.change_pacing(|pacing| pacing.is_judged_again = is_open);
        }
        if alloc != *old {
            alloc.modify_time_ns = update.modify_time_ns;
        }
        alloc
    }

    fn take_verdict(&self, old: &Allocation, update: &AllocUpdate, alloc: &mut Allocation) {
        let deploying =
            || self.state.deployment(old.deployment_id).is_some_and(|deployment| deployment.status.active());
        let healthy = match old.verdict() {
            _ if !self.has_rule(Rule::VerdictsChange) => first_level::verdict(old, update),
            // A deployment must not rely on an allocation that has crashed, whatever was said of it before.
            _ if alloc.awaits_rescheduling() && old.occupies() && deploying() => Some(false),
            known if update.deployment_id != old.deployment_id => known,
            None => update.healthy,
            Some(true) if update.judged_again && deploying() => update.healthy,
            known => known,
        };
        if healthy == old.verdict() {
            return;
        }
        // Nomad marks the unhealthy allocations of a deployment as free to be replaced.
        if healthy == Some(false) && !old.deployment_id.is_nil() {
            alloc.desired_transition.reschedule = Some(true);
        }
        let (timestamp_ns, status) = (update.health_timestamp_ns, old.deployment_status.unwrap_or_default());
        alloc.deployment_status =
            Some(DeploymentHealth { healthy, timestamp_ns, modify_index: self.index, ..status });
    }

    /// True if the report tells the scheduler what became of an allocation while the servers did not look.
    fn is_back(&self, old: &Allocation, alloc: &Allocation) -> bool {
        let ended = !old.terminal() && alloc.client_status == ClientStatus::Complete;
        // The allocation was stopped after the restored backup was taken, so the restored state wants it running.
        let undone = ended && old.modify_index < self.state.restored_index;
        // Only its agent ends a service without a failure, as for `stop_on_client_after`.
        let stops_itself = || alloc.group().is_some_and(|group| group.stop_on_client_after_ns().is_some());
        let given_up = ended
            && self.has_rule(Rule::UnaskedEndsAreEvaluated)
            && (alloc.job.kind == JobType::Service || stops_itself());
        let known_again = old.client_status == ClientStatus::Unknown
            && (self.has_rule(Rule::UnaskedEndsAreEvaluated) || !alloc.terminal());
        let is_done_after_all = (old.client_status == ClientStatus::Lost
            || self.has_rule(Rule::StoppedFinishesAreEvaluated))
            && old.leaving() != alloc.leaving()
            && alloc.leaving() == Some(Leaving::Finished)
            && self.has_rule(Rule::LateFinishesAreEvaluated)
            && self.state.evals_of_job(&alloc.job_key()).any(|eval| !eval.terminal());
        undone || given_up || known_again || is_done_after_all
    }

    /// Records desired transitions. Terminal allocations get them too, as a record of why they ended.
    pub(super) fn transition_allocs(
        &mut self,
        transitions: &[(AllocId, DesiredTransition)],
        evals: &[Evaluation],
    ) -> Outcome {
        for (id, transition) in transitions {
            let Some(old) = self.state.alloc(*id).cloned() else { continue };
            let mut alloc = (*old).clone();
            // With `replace = false`, only an operator's stop gives up one that cannot be reached.
            let has_no_place = old.leaving() == Some(Leaving::JobStopped)
                && old.client_status != ClientStatus::Unknown
                && self.has_rule(Rule::StoppedJobsLeaveNoGap);
            if transition.should_migrate() && (old.occupies() || old.awaits_rescheduling()) && !has_no_place {
                self.note_leaving(&mut alloc, Leaving::of_operator(transition, &old.job.kind));
            }
            if transition.should_migrate() && old.client_status == ClientStatus::Lost {
                // Its tasks may still serve, and get no more calls.
                self.remove_services_of(*id);
            }
            alloc.desired_transition.merge(transition);
            if alloc != *old {
                alloc.modify_time_ns = self.now_ns;
                self.put_alloc(alloc, true);
            }
        }
        for eval in evals {
            self.put_eval(Evaluation { trace: self.trace.to_owned(), ..eval.clone() });
        }
        Outcome::Done
    }

    /// Creates an evaluation for each active deployment in which an allocation's health has changed.
    fn evaluate_deployments(&mut self, mut ids: Vec<DeploymentId>, seed: Seed, number: &mut u64) {
        ids.sort_unstable();
        ids.dedup();
        for id in ids {
            let Some(deployment) = self.state.deployment(id).cloned() else { continue };
            if deployment.status.active() && !self.only_collects_verdicts(&deployment) {
                self.evaluate_deployment(&deployment, seed.eval_id(*number));
                *number += 1;
            }
        }
    }

    /// True while all of the job's allocations are live and of this deployment, and more verdicts are to come. A verdict
    /// then lets the scheduler do nothing new, and an evaluation for each would cost more than the allocation.
    fn only_collects_verdicts(&self, deployment: &Deployment) -> bool {
        let groups = || deployment.task_groups.values();
        let tally = self.state.jobs.tally(&deployment.job_key());
        let placed: i64 = groups().map(|group| group.placed_allocs).sum();
        self.has_rule(Rule::VerdictsAreGathered)
            && groups().all(|group| group.desired_canaries + group.unhealthy_allocs == 0)
            && groups().any(|group| group.healthy_allocs < group.desired_total)
            && [tally.allocs, tally.allocs_live].iter().all(|&count| i64::try_from(count) == Ok(placed))
    }

    /// Creates one evaluation per affected job, in the same command so that none can be lost.
    fn evaluate_jobs_of(&mut self, allocs: &[Allocation], why: Trigger, seed: Seed, number: &mut u64) {
        let mut jobs: Vec<_> = allocs.iter().map(Allocation::job_key).collect();
        jobs.order();
        jobs.dedup();
        for key in jobs {
            let Some(job) = self.state.job(&key).filter(|job| !job.stop) else {
                continue;
            };
            *number += 1;
            let eval = Evaluation {
                trace: self.trace.to_owned(),
                ..pending_eval(seed.eval_id(*number - 1), job, why)
            };
            self.put_eval(eval);
        }
    }
}

/// Applies an agent's update to an allocation. A lost allocation stays lost, and a terminal one never becomes
/// non-terminal.
fn with_update(old: &Allocation, update: &AllocUpdate) -> Allocation {
    let mut alloc = old.clone();
    let resurrection = old.client_status.terminal() && !update.client_status.terminal();
    if !resurrection && old.client_status != ClientStatus::Lost {
        if old.client_status == ClientStatus::Unknown && update.client_status != ClientStatus::Unknown {
            let (status, time_ns) = (update.client_status, update.modify_time_ns);
            alloc.status_changes.push(StatusChange { status, time_ns });
        }
        alloc.client_status = update.client_status;
        alloc.client_description = update.client_description.as_str().into();
    }
    if !update.task_states.is_empty() {
        alloc.task_states = update.task_states.clone();
    }
    alloc
}
