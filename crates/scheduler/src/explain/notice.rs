//! All that a job waits for. `job explain` and `job wait` read [`notices`].
//!
//! A new reason is one more notice in [`paced`]. If it needs a person, [`super::may_stall`] must be true for its job.
//! It then reaches "Needs attention" and the metrics too, through [`super::Health`].

use std::cell::OnceCell;
use std::time::Duration;

use model::condition::ConditionKind;
use model::{Allocation, EvalStatus, Job, JobType};
use state::{Gate, State};

use super::defect::{Defect, failing_upstreams, lost_disk, missing_data};
use super::handover::former_writer_wait;
use super::reason::{eviction_advice, first_causes};
use super::waiting::gate;
use super::{
    awaits_promotion, deployment_wait, drain_waits, failed_evaluation, paced, stop_waits, volume_waits,
};
use crate::places::{Course, Places, Wait};

/// Number of allocations whose defects are told.
const DEFECTS_MAX: usize = 5;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Notice {
    /// What it is about, in one word. The API and the metrics show it.
    pub kind: &'static str,
    pub outlook: Outlook,
    /// Whole sentences.
    pub text: String,
    /// It follows from an operator's maintenance, and stalls the job only if that takes too long.
    pub is_planned: bool,
}

/// How a wait will end, from the best to the worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outlook {
    /// It is no wait.
    Note,
    /// It ends by itself.
    Passing,
    /// It may not end before a user acts, which can be the next step of a pipeline. `job wait` goes on waiting.
    Attention,
    /// Something has gone wrong, and `job wait` fails.
    Stopped,
}

impl Outlook {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Outlook::Note => "note",
            Outlook::Passing => "passing",
            Outlook::Attention => "attention",
            Outlook::Stopped => "stopped",
        }
    }
}

impl Notice {
    pub(super) fn new(kind: &'static str, outlook: Outlook, text: String) -> Notice {
        Notice { kind, outlook, text, is_planned: false }
    }

    pub fn needs_attention(&self) -> bool {
        self.outlook >= Outlook::Attention
    }
}

/// Every notice about a stored job.
pub fn notices(state: &State, job: &Job) -> Vec<Notice> {
    let key = job.key();
    let allocs = || state.allocs_of_job(&key).map(|alloc| &**alloc);
    let of = |kind, outlook| move |text| Notice::new(kind, outlook, text);
    let mut all = paced(state, job);
    if !stop_waits::is_stalled_by_waits(job) {
        all.extend(stop_waits::notices(state, job));
    }
    all.extend(super::children::failed_children(state, job));
    all.extend(paused_scheduler(state, job).map(of("scheduler", Outlook::Attention)));
    all.extend(failed_evaluation(state, job).map(of("evaluation", Outlook::Stopped)));
    all.extend(first_causes(state, job).into_iter().map(of("placement", Outlook::Note)));
    all.extend(eviction_advice(state, job).map(of("placement", Outlook::Attention)));
    all.extend(deployment(state, job));
    all.extend(
        allocs().filter(|alloc| !alloc.terminal()).filter_map(|alloc| defect(state, alloc)).take(DEFECTS_MAX),
    );
    let disk_waits = allocs()
        .filter(|alloc| !alloc.terminal())
        .filter_map(|alloc| super::homes::disk_wait(state, job, alloc));
    all.extend(disk_waits.take(DEFECTS_MAX).map(of("disk", Outlook::Attention)));
    let lost_disks = allocs().filter(|alloc| !alloc.terminal()).filter_map(lost_disk);
    all.extend(lost_disks.take(DEFECTS_MAX).map(of("disk", Outlook::Note)));
    let running = allocs().filter(|alloc| super::current::runs(alloc));
    all.extend(failing_upstreams(running).map(of("upstream", Outlook::Attention)));
    all.extend(delayed_attempt(state, job).map(of("reschedule", Outlook::Passing)));
    all.extend(volume_waits(state, allocs()).into_iter().map(of("volume", Outlook::Attention)));
    all.extend(drain_waits(state, allocs()).into_iter().map(of("drain", Outlook::Passing)));
    all
}

fn paused_scheduler(state: &State, job: &Job) -> Option<String> {
    let waits = state.scheduler_configuration().pause_eval_broker
        && state.evals_of_job(&job.key()).any(|eval| eval.status == EvalStatus::Pending);
    let text = "The job waits for the scheduler, which an operator has paused. \
                `drover operator scheduler set-config -pause-eval-broker=false` resumes it.";
    waits.then(|| text.to_owned())
}

/// What keeps a live allocation from its work, unless that is a failure or an ordinary start.
fn defect(state: &State, alloc: &Allocation) -> Option<Notice> {
    let Some(defect) = Defect::of(state, alloc) else {
        return missing_data(alloc).map(|text| Notice::new("template", Outlook::Note, text));
    };
    let (kind, outlook) = match defect.kind() {
        ConditionKind::CannotStart => ("template", Outlook::Attention),
        ConditionKind::Unknown => ("driver", Outlook::Attention),
        ConditionKind::AddressChanged => ("address", Outlook::Attention),
        ConditionKind::Unhealthy if alloc.verdict().is_none() || alloc.restart().has_turn() => {
            ("check", Outlook::Passing)
        }
        ConditionKind::Unhealthy => ("check", Outlook::Attention),
        _ if former_writer_wait(state, alloc).is_some() => ("volume", Outlook::Passing),
        _ => return None,
    };
    Some(Notice::new(kind, outlook, defect.reason(state, alloc)))
}

/// Batch work that an operator has stopped waits like a failure, but is not listed among the failures.
fn delayed_attempt(state: &State, job: &Job) -> Option<String> {
    let key = (job.kind == JobType::Batch).then(|| job.key())?;
    let mut stopped = state.allocs_of_job(&key).filter(|alloc| alloc.stopped_by_operator());
    let places = OnceCell::new();
    stopped.find_map(|alloc| {
        let place = places.get_or_init(|| Places::of(state, job)).of_alloc(alloc)?;
        let Course::Waits { why: Wait::Delay, until_ns: Some(until_ns) } = place.course else { return None };
        let since_ns = state.eval(alloc.follow_up_eval)?.create_time_ns;
        let delay = Duration::from_nanos(until_ns.saturating_sub(since_ns).max(0).unsigned_abs());
        Some(format!(
            "An operator has stopped {}. By its reschedule block, the next attempt begins {:.0} s after the stop.",
            alloc.name,
            delay.as_secs_f64()
        ))
    })
}

fn deployment(state: &State, job: &Job) -> Option<Notice> {
    let deployment = state.open_deployment(job)?;
    let outlook = match gate(state, job) {
        // The groups say whether all have found room since.
        Gate::Short if super::outcome::is_overcome(state, job, deployment) => Outlook::Note,
        Gate::Short | Gate::Failed | Gate::FailedBeforeTurn => Outlook::Stopped,
        Gate::Paused => Outlook::Attention,
        Gate::Canaries if awaits_promotion(state, deployment) => Outlook::Attention,
        _ => Outlook::Passing,
    };
    Some(Notice::new("deployment", outlook, deployment_wait(state, job)?))
}
