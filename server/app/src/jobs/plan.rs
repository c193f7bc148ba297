//! `job plan`: runs the real scheduler on a private copy of the state.

use std::sync::Arc;
use std::time::{Duration, Instant};

use acl::Capability;
use api::diff::GroupDiff;
use api::evaluations::Annotations;
use api::plan::{PlanRequest, PlanResponse, annotate};
use model::job::mistake::{Mistake, texts};
use model::job::warnings::warnings_text;
use model::{Allocation, Evaluation, Job, Trigger};
use scheduler::reconcile::in_place_update::replaced_tasks;
use scheduler::{Context, Decision, process};
use sorting::Inserted;
use state::State;

use super::admission::{effects, own_volumes, require_job};
use super::whatif::size::allocs_of;
use crate::Jobs;
use crate::requests::answer_memory::{Account, CountedBuffer, Held, LazyJson, Purpose, SMALL};
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

/// The memory that the scheduler and its copy of the state take for each group.
const GROUP_BYTES: usize = 8 << 10;
/// The same for each allocation that it may place.
const PLACEMENT_BYTES: usize = 512;

/// A [`PlanResponse`], with its index.
pub struct EncodedPlan {
    pub json: LazyJson,
    pub index: u64,
    /// It holds the text so far.
    pub account: Account,
}

/// A plan's request, and what is known before the scheduler runs.
struct Question {
    caller: Caller,
    account: Account,
    with_diff: bool,
    warnings: Vec<String>,
    mistakes: Vec<Mistake>,
    left_regions: LeftRegions,
}

/// The regions that a multiregion job would leave altogether.
#[derive(Default)]
pub(crate) struct LeftRegions {
    pub(crate) names: Vec<String>,
    pub(crate) warnings: Vec<String>,
}

