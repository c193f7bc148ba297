//! Says what a deployment or a drain is waiting for.

use std::collections::BTreeSet;

use model::shell::drover;
use model::{Allocation, ClientStatus, Deployment, DeploymentStatus, Job, JobType, Node};
use state::{Gate, State};

use super::current::{is_broken, is_restarting};
use super::wording::counted;
use crate::places::{Course, Place, Places};

/// Number of drains to explain for one job, and of groups for one drain.
const DRAINS_MAX: usize = 5;

/// One sentence on the deployment of the job's present version, if it is active or has failed.
pub fn deployment_wait(state: &State, job: &Job) -> Option<String> {
    let deployment = state.open_deployment(job)?;
    let version = deployment.job_version;
    let description = &deployment.status_description;
    Some(match gate(state, job) {
        Gate::Failed | Gate::FailedBeforeTurn => {
            format!(
                "Version {version}: {description}. No more allocations are updated until a new version is submitted."
            )
        }
        Gate::Short if !state.revisions(job).changes_only_counts() => format!(
            "Version {version}: {description}. It returns to a stable version, so the missing allocations still start when \
             there is room."
        ),
        Gate::Short => format!(
            "Version {version}: {description}. It only changes counts, so the missing allocations still start when there \
             is room."
        ),
        Gate::Paused => {
            format!("The deployment of version {version} is paused until an operator resumes it.")
        }
        Gate::Turn => format!(
            "Version {version} waits for this region's turn. It comes when every region of the job has the version and \
             answers, and the regions before this one are done."
        ),
        _ if deployment.status == DeploymentStatus::Blocked => format!(
            "Version {version} is deployed here and waits for the job's other regions. `{}` ends the wait.",
            drover("deployment unblock")
                .flag("-region=", &job.region)
                .namespace(&job.namespace)
                .argument(deployment.id.short())
        ),
        Gate::Canaries if awaits_promotion(state, deployment) => {
            format!("The canaries of version {version} are healthy and wait for promotion.")
        }
        Gate::Open | Gate::Canaries | Gate::Queue | Gate::Dependency | Gate::Decision => {
            let places = Places::of(state, job);
            let mut groups = places.groups().filter(|(name, _)| deployment.task_groups.contains_key(*name));
            // Until an allocation's node answers, the deployment can neither replace it nor count it.
            let is_awaited = |place: &Place| place.is_unproven || place.course != Course::Serves;
            let awaited = groups
                .find_map(|(name, own)| worst(state, job, name, own.iter().filter(|one| is_awaited(one))));
            let mut members = places
                .waits
                .iter()
                .flat_map(|wait| &wait.awaited)
                .map(|member| format!("{} to serve", member.name));
            let awaited = members.next().or(awaited);
            let other =
                if job.hold.is_some() { "the groups that depend on other jobs" } else { "the scheduler" };
            format!("The deployment of version {version} waits for {}.", awaited.as_deref().unwrap_or(other))
        }
    })
}

/// The gate of the group that is held up most.
pub(super) fn gate(state: &State, job: &Job) -> Gate {
    let deployment = state.open_deployment(job);
    job.task_groups.iter().map(|group| state.gate(job, group, deployment)).max().unwrap_or(Gate::Open)
}

/// True if all canaries run and are healthy, and only a person can promote them.
pub fn awaits_promotion(state: &State, deployment: &Deployment) -> bool {
    let progress = state.progress(deployment);
    let waiting = || deployment.task_groups.iter().filter(|(_, group)| group.awaits_promotion());
    waiting().any(|(_, group)| !group.auto_promote)
        && waiting().all(|(name, group)| progress.of(name).canaries >= group.desired_canaries)
}

/// One sentence for each of the first drains that wait for one of these allocations, and for each of its groups.
pub fn drain_waits<'a>(state: &State, allocs: impl Iterator<Item = &'a Allocation>) -> Vec<String> {
    let mut told = BTreeSet::new();
    let waits = allocs.filter(|alloc| alloc.occupies()).filter_map(|alloc| {
        let node = state.node(alloc.node_id)?;
        let first = !node.drain.as_ref()?.ignores(&alloc.job)
            && told.insert((node.id, alloc.job_key(), &alloc.task_group));
        first.then(|| format!("The drain of {} waits for {}.", node.name, drain_awaits(state, node, alloc)))
    });
    waits.take(DRAINS_MAX).collect()
}

fn drain_awaits(state: &State, node: &Node, alloc: &Allocation) -> String {
    let name = &alloc.name;
    let job = state.job(&alloc.job_key()).unwrap_or(&alloc.job);
    if alloc.terminal() {
        return format!("{name} to stop");
    }
    match job.kind {
        JobType::System => return format!("the other allocations to leave before it stops {name}"),
        JobType::Batch | JobType::Sysbatch => return format!("{name} to finish"),
        _ => {}
    }
    if crate::protected::obstacle(state, job, alloc).is_some() {
        return format!("{name}, which is protected and cannot move");
    }
    let places = Places::of(state, job);
    let is_elsewhere = |place: &&Place| {
        state
            .alloc(place.alloc_id)
            .is_none_or(|other| other.terminal() || other.node_id != node.id && !other.runs_healthy())
    };
    let awaited =
        worst(state, job, &alloc.task_group, places.of_group(&alloc.task_group).iter().filter(is_elsewhere));
    awaited.map_or_else(|| format!("{name} to move"), |awaited| format!("{awaited}, before it moves {name}"))
}

/// Puts into words what is worst about these places of a group.
fn worst<'a>(
    state: &State,
    job: &Job,
    group: &str,
    places: impl Iterator<Item = &'a Place>,
) -> Option<String> {
    // The table says that a place starts when there is room, and the last evaluation whether there was.
    let queued = state.job_summary(&job.key()).and_then(|summary| summary.groups.get(group));
    if let Some(queued) = queued.map(|counts| counts.queued).filter(|queued| *queued > 0) {
        let quota = job.group(group).and_then(|group| super::quota_against(state, job, group));
        let missing = format!("{} of group {group}", counted(queued, "allocation"));
        return Some(match quota {
            Some(quota) => format!("room for {missing} in {quota}"),
            None => format!("a node for {missing}"),
        });
    }
    let allocs = places.filter_map(|place| state.alloc(place.alloc_id));
    let allocs = allocs
        .filter(|alloc| is_broken(alloc) || alloc.is_held() || !alloc.terminal() && !alloc.runs_healthy());
    let alloc = allocs.max_by_key(|alloc| (is_broken(alloc), alloc.create_index, alloc.id))?;
    let stopping = state
        .alloc(alloc.awaits.first().copied().unwrap_or(alloc.previous_allocation))
        .filter(|previous| previous.occupies());
    let condition = match (alloc.client_status, stopping) {
        _ if alloc.is_held() => "an operator holds".to_owned(),
        (ClientStatus::Failed, _) => "has failed".to_owned(),
        (ClientStatus::Lost | ClientStatus::Unknown, _) => "cannot be reached".to_owned(),
        _ if is_restarting(alloc) => "is restarting".to_owned(),
        _ if alloc.verdict() == Some(false) => "is unhealthy".to_owned(),
        (ClientStatus::Pending, Some(previous)) => {
            format!("starts when its predecessor on {} has ended", previous.node_name)
        }
        (ClientStatus::Pending, None) => "has not started yet".to_owned(),
        _ => "has not been found healthy yet".to_owned(),
    };
    Some(format!("{} on {}, which {condition}", alloc.name, alloc.node_name))
}
