//! Acts on the `scaling` policies of groups while this server leads. Each policy has a task of its own, so a slow query
//! delays only the policy that makes it. Each job has one [`writer`], because every write copies the whole job.

pub mod prometheus;
mod sources;
mod usage;
mod writer;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use controllers::autoscale::{self, Policy};
use model::JobKey;
use runtime::task::restarting;
use state::Table;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, MissedTickBehavior};

use crate::App;
pub use sources::SourceError;
use sources::Sources;
use writer::{Finding, Writer};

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
    let mut writers = BTreeMap::<JobKey, Weak<Writer>>::new();
    loop {
        let index = app.state().table_index(Table::Jobs);
        let mut before = std::mem::take(&mut followed);
        for target in targets(&app) {
            let task = before.remove(&target).filter(|task| !task.is_finished());
            let task = task.unwrap_or_else(|| {
                let (app, sources, target) = (app.clone(), sources.clone(), target.clone());
                let writer = writers
                    .get(&target.job)
                    .and_then(Weak::upgrade)
                    .unwrap_or_else(|| Writer::start(&app, &target.job));
                writers.insert(target.job.clone(), Arc::downgrade(&writer));
                tasks.spawn(restarting("scaling-policy", move || {
                    follow(app.clone(), sources.clone(), writer.clone(), target.clone())
                }))
            });
            followed.insert(target, task);
        }
        before.values().for_each(AbortHandle::abort);
        while tasks.try_join_next().is_some() {}
        writers.retain(|_, writer| writer.strong_count() > 0);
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
    /// The current `job_modify_index` and the policy, unless the policy has changed.
    fn read(&self, app: &App) -> Option<(u64, Result<Policy, autoscale::PolicyError>)> {
        let job = app.state().job(&self.job)?.clone();
        let stored = autoscale::policy_of(&job, job.group(&self.group)?)?;
        (stored.modify_index == self.policy_index).then(|| (job.job_modify_index, Policy::read(stored)))
    }
}

/// Evaluates a policy at its interval, until it changes.
async fn follow(app: Arc<App>, sources: Arc<Sources>, writer: Arc<Writer>, target: Target) {
    let Some((_, policy)) = target.read(&app) else { return };
    let (first, period) = policy.map_or((Duration::ZERO, FIRST_WAIT), |policy| {
        let period = Duration::from_nanos(policy.interval_ns.unsigned_abs());
        (period.min(FIRST_WAIT), period)
    });
    let mut interval = tokio::time::interval_at(Instant::now() + first, period);
    interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        interval.tick().await;
        let Some((job_modify_index, policy)) = target.read(&app) else { return };
        let began_ns = app.clock.now_ns();
        let readings = match &policy {
            Ok(policy) => sources.read(&target.job, &target.group, policy, began_ns).await,
            Err(_) => BTreeMap::new(),
        };
        writer.hand_in(&target.group, Finding { job_modify_index, policy, began_ns, readings });
    }
}