/// Encodes the diff of two jobs group by group, because it takes many times their memory.
pub fn encoded_diff(
    old: Option<&Job>,
    new: &Job,
    account: &Account,
    annotate: &dyn Fn(&mut GroupDiff),
) -> Result<LazyJson, ApiError> {
    let mut groups = CountedBuffer::new(account);
    let rest = api::diff::job_by_group(old, new, &mut |mut group| {
        annotate(&mut group);
        groups.push_item(&group)
    })?;
    let groups = Some(groups.finish()?).filter(|text| !text.bytes.is_empty());
    let member = groups.map(|text| (r#""TaskGroups":null"#, LazyJson::from(text).in_brackets()));
    LazyJson::filled(account.encode(&rest)?, member)
}

/// Fills in the timestamps that a real registration would have recorded.
fn stamp(decision: &mut Decision, now_ns: i64, elapsed: Duration) {
    let elapsed_ns = i64::try_from(elapsed.as_nanos()).unwrap_or(i64::MAX);
    let blocked = decision.blocked.iter_mut().flat_map(|blocked| {
        (blocked.create_time_ns, blocked.modify_time_ns) = (now_ns, now_ns);
        blocked.failed_tg_allocs.iter_mut()
    });
    for (_, metric) in decision.eval.failed_tg_allocs.iter_mut().chain(blocked) {
        metric.allocation_time_ns = elapsed_ns;
    }
}

/// The allocations that the plan would preempt.
fn preempted<'a>(state: &'a State, decision: &'a Decision) -> impl Iterator<Item = &'a Arc<Allocation>> {
    let ids = decision.plan.placements.iter().flat_map(|placement| &placement.preempted);
    ids.filter_map(|id| state.alloc(*id))
}

/// A group's placement failure, with the drivers that the nodes lack. `job explain` cannot name them for a job that is
/// not registered.
fn failure(state: &State, job: &Job, group: &str, metric: &model::AllocMetric) -> api::evaluations::Metric {
    let mut shown = api::evaluations::Metric::from(metric);
    if let Some(group) = job.group(group).filter(|_| shown.lacks_drivers()) {
        shown.missing_drivers = scheduler::explain::missing_drivers(state, job, group);
    }
    shown
}

/// The first launch time of a periodic job, in the job's time zone.
fn next_launch(state: &State, job: &Job, now_ns: i64) -> Option<String> {
    let schedule = state.schedule_of(job).filter(|_| job.has_active_schedule())?;
    schedule.next(now_ns).map(|at_ns| schedule.local_text(at_ns))
}

impl Jobs<'_> {
    /// Computes what would change if the job were registered now. It waits for `left_regions` before it takes a turn
    /// or memory, so that a slow region holds up no other caller.
    pub(crate) async fn plan_job(
        self,
        caller: &Caller,
        request: PlanRequest,
        namespace: Option<&str>,
        left_regions: impl Future<Output = LeftRegions>,
    ) -> Result<EncodedPlan, ApiError> {
        let asked = require_job(request.job)?;
        let dropped = asked.dropped_keys();
        let mut job = self.admit_dry_run(caller, asked, namespace)?;
        job.forced_ns = self.forced_time(&job, request.force);
        caller.may_submit(&job, Capability::PlanJob, request.policy_override)?;
        super::admission::services::may_take_names(self.app, caller, &job)?;
        let mut failed = self.app.policies().judge_plan(caller, &job, request.policy_override).await?;
        failed.extend(own_volumes::judge(self.app, caller, &job, request.policy_override).await?);
        let mut mistakes = self.mistakes(caller, &job, dropped);
        mistakes.extend(effects::losses(&self.app.state(), caller, &job));
        let warnings = [
            texts(&mistakes),
            self.warnings(&job),
            failed,
            self.retry_warning(caller, &job),
            self.keeps_the_broken(&job),
            self.keeps_idle_members(caller, &job),
            self.dependency_warnings(caller, &job),
            self.app.mesh().upstream_warnings(caller, &job),
            self.region_warnings(&job),
        ]
        .concat();
        let question = Question {
            caller: caller.clone(),
            account: Account::new(&self.app.answer_memory, caller.team()),
            with_diff: request.diff,
            warnings,
            mistakes,
            left_regions: left_regions.await,
        };
        let turn = self.app.long_work.turn(&caller.team()).await;
        let eval = self.new_eval(&job.key(), job.kind.clone(), job.priority, Trigger::JobRegister);
        let context = Context { now_ns: self.app.clock.now_ns(), seed: self.app.seed() };
        // Cloning is O(1), and writes to the clone reach neither the log nor the disk.
        let state = (*self.app.state()).clone();
        let groups = state.job(&job.key()).map_or(0, |old| old.task_groups.len()).max(job.task_groups.len());
        let size = groups * GROUP_BYTES + allocs_of(&job, state.nodes().count()) * PLACEMENT_BYTES;
        let memory =
            (size > SMALL).then(|| question.account.reserve(Purpose::Computation, size)).transpose()?;
        turn.run(move || plan(state, &job, eval, &context, question, memory.flatten())).await
    }
}

/// Registers the job in `state` and schedules it. It may take seconds.
fn plan(
    mut state: State,
    job: &Job,
    eval: Evaluation,
    context: &Context,
    question: Question,
    while_it_computes: Option<Held>,
) -> Result<EncodedPlan, ApiError> {
    let Question { caller, account, with_diff, mut warnings, mut mistakes, left_regions } = question;
    let (existing, now_ns) = (state.job(&job.key()).cloned(), context.now_ns);
    let next_launch = next_launch(&state, job, now_ns);
    state.simulate_registration(job, &eval, now_ns)?;
    let began = Instant::now();
    // A periodic or parameterized job stores no evaluation, but is planned like any other.
    let eval = state.eval(eval.id).map_or(eval, |eval| (**eval).clone());
    let mut decision = process(&state, &eval, context);
    stamp(&mut decision, now_ns, began.elapsed());
    if let Some(job) = state.job(&job.key()) {
        let mut unplaced = decision.eval.failed_tg_allocs.keys().filter_map(|name| job.group(name));
        warnings.extend(unplaced.find_map(|group| scheduler::explain::data_wait(&state, job, group)));
        warnings.extend(scheduler::explain::forbidden_eviction(&state, job, &decision.eval));
        warnings.extend(scheduler::explain::data_warnings(&state, job));
        let waits =
            decision.waits.iter().filter_map(|wait| scheduler::explain::stop_warning(&state, job, wait));
        warnings.extend(super::members::readable(
            &caller,
            job,
            waits.collect(),
            "The update waits for members of the job that do not serve.",
        ));
    }
    let unplaced = Vec::from_iter(decision.eval.failed_tg_allocs.keys().map(String::as_str));
    let overlaps = effects::overlaps(&state, &caller, job, existing.as_deref(), &unplaced);
    warnings.extend(texts(&overlaps));
    mistakes.extend(overlaps);
    let updates = decision.eval.plan_annotations.clone().unwrap_or_default();

    let mut warnings = warnings_text(&warnings);
    for text in left_regions.warnings {
        warnings = format!("{}\n\n{text}", warnings.trim_end()).trim_start().to_owned();
    }
    let failed = Some(&decision.eval.failed_tg_allocs).filter(|failed| !failed.is_empty());
    let index = existing.as_ref().map_or(0, |job| job.job_modify_index);
    let victims = preempted(&state, &decision).count();
    let preempted: Vec<_> = preempted(&state, &decision)
        .filter(|alloc| caller.rights.namespace(&alloc.namespace, &[Capability::ReadJob]))
        .map(|alloc| (&**alloc).into())
        .collect();
    let hidden_preemptions = (victims - preempted.len()) as u64;
    let preempted_allocs = Some(preempted).filter(|allocs| !allocs.is_empty());
    let stopped = decision.plan.stops.iter().filter_map(|stop| state.alloc(stop.alloc_id));
    let running = stopped.filter(|alloc| alloc.client_status == model::ClientStatus::Running);
    let will_fail = !job.stop && mistakes.iter().any(|mistake| mistake.is_fatal);
    let rest = PlanResponse {
        stopped_in_vain: if will_fail { running.count() as u64 } else { 0 },
        mistakes,
        annotations: Some(Annotations { hidden_preemptions, preempted_allocs, ..(&updates).into() }),
        created_evals: decision.blocked.as_ref().map(|blocked| vec![blocked.into()]),
        diff: None,
        failed_tg_allocs: failed.map(|failed| {
            failed
                .iter()
                .map(|(group, metric)| (group.clone(), failure(&state, job, group, metric)))
                .inserted()
        }),
        index,
        job_modify_index: index,
        left_regions: left_regions.names,
        next_periodic_launch: next_launch,
        warnings,
    };
    drop((state, decision, while_it_computes));
    let diff = with_diff.then(|| {
        let replaced = existing.iter().flat_map(|old| replaced(old, job)).inserted();
        encoded_diff(existing.as_deref(), job, &account, &|group| annotate(group, &updates, &replaced))
    });
    let diff = diff.transpose()?.map(|diff| (r#""Diff":null"#, diff));
    Ok(EncodedPlan { json: LazyJson::filled(account.encode(&rest)?, diff)?, index, account })
}

/// The group and the name of each task whose change replaces allocations.
fn replaced<'a>(old: &'a Job, new: &'a Job) -> impl Iterator<Item = (&'a str, &'a str)> {
    let pairs = old.task_groups.iter().filter_map(|before| Some((before, new.group(&before.name)?)));
    pairs.flat_map(|(before, after)| {
        replaced_tasks(old, before, new, after).map(|task| (before.name.as_str(), task.name.as_str()))
    })
}
