//! Says in one sentence why a job or an allocation needs attention.

use api::evaluations::Metric;
use model::{Allocation, ClientStatus, Job};
use state::State;

use super::{Health, failed_placement, is_broken, is_restarting};
use crate::part::text::{counted, shortened};

/// Characters of a task's message that a sentence quotes.
const QUOTE_MAX: usize = 300;

pub(crate) fn of_job(state: &State, job: &Job, health: Health, worst: Option<&Allocation>) -> Option<String> {
    let version = job.version;
    match health {
        Health::Failed | Health::Degraded | Health::Restarting => of_alloc(worst?),
        Health::Unplaced => {
            let (group, metric) = failed_placement(state, job)?.failed_tg_allocs.iter().next()?;
            Some(format!("Group {group} cannot be placed: {}.", of_metric(&(&**metric).into())))
        }
        Health::DeploymentFailed => {
            Some(format!("Version {version}: {}.", state.latest_deployment(&job.key())?.status_description))
        }
        Health::Paused => Some(format!("The deployment of version {version} is paused.")),
        Health::NeedsPromotion => {
            Some(format!("The canaries of version {version} are healthy and wait for promotion."))
        }
        _ => None,
    }
}

pub(crate) fn of_alloc(alloc: &Allocation) -> Option<String> {
    let node = &alloc.node_name;
    if matches!(alloc.client_status, ClientStatus::Lost | ClientStatus::Unknown) {
        return Some(format!("Client {node} stopped answering while it ran {}.", alloc.name));
    }
    if !is_broken(alloc) && !is_restarting(alloc) {
        return None;
    }
    let Some((name, task)) = alloc.task_states.iter().max_by_key(|(_, task)| (task.failed, task.restarts))
    else {
        return Some(format!("{} failed on {node}: {}.", alloc.name, alloc.client_description));
    };
    // The last events only say what the restart policy did about the cause.
    let cause = task.events.iter().rfind(|event| event.kind == "Terminated" || event.kind.contains("Fail"));
    let cause =
        cause.or(task.events.last()).map_or(&alloc.client_description, |event| &event.display_message);
    let what = if task.failed {
        "failed".to_owned()
    } else {
        format!("restarted {}", counted(task.restarts, "time"))
    };
    Some(format!("Task {name} {what} on {node}. {}.", shortened(cause.trim_end_matches('.'), QUOTE_MAX)))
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
    let reasons: Vec<_> = quotas.chain(exhausted).chain(filtered).collect();
    if reasons.is_empty() {
        "no eligible node is in its datacenters and node pool".to_owned()
    } else {
        reasons.join("; ")
    }
}
