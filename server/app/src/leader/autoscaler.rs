//! Acts on the `scaling` policies of groups while this server leads. Each policy has a task of its own, so a slow query
//! delays only the policy that makes it.

mod prometheus;
mod sources;
mod usage;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::job_actions::ScaleRequest;
use controllers::autoscale::{self, Policy};
use model::job::ScalingEvent;
use model::{Job, JobKey};
use runtime::task::restarting;
use state::Table;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, MissedTickBehavior};

use crate::App;
use crate::access::Caller;
use crate::error::ApiError;
use sources::Sources;

/// The least time between two searches for new and changed policies.
const SEARCH_PAUSE: Duration = Duration::from_millis(500);
/// The longest wait for a policy's first evaluation. Changes of leader would starve a policy with a long interval.
const FIRST_WAIT: Duration = Duration::from_secs(10);

/// One version of one group's policy.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Target {
    job: JobKey,
    group: String,
    policy_index: u64,
}

/// Runs until it is dropped with its tenure.
pub(super) async fn run(app: Arc<App>) {
    if !app.options.autoscaling.enabled {
        return;
    }
    let sources = Arc::new(Sources::new(app.clone()));
    let (mut tasks, mut followed) = (JoinSet::new(), BTreeMap::<Target, AbortHandle>::new());
    loop {
        let index = app.state().table_index(Table::Jobs);
        let mut before = std::mem::take(&mut followed);
        for target in targets(&app) {
            let task = before.remove(&target).filter(|task| !task.is_finished());
            let task = task.unwrap_or_else(|| {
                let (app, sources, target) = (app.clone(), sources.clone(), target.clone());
                tasks.spawn(restarting("scaling-policy", move || {
                    follow(app.clone(), sources.clone(), target.clone())
                }))
            });
            followed.insert(target, task);
        }
        before.values().for_each(AbortHandle::abort);
        while tasks.try_join_next().is_some() {}
        sources.forget_old();
        tokio::time::sleep(SEARCH_PAUSE).await;
        app.tables.beyond(&[Table::Jobs], index).await;
    }
}

fn targets(app: &App) -> Vec<Target> {
    let state = app.state();
    let targets = state.scaled_jobs().filter(|job| !job.stop).flat_map(|job| {
        autoscale::managed(job).map(|(group, policy)| Target {
            job: job.key(),
            group: group.name.clone(),
            policy_index: policy.modify_index,
        })
    });
    targets.collect()
}

impl Target {
    /// The current job and the policy in it, unless the policy has changed.
    fn read(&self, app: &App) -> Option<(Arc<Job>, Result<Policy, autoscale::PolicyError>)> {
        let job = app.state().job(&self.job)?.clone();
        let (_, stored) = autoscale::managed(&job)
            .find(|(group, policy)| group.name == self.group && policy.modify_index == self.policy_index)?;
        let policy = Policy::read(stored);
        Some((job, policy))
    }
}

/// Evaluates a policy at its interval, until it changes.
async fn follow(app: Arc<App>, sources: Arc<Sources>, target: Target) {
    let Some((_, policy)) = target.read(&app) else { return };
    let (first, period) = policy.map_or((Duration::ZERO, FIRST_WAIT), |policy| {
        let period = Duration::from_nanos(policy.interval_ns.unsigned_abs());
        (period.min(FIRST_WAIT), period)
    });
    let mut interval = tokio::time::interval_at(Instant::now() + first, period);
    interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        interval.tick().await;
        let Some((job, policy)) = target.read(&app) else { return };
        let failure = match policy {
            Ok(policy) => {
                // The event and the log have readers who may not read the job.
                let reader = if app.acls_enabled() { Caller::default() } else { Caller::UNCHECKED };
                let evaluated = evaluate(&app, &sources, &job, &target.group, &policy).await;
                evaluated.err().map(|why| why.read_by(&reader).text())
            }
            Err(mistake) => Some(format!("the policy is invalid: {mistake}")),
        };
        let now_ns = app.clock.now_ns();
        let note =
            failure.and_then(|why| autoscale::failure_event(&app.state(), &job, &target.group, &why, now_ns));
        // This is refused too if the job has changed, so a lost race leaves no note.
        if let Some(note) = note
            && let Err(error) = write(&app, &job, &target.group, note).await
        {
            tracing::debug!(job = job.id, ?error, "the autoscaler could not record why it does not act");
        }
    }
}

async fn evaluate(
    app: &App,
    sources: &Sources,
    job: &Job,
    group: &str,
    policy: &Policy,
) -> Result<(), ApiError> {
    let count = job.group(group).map_or(0, |group| group.count);
    let running = autoscale::running(&app.state(), job, group).len() as i64;
    let began_ns = app.clock.now_ns();
    let readings = sources.read(job, group, policy, began_ns).await;
    let advice = policy.decide(running, count, began_ns, &readings);
    // Metrics that were asked for during a pause do not count as being from after it.
    let Some(event) = autoscale::next_event(&app.state(), job, group, policy, &advice, began_ns) else {
        return Ok(());
    };
    if event.count.is_some() {
        // Unlike a management token, the autoscaler is not exempt from `RejectJobRegistration`.
        app.access().accepts_jobs_from(&Caller::default())?;
    }
    write(app, job, group, event).await
}

/// Scales as a user would, but only if the job is still the one that was evaluated.
async fn write(app: &App, job: &Job, group: &str, event: ScalingEvent) -> Result<(), ApiError> {
    let ScalingEvent { count, error, message, meta, .. } = event;
    let mut request = ScaleRequest {
        count,
        job_modify_index: job.job_modify_index,
        message: message.clone(),
        meta,
        ..ScaleRequest::default()
    };
    request.error.0 = error;
    request.target.insert("Group".to_owned(), group.to_owned());
    app.jobs().scale_job(&Caller::UNCHECKED, model::job::Cause::Autoscale, job.key(), request).await?;
    let (namespace, job) = (&job.namespace, &job.id);
    if let Some(count) = count {
        app.metrics.counter("nomad.autoscaling.changes", &[]).add(1);
        tracing::info!(namespace, job, group, count, "the autoscaler changed a count: {message}");
    } else if error {
        tracing::warn!(namespace, job, group, "the autoscaler is {message}");
    }
    Ok(())
}
