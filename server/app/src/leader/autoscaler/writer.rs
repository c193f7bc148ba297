//! Writes what the policies of one job have found, together. A version for each group would cost the square of their
//! number, and allocations keep the versions that placed them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use controllers::autoscale::{self, Policy, PolicyError, Readings, Survey};
use model::job::{Cause, ScalingEvent};
use model::{Job, JobKey};
use parking_lot::Mutex;
use runtime::task::{restarting, spawn};
use sorting::Inserted;
use tokio::sync::Notify;
use tokio_util::task::AbortOnDropHandle;

use crate::App;
use crate::jobs::scaling::Asked;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

/// How long findings are gathered, for each group of the job. So a large job is copied less often than a small one.
const GATHERING: Duration = Duration::from_millis(5);
/// How many groups of a round are tried alone, when all together are refused.
const SINGLE_TRIES: usize = 8;

type Events = BTreeMap<String, ScalingEvent>;

/// One evaluation of a policy.
pub(super) struct Finding {
    /// Of the job when the evaluation began. The finding is dropped if the job has changed since.
    pub(super) job_modify_index: u64,
    pub(super) policy: Result<Policy, PolicyError>,
    /// When the metrics were asked for, ns since 1970. Those from a pause do not count as being from after it.
    pub(super) began_ns: i64,
    pub(super) readings: Readings,
}

/// Its task ends when it is dropped.
pub(super) struct Writer {
    inbox: Arc<Inbox>,
    _task: AbortOnDropHandle<()>,
}

#[derive(Default)]
struct Inbox {
    /// The newest of each group.
    findings: Mutex<BTreeMap<String, Finding>>,
    arrived: Notify,
}

impl Writer {
    pub(super) fn start(app: &Arc<App>, job: &JobKey) -> Arc<Writer> {
        let inbox = Arc::<Inbox>::default();
        let (app, job, own) = (app.clone(), job.clone(), inbox.clone());
        let task = spawn(restarting("scaling-writer", move || run(app.clone(), job.clone(), own.clone())));
        Arc::new(Writer { inbox, _task: AbortOnDropHandle::new(task) })
    }

    pub(super) fn hand_in(&self, group: &str, finding: Finding) {
        self.inbox.findings.lock().insert(group.to_owned(), finding);
        self.inbox.arrived.notify_one();
    }
}

async fn run(app: Arc<App>, key: JobKey, inbox: Arc<Inbox>) {
    let mut last_tried = String::new();
    loop {
        inbox.arrived.notified().await;
        let groups = app.state().job(&key).map_or(0, |job| job.task_groups.len());
        tokio::time::sleep(GATHERING * u32::try_from(groups).unwrap_or(u32::MAX)).await;
        let findings = std::mem::take(&mut *inbox.findings.lock());
        let Some(job) = app.state().job(&key).cloned().filter(|_| !findings.is_empty()) else { continue };
        let events = events_for(&app, &job, findings);
        if events.len() <= 1 || write(&app, &job, events.clone()).await.is_err() {
            write_singly(&app, &job, &events, &mut last_tried).await;
        }
    }
}

fn events_for(app: &App, job: &Job, findings: BTreeMap<String, Finding>) -> Events {
    let state = app.state();
    let survey = Survey::of(&state, job);
    let current =
        findings.into_iter().filter(|(_, finding)| finding.job_modify_index == job.job_modify_index);
    let events = current.filter_map(|(group, Finding { policy, began_ns, readings, .. })| {
        let event = match policy {
            Ok(policy) => {
                let advice =
                    policy.decide(survey.running(&group), job.group(&group)?.count, began_ns, &readings);
                autoscale::next_event(&survey, &group, &policy, &advice, began_ns)
            }
            Err(mistake) => autoscale::failure_event(
                &state,
                job,
                &group,
                &format!("the policy is invalid: {mistake}"),
                began_ns,
            ),
        };
        Some((group, event?))
    });
    events.inserted()
}

/// Goes on after `last_tried`, so that groups which are refused in each round do not keep the others from their turn.
async fn write_singly(app: &App, job: &Job, events: &Events, last_tried: &mut String) {
    // The event and the log have readers who may not read the job.
    let reader = if app.acls_enabled() { Caller::default() } else { Caller::UNCHECKED };
    let passed = events.keys().take_while(|group| **group <= *last_tried).count();
    for (group, event) in events.iter().cycle().skip(passed).take(SINGLE_TRIES.min(events.len())) {
        last_tried.clone_from(group);
        let why = match write(app, job, [(group.clone(), event.clone())].into()).await {
            Ok(()) if event.count.is_some() => return,
            Ok(()) => continue,
            Err(why) => why.read_by(&reader).text(),
        };
        let note = autoscale::failure_event(&app.state(), job, group, &why, app.clock.now_ns());
        // This is refused too if the job has changed, so a lost race leaves no note.
        if let Some(note) = note
            && let Err(error) = write(app, job, [(group.clone(), note)].into()).await
        {
            return tracing::debug!(
                job = job.id,
                ?error,
                "the autoscaler could not record why it does not act"
            );
        }
    }
}

/// Scales as a user would, but only if the job is still the one that was evaluated.
async fn write(app: &App, job: &Job, events: Events) -> Result<(), ApiError> {
    if events.values().any(|event| event.count.is_some()) {
        // Unlike a management token, the autoscaler is not exempt from `RejectJobRegistration`.
        app.access().accepts_jobs_from(&Caller::default())?;
    }
    let enforce_index = Some(job.job_modify_index);
    let asked =
        Asked { events: events.clone(), cause: Cause::Autoscale, enforce_index, policy_override: false };
    app.jobs().scale_groups(&Caller::UNCHECKED, job.key(), asked).await?;
    let (namespace, job) = (&job.namespace, &job.id);
    for (group, ScalingEvent { count, error, message, .. }) in events {
        if let Some(count) = count {
            app.metrics.counter("nomad.autoscaling.changes", &[]).add(1);
            tracing::info!(namespace, job, group, count, "the autoscaler changed a count: {message}");
        } else if error {
            tracing::warn!(namespace, job, group, "the autoscaler is {message}");
        }
    }
    Ok(())
}
