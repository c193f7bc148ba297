//! Shows why a job or an allocation needs attention. The sentences are those of `job explain`.

use api::evaluations::Metric;
use maud::{Markup, html};
use model::{Allocation, Job};
use scheduler::explain::{self, Failure};
use state::State;

use super::{Health, failed_placement};
use crate::part::text::{counted, time};

pub(crate) fn of_job(state: &State, job: &Job, health: Health, worst: Option<&Allocation>) -> Option<Markup> {
    match health {
        Health::Failed | Health::Degraded | Health::Restarting => of_alloc(state, worst?),
        Health::Unplaced => {
            let (group, metric) = failed_placement(state, job)?.failed_tg_allocs.iter().next()?;
            let mut metric = Metric::from(&**metric);
            if let Some(group) = job.group(group).filter(|_| metric.lacks_drivers()) {
                metric.missing_drivers = explain::missing_drivers(state, job, group);
            }
            Some(html! { "Group " (group) " cannot be placed: " (of_metric(&metric)) "." })
        }
        Health::DeploymentFailed | Health::Paused | Health::NeedsPromotion | Health::Deploying => {
            let failure = explain::failures(state, job).next();
            Some(html! {
                (explain::deployment_wait(state, job)?)
                @if let Some(failure) = failure { " " (of_failure(&failure)) }
            })
        }
        Health::WaitsForVolume => Some(html! { (volume_waits(state, job).join(" ")) }),
        Health::Stalled => {
            let notices = explain::stalls(state, job);
            Some(html! { (notices.map(|notice| notice.text).collect::<Vec<_>>().join(" ")) })
        }
        _ => None,
    }
}

/// What the job, its deployment and the drains of its nodes wait for, unless [`of_job`] says it already.
pub(crate) fn waits(state: &State, job: &Job, health: Health) -> Vec<String> {
    let deployment = explain::deployment_wait(state, job)
        .filter(|_| health <= Health::Unplaced || health == Health::Stalled);
    let paced = explain::paced(state, job).into_iter();
    let paced = paced.filter(|notice| health != Health::Stalled || !notice.needs_attention());
    let drains = explain::drain_waits(state, state.allocs_of_job(&job.key()).map(|alloc| &**alloc));
    paced.map(|notice| notice.text).chain(deployment).chain(drains).collect()
}

fn volume_waits(state: &State, job: &Job) -> Vec<String> {
    explain::volume_waits(state, state.allocs_of_job(&job.key()).map(|alloc| &**alloc))
}

pub(crate) fn of_alloc(state: &State, alloc: &Allocation) -> Option<Markup> {
    Failure::of(state, alloc).as_ref().map(of_failure)
}

fn of_failure(failure: &Failure) -> Markup {
    let at_ns = failure.next.at_ns();
    html! { (failure.reason()) @if at_ns > 0 { " Next attempt: " (time(at_ns)) "." } }
}

/// What kept the scheduler from placing a group.
pub(crate) fn of_metric(metric: &Metric) -> String {
    let exhausted = metric.dimension_exhausted.iter().flatten();
    let exhausted =
        exhausted.map(|(what, nodes)| format!("{what} is exhausted on {}", counted(*nodes, "node")));
    let filtered = metric.constraint_filtered.iter().flatten();
    let filtered = filtered.map(|(rule, nodes)| format!("“{rule}” excludes {}", counted(*nodes, "node")));
    let quotas =
        metric.quota_exhausted.iter().flatten().map(|what| format!("the quota is exhausted ({what})"));
    let reasons: Vec<_> =
        quotas.chain(exhausted).chain(filtered).chain(metric.missing_drivers.iter().cloned()).collect();
    if reasons.is_empty() {
        "no eligible node is in its datacenters and node pool".to_owned()
    } else {
        reasons.join("; ")
    }
}
