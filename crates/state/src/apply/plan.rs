//! Applies a plan, rechecking each node against the newest state.
//!
//! The scheduler used an older snapshot, and `plan_check` is only a pre-check. Placements that no longer fit are
//! dropped, and the outcome names their nodes so that the worker retries.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::alloc::{DeploymentHealth, Leaving, alloc_name};
use model::alloc::{RescheduleEvent, StatusChange};
use model::id::{AllocId, NodeId};
use model::injected_faults::{self, Bug};
use model::plan::{InPlaceUpdate, Mark, Placement, Plan, PlannedStop};
use model::{AllocatedResources, Allocation, ClientStatus, DesiredStatus, Evaluation, Job, PlanResult};
use smallvec::SmallVec;
use sorting::Inserted;

use super::Tx;
use super::succession::Forerunners;
use crate::Rule;
use crate::outcome::Outcome;
use crate::table::Table;

/// Maximum reschedule history per allocation. It is more than a policy interval needs, and bounds the row size.
const RESCHEDULE_EVENTS_MAX: usize = 64;
/// How many allocations a plan asks for a copy of its job.
const COPIES_TRIED: usize = 16;

impl Tx<'_> {
    pub(super) fn apply_plan(&mut self, tenure: u64, plan: &Plan, evals: Vec<Evaluation>) -> Outcome {
        if let Err(refused) = self.holds_tenure(tenure) {
            return refused;
        }
        let mut result = PlanResult { index: self.index, ..PlanResult::default() };
        let job = self.state.job_version(&plan.job, plan.job_create_index, plan.job_version).cloned();
        let current = self.state.job(&plan.job).cloned();
        let up_to_date =
            |job: &Job| current.as_ref().is_some_and(|now| now.version == job.version && !now.stop);
        let moves = !plan.placements.is_empty() || !plan.in_place.is_empty();
        if moves && !job.as_deref().is_some_and(up_to_date)
            || self.state.eval(plan.eval_id).is_none_or(|eval| eval.terminal())
            || self.exceeds_quota(plan)
            || self.has_rule(Rule::OvertakenPlansAreStale) && self.is_overtaken(plan, moves)
            || self.is_overtaken_by_stop(plan)
            || self.is_overtaken_by_files(plan)
        {
            result.stale = true;
            return Outcome::Plan(result);
        }
        let resources = self.state.resources_of(plan);
        result.trimmed = self.nodes_that_refuse(plan, &resources);
        if plan.all_at_once && !result.trimmed.is_empty() {
            return Outcome::Plan(result);
        }
        for stop in &plan.stops {
            self.stop_alloc(stop);
        }
        // Marks refer to evaluations in this command, so apply them only if those are written too.
        let is_whole = result.trimmed.is_empty() && !evals.iter().all(|eval| plan.is_for_preempted(eval));
        for mark in plan.marks.iter().filter(|_| is_whole) {
            self.mark_alloc(mark);
        }
        self.change_deployments_for(plan);
        if let Some(job) = job {
            let (forerunners, in_use) = (self.forerunners(plan, &job), self.copy_in_use(plan, &job));
            for update in &plan.in_place {
                self.update_in_place(plan, update, &job);
            }
            for (placement, resources) in plan.placements.iter().zip(resources) {
                let older = placement.older_version.filter(|version| *version != job.version);
                let older = older.and_then(|_| self.state.job_of_placement(plan, placement)).cloned();
                if let Some(resources) =
                    resources.filter(|_| result.trimmed.binary_search(&placement.node_id).is_err())
                {
                    self.place(plan, placement, older.as_ref().unwrap_or(&in_use), resources, &forerunners);
                    result.placed += 1;
                }
            }
        }
        self.pin_after_plan(plan);
        // Nomad advances the allocations index for every plan, and clients block on it.
        self.touch_table(Table::Allocs);
        for eval in evals {
            if result.trimmed.is_empty()
                || self.has_rule(Rule::PreemptedJobsAreEvaluated) && plan.is_for_preempted(&eval)
            {
                self.update_eval(eval);
            }
        }
        Outcome::Plan(result)
    }

    fn change_deployments_for(&mut self, plan: &Plan) {
        if let Some(deployment) = &plan.deployment {
            self.put_deployment(deployment.clone());
        }
        for update in &plan.deployment_updates {
            self.change_deployment_status(update);
        }
        if self.has_rule(Rule::DeploymentsCountWhatRuns) {
            self.set_totals(plan.running_deployment, &plan.totals);
        }
    }

    /// Each change of a job's status copies the job. Work that waits for room changes it again and again, so new
    /// allocations take an equal copy from one of a few others, and do not each keep their own.
    fn copy_in_use(&self, plan: &Plan, job: &Arc<Job>) -> Arc<Job> {
        let key = |job: &Job| (job.create_index, job.version, job.job_modify_index, job.status, job.stable);
        let others = self.state.allocs_of_job(&plan.job).take(plan.placements.len().min(1) * COPIES_TRIED);
        let mut copies = others.map(|alloc| &alloc.job);
        copies
            .find(|copy| key(copy) == key(job) && copy.version_tag == job.version_tag)
            .unwrap_or(job)
            .clone()
    }

    /// True if, since the snapshot, the job was purged and registered again, its deployment was paused, was promoted or
    /// has ended, or an allocation to update has completed.
    fn is_overtaken(&self, plan: &Plan, moves: bool) -> bool {
        let reborn = self.state.job(&plan.job).is_some_and(|job| job.create_index != plan.job_create_index);
        let running = self
            .state
            .deployment(plan.running_deployment)
            .is_some_and(|deployment| deployment.status.advances());
        // Finished batch work would stay at the old version, and a later evaluation would do it again.
        let ended = |update: &InPlaceUpdate| {
            self.state
                .alloc(update.alloc_id)
                .is_some_and(|alloc| alloc.client_status == ClientStatus::Complete)
        };
        // A canary that comes after the promotion may have a name beyond the count.
        let is_promoted = |placement: &Placement| {
            let deployment = self.state.deployment(placement.deployment_id);
            deployment
                .and_then(|deployment| deployment.task_groups.get(&placement.task_group))
                .is_some_and(|group| group.promoted)
        };
        let late_canary = self.has_rule(Rule::LateCanariesAreStale)
            && plan.placements.iter().any(|placement| placement.canary && is_promoted(placement));
        late_canary
            || moves && reborn
            || plan.in_place.iter().any(ended)
            || !plan.running_deployment.is_nil() && !running
    }

    /// True if the plan's update counts on a budget that a move or a restart has used since, or if it would fill a place
    /// that an operator has begun to hold.
    fn is_overtaken_by_stop(&self, plan: &Plan) -> bool {
        let updates = plan.stops.iter().any(|stop| stop.why == Some(Leaving::Update));
        let mut previous =
            plan.placements.iter().map(|placement| placement.previous).filter(|id| !id.is_nil());
        // The scheduler may name a hold that it has seen: the job was stopped since, and the disk is still wanted.
        let is_unseen = |alloc: &Allocation| {
            !self.has_rule(Rule::FilesBindMembers) || alloc.modify_index > plan.snapshot_index
        };
        updates && self.state.is_budget_used_after(&plan.job, plan.snapshot_index)
            || previous
                .any(|id| self.state.alloc(id).is_some_and(|alloc| alloc.is_held() && is_unseen(alloc)))
    }

    /// The nodes on which not all placements still fit, in order. `resources` has those of each placement.
    fn nodes_that_refuse(&self, plan: &Plan, resources: &[Option<AllocatedResources>]) -> Vec<NodeId> {
        let preempted = plan.placements.iter().flat_map(|placement| &placement.preempted);
        let stopped: BTreeSet<AllocId> =
            plan.stops.iter().map(|stop| &stop.alloc_id).chain(preempted).copied().inserted();
        let mut all: Vec<_> = plan.placements.iter().map(|placement| placement.node_id).zip(0..).collect();
        all.sort_unstable();
        let takes = |on_node: &[(NodeId, usize)]| {
            let Some(node) = self.state.node(on_node[0].0).filter(|node| node.ready()) else { return false };
            let placements: SmallVec<_, 4> = on_node.iter().map(|(_, at)| &plan.placements[*at]).collect();
            let new = || on_node.iter().filter_map(|(_, at)| resources[*at].as_ref());
            placements.iter().all(|placement| self.state.alloc(placement.alloc_id).is_none())
                && new().count() == placements.len()
                && self.state.node_takes(node, &stopped, new()).is_ok()
                && !self.volume_is_taken(node, plan, &placements, &stopped)
                && !self.claim_is_taken(node, plan, &placements, &stopped)
        };
        let by_node = all.chunk_by(|one, next| one.0 == next.0);
        let refusing =
            by_node.filter(|on_node| !injected_faults::is_active(Bug::PlanOnOldSnapshot) && !takes(on_node));
        refusing.map(|on_node| on_node[0].0).collect()
    }

    fn stop_alloc(&mut self, stop: &PlannedStop) {
        let Some(alloc) = self.state.alloc(stop.alloc_id) else {
            return;
        };
        let mut alloc = (**alloc).clone();
        if let Some(why) = stop.why {
            self.note_leaving(&mut alloc, why);
        }
        alloc.desired_status = DesiredStatus::Stop;
        alloc.desired_description = stop.description.as_str().into();
        alloc.modify_time_ns = self.now_ns;
        if let Some(status) = stop.client_status {
            self.note_status(&mut alloc, status);
        }
        if !stop.follow_up_eval.is_nil() {
            alloc.follow_up_eval = stop.follow_up_eval;
        }
        self.put_alloc(alloc, true);
    }

    /// Sets a client status on the servers' authority, recording changes to or from `unknown`.
    fn note_status(&self, alloc: &mut Allocation, status: ClientStatus) {
        // The agent's report of the end may have overtaken the plan.
        if alloc.client_status == status || self.has_rule(Rule::ReportedEndsStand) && !alloc.occupies() {
            return;
        }
        if [alloc.client_status, status].contains(&ClientStatus::Unknown) {
            alloc.status_changes.push(StatusChange { status, time_ns: self.now_ns });
        }
        alloc.client_status = status;
    }

    fn mark_alloc(&mut self, mark: &Mark) {
        let outdated = |alloc: &Allocation| {
            self.has_rule(Rule::ReportedEndsStand) && mark.client_status.is_some() && !alloc.occupies()
        };
        let Some(alloc) = self.state.alloc(mark.alloc_id).filter(|alloc| !outdated(alloc)) else {
            return;
        };
        let mut alloc = (**alloc).clone();
        if let Some(status) = mark.client_status {
            self.note_status(&mut alloc, status);
        }
        if !mark.client_description.is_empty() {
            alloc.client_description = mark.client_description.as_str().into();
        }
        alloc.follow_up_eval = mark.follow_up_eval;
        alloc.modify_time_ns = self.now_ns;
        // Notifying the node makes a reconnecting agent report the allocation's real status.
        self.put_alloc(alloc, mark.client_status.is_some());
    }

    fn update_in_place(&mut self, plan: &Plan, update: &InPlaceUpdate, job: &std::sync::Arc<Job>) {
        let Some(alloc) = self.state.alloc(update.alloc_id).filter(|alloc| !alloc.terminal()) else {
            return;
        };
        let mut alloc = (**alloc).clone();
        alloc.eval_id = plan.eval_id;
        alloc.job_create_index = job.create_index;
        alloc.job_version = job.version;
        alloc.job = job.clone();
        self.reconsider_former_writers(&mut alloc);
        alloc.modify_time_ns = self.now_ns;
        let other = alloc.deployment_id != update.deployment_id;
        if other {
            // A new deployment determines health from scratch.
            alloc.deployment_id = update.deployment_id;
            alloc.deployment_status = None;
        }
        if other && !update.deployment_id.is_nil() {
            alloc.deployment_status = Some(DeploymentHealth::default());
            self.count_placed(&alloc);
        }
        self.put_alloc(alloc, true);
    }

    fn preempt(&mut self, id: AllocId, by: AllocId) {
        let Some(alloc) = self.state.alloc(id).filter(|alloc| !alloc.terminal()) else {
            return;
        };
        let mut alloc = (**alloc).clone();
        self.note_leaving(&mut alloc, Leaving::Preempted);
        alloc.desired_status = DesiredStatus::Evict;
        alloc.desired_description =
            format!("{} {by}", Leaving::Preempted.description(&alloc.job.kind)).into();
        alloc.preempted_by = by;
        alloc.modify_time_ns = self.now_ns;
        self.put_alloc(alloc, true);
    }

    fn place(
        &mut self,
        plan: &Plan,
        placement: &Placement,
        job: &Arc<Job>,
        resources: AllocatedResources,
        forerunners: &Forerunners,
    ) {
        let Some(group) = job.group(&placement.task_group) else {
            return;
        };
        let node_name = self.state.node(placement.node_id).map(|node| node.name.clone()).unwrap_or_default();
        let deployment = || self.state.deployment(placement.deployment_id)?.task_groups.get(&group.name);
        let promoted = || {
            self.has_rule(Rule::OvertakenPlansAreStale) && deployment().is_some_and(|group| group.promoted)
        };
        let canary = placement.canary && !promoted();
        let mut alloc = Allocation {
            id: placement.alloc_id,
            eval_id: plan.eval_id,
            name: alloc_name(&job.id, &group.name, placement.index),
            node_id: placement.node_id,
            node_name,
            namespace: job.namespace.clone(),
            job_id: job.id.clone(),
            job_create_index: job.create_index,
            job_version: job.version,
            job: job.clone(),
            task_group: group.name.clone(),
            resources,
            deployment_id: placement.deployment_id,
            deployment_status: (!placement.deployment_id.is_nil())
                .then(|| DeploymentHealth { canary, ..DeploymentHealth::default() }),
            previous_allocation: placement.previous,
            reschedule_events: self.reschedule_events(placement, job).into(),
            preempted_allocations: placement.preempted.clone().into(),
            modify_time_ns: self.now_ns,
            trace: self.trace.into(),
            ..Allocation::default()
        };
        self.withhold(&mut alloc, forerunners);
        self.inherit_files(&mut alloc, placement);
        for preempted in &placement.preempted {
            self.preempt(*preempted, alloc.id);
        }
        if let Some(previous) = self.state.alloc(placement.previous) {
            super::restarts::inherit(previous, &mut alloc);
            let previous = Allocation { next_allocation: alloc.id, ..(**previous).clone() };
            self.put_alloc(previous, false);
        }
        let sticky = group.host_volumes(placement.index).filter(|(_, request)| request.sticky);
        self.claim_volumes(&alloc, sticky.map(|(name, _)| name));
        self.claim_own_volumes(&alloc, group.own_volumes(placement.index));
        self.count_placed(&alloc);
        self.put_alloc(alloc, true);
    }

    /// The reschedule history of a new allocation. An update or a migration starts with none, except at level 0.
    fn reschedule_events(&self, placement: &Placement, job: &Job) -> Vec<RescheduleEvent> {
        let inherits = |previous: &Allocation| {
            let is_loss = previous.leaving() == Some(Leaving::Lost) && previous.is_of(job);
            placement.rescheduled.is_some()
                || is_loss && self.has_rule(Rule::LossesKeepTheirHistory)
                || !self.has_rule(Rule::UpdatesStartWithoutHistory)
        };
        let Some(previous) = self.state.alloc(placement.previous).filter(|previous| inherits(previous))
        else {
            return Vec::new();
        };
        let mut events = previous.reschedule_events.to_vec();
        if let Some(rescheduled) = placement.rescheduled {
            events.push(RescheduleEvent {
                time_ns: rescheduled.time_ns,
                previous_alloc: previous.id,
                previous_node: previous.node_id,
                delay_ns: rescheduled.delay_ns,
            });
        }
        let excess = events.len().saturating_sub(RESCHEDULE_EVENTS_MAX);
        events.drain(..excess);
        events
    }
}
