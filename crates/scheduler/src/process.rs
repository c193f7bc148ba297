//! Processes an evaluation: reconciles, places each group and records why placements failed.

mod deployment;
mod follow_up;
mod place;
mod quota;
mod timers;

use std::collections::{BTreeMap, BTreeSet};

use model::deployment::Deployment;
use model::eval::DesiredUpdates;
use model::id::{AllocId, DeploymentId};
use model::injected_faults::{self, Bug};
use model::plan::{InPlaceUpdate, Plan};
use model::{EvalStatus, Evaluation, Job, Trigger};
use sorting::Inserted;
use state::State;

use quota::QuotaCheck;

use crate::reconcile::{self, GroupChanges, ReconcileInput};
use crate::stack::{Refused, Stack};
use crate::{Context, Decision};

/// Positions in the seed's id sequence. Allocations follow these; further evaluations start much later.
const DRAW_DEPLOYMENT: u64 = 0;
const DRAW_BLOCKED: u64 = 1;
const DRAW_ALLOCS: u64 = 2;
const DRAW_FOLLOW_UPS: u64 = 1 << 40;

/// Decides what an evaluation changes.
pub fn process(state: &State, eval: &Evaluation, context: &Context) -> Decision {
    assert!(
        !(injected_faults::is_active(Bug::SchedulerPanics) && eval.job_id.starts_with("panic")),
        "planted"
    );
    match decide(state, eval, context, &BTreeMap::new()) {
        (decision, without_room) if without_room.is_empty() => decision,
        (_, without_room) => decide(state, eval, context, &without_room).0,
    }
}

/// Also returns, by group, the indexes of the places that have found no room and so would hold up an update for ever.
fn decide(
    state: &State,
    eval: &Evaluation,
    context: &Context,
    without_room: &BTreeMap<String, BTreeSet<u64>>,
) -> (Decision, BTreeMap<String, BTreeSet<u64>>) {
    let key = eval.job_key();
    let job = state.job(&key).filter(|job| !job.stop).map(|job| &**job);
    let mut work = PlanBuilder::new(state, eval, context, job);
    let input = ReconcileInput {
        state,
        key: &key,
        job,
        deployment: work.deployment,
        rolled_out: job.is_some_and(|job| state.revisions(job).is_rolled_out()),
        eval: Some(eval),
        now_ns: context.now_ns,
        without_room,
    };
    let pending = work.pending_deployment(&input);
    if let Some(pending) = &pending {
        (work.deployment, work.deployment_id) = (Some(pending), pending.id);
        work.plan.deployment = Some(pending.clone());
    }
    let input = ReconcileInput { deployment: work.deployment, ..input };
    let mut changes = reconcile::reconcile(&input);
    // List every group of a stopped job, to reset its queued count in the summary.
    if let Some(stopped) = state.job(&key).filter(|job| job.stop) {
        let listed: BTreeSet<_> = changes.iter().map(|group| group.name.clone()).inserted();
        let others = stopped.task_groups.iter().filter(|group| !listed.contains(&group.name));
        changes.extend(others.map(|group| GroupChanges::new(&group.name)));
    }
    for group in &mut changes {
        let later = group.follow_ups(&input);
        work.plan.stops.append(&mut group.stops);
        work.plan.marks.append(&mut group.marks);
        work.eval.queued_allocations.insert(group.name.clone(), 0);
        for later in later {
            work.follow_up(later);
        }
    }
    let begins = work.settle_deployments(&changes);
    if let Some(job) = job {
        work.update_in_place(job, &mut changes);
        work.place_all(job, &mut changes);
        match begins {
            true => work.plan.deployment = Some(work.new_deployment(job, &changes)),
            false => work.recount_deployment(&changes, input.rolled_out),
        }
    }
    let without_room = job.map(|job| work.places_without_room(job, &changes)).unwrap_or_default();
    (work.finish(&changes), without_room)
}

struct PlanBuilder<'a> {
    state: &'a State,
    context: &'a Context,
    job: Option<&'a Job>,
    plan: Plan,
    eval: Evaluation,
    /// This version's newest deployment that has not succeeded.
    deployment: Option<&'a Deployment>,
    /// Deployment that placements count for.
    deployment_id: DeploymentId,
    stack: Option<Stack<'a>>,
    /// Set during a pass, if the namespace has a quota.
    quota: Option<QuotaCheck<'a>>,
    follow_ups: Vec<Evaluation>,
    drawn: u64,
    /// Allocations that keep running because their replacement does not fit.
    stuck: BTreeMap<AllocId, Refused>,
    /// A placement of an older version has failed. It may fit on node classes that rule the new version out.
    older_version_waits: bool,
}

impl<'a> PlanBuilder<'a> {
    fn new(state: &'a State, eval: &Evaluation, context: &'a Context, job: Option<&'a Job>) -> Self {
        let plan = Plan {
            eval_id: eval.id,
            job: eval.job_key(),
            job_create_index: job.map_or(0, |job| job.create_index),
            job_version: job.map_or(0, |job| job.version),
            snapshot_index: state.index(),
            all_at_once: job.is_some_and(|job| job.all_at_once),
            ..Plan::default()
        };
        let deployment = job.and_then(|job| state.open_deployment(job));
        let eval = Evaluation {
            snapshot_index: state.index(),
            failed_tg_allocs: Default::default(),
            placed_metrics: Default::default(),
            queued_allocations: Default::default(),
            ..eval.clone()
        };
        let active = deployment.filter(|deployment| deployment.status.active());
        PlanBuilder {
            state,
            context,
            job,
            plan,
            eval,
            deployment,
            deployment_id: active.map_or(DeploymentId::NIL, |deployment| deployment.id),
            stack: None,
            quota: None,
            follow_ups: Vec::new(),
            drawn: DRAW_ALLOCS,
            stuck: BTreeMap::new(),
            older_version_waits: false,
        }
    }

    fn update_in_place(&mut self, job: &Job, changes: &mut [GroupChanges]) {
        for changes in changes.iter_mut() {
            let watched = job.group(&changes.name).is_some_and(|group| group.rolling_update().is_some());
            let deployment_id = if watched { self.deployment_id } else { DeploymentId::NIL };
            let moved = changes.in_place.drain(..).map(|alloc_id| InPlaceUpdate { alloc_id, deployment_id });
            self.plan.in_place.extend(moved);
        }
    }

    fn finish(mut self, changes: &[GroupChanges]) -> Decision {
        // An allocation that the plan gives up must not be marked as unknown too.
        let lost: BTreeSet<_> = self
            .plan
            .stops
            .iter()
            .filter(|stop| stop.client_status.is_some())
            .map(|stop| stop.alloc_id)
            .inserted();
        self.plan.marks.retain(|mark| !lost.contains(&mark.alloc_id));
        // As in Nomad, annotations omit system job groups without changes.
        let system = self.eval.kind.runs_on_every_node();
        let shown = changes.iter().filter(|group| !system || group.updates != DesiredUpdates::default());
        self.eval.plan_annotations =
            Some(shown.map(|group| (group.name.clone(), group.updates.clone())).inserted());
        // Fall back to the job's newest deployment, which the CLI monitors after the evaluation.
        let newest =
            || self.state.latest_deployment(&self.plan.job).map_or(DeploymentId::NIL, |newest| newest.id);
        // The success of an earlier version would pass for that of one which waits, and a failure for that of a new count.
        let has_none = self.job.is_some_and(|job| job.hold.is_some() || job.kept_failure.is_some());
        let own = self.deployment_id;
        self.eval.deployment_id = if own.is_nil() && !has_none { newest() } else { own };
        // Block only for queued allocations. A new feasible node triggers its own evaluation.
        let failed = self.eval.queued_allocations.values().any(|&queued| queued > 0);
        let limited = self.eval.failed_tg_allocs.values().any(|metric| !metric.quota_exhausted.is_empty());
        let quota = limited.then(|| self.state.quota_of(&self.eval.namespace)).flatten();
        self.eval.quota_limit_reached = quota.map(|quota| quota.name.clone()).unwrap_or_default();
        let blocks_again = self.eval.triggered_by == Trigger::QueuedAllocs
            && self.eval.priority == self.eval.priority_in_force(self.job);
        if failed && blocks_again {
            // Still no capacity: block the same evaluation again, with updated metrics.
            self.eval.status = EvalStatus::Blocked;
            (self.eval.class_eligibility, self.eval.escaped_computed_class) = self.class_eligibility();
        } else {
            self.eval.status = EvalStatus::Complete;
        }
        let blocked = (failed && !blocks_again).then(|| self.blocked_eval());
        if let Some(blocked) = &blocked {
            self.eval.blocked_eval = blocked.id;
        }
        self.reevaluate_preempted_jobs();
        let waits = changes.iter().filter_map(|group| group.wait.clone()).collect();
        Decision { plan: self.plan, eval: self.eval, blocked, follow_ups: self.follow_ups, waits }
    }

    /// The node classes on which freed capacity would help, and whether it may help on any.
    fn class_eligibility(&self) -> (BTreeMap<String, bool>, bool) {
        let (classes, escaped) = self.stack.as_ref().map(Stack::class_eligibility).unwrap_or_default();
        (classes, escaped || self.older_version_waits)
    }
}
