//! Converts the scheduler's explanation of a job to the API's.

use api::explain::{FailedDeployment, Failure, GroupExplanation, JobExplanation, Nearest, Rule};
use model::Job;
use scheduler::explain;
use state::State;

use super::{placement, score};

/// Number of failures to list for a group or a deployment. A system job may fail on every node.
const FAILURES_MAX: usize = 20;

pub(super) fn explanation(state: &State, job: &Job) -> JobExplanation {
    let key = job.key();
    let halted = explain::halted(state, job).unwrap_or_default();
    let failures: Vec<_> = explain::failures(state, job).collect();
    let groups = explain::explain(state, job).into_iter().map(|group| {
        let alive = state.allocs_of_job(&key).filter(|own| own.task_group == group.name && !own.terminal());
        let placements = alive.map(|alloc| placement(state, alloc)).collect();
        let failures = listed(failures.iter().filter(|failure| failure.group == group.name));
        let mut shown = GroupExplanation { placements, failures, ..of_group(group) };
        // Free capacity is no explanation for a group that waits.
        let is_held = halted.is_empty() && job.group(&shown.name).is_some_and(|group| job.holds(group));
        shown.summary = shown.summarize(if is_held { "The group has to wait." } else { &halted });
        shown
    });
    let groups: Vec<_> = groups.collect();
    // A summary names it only for a group that lacks allocations.
    let failed_evaluation = explain::failed_evaluation(state, job)
        .filter(|why| !groups.iter().any(|group| group.summary.contains(why)));
    let failed_deployment = explain::failed_deployment(state, job).map(|(own, failures)| FailedDeployment {
        failures: listed(failures.iter()),
        id: own.id.text(),
        job_version: own.job_version,
        status_description: own.status_description.clone(),
    });
    let drains = explain::drain_waits(state, state.allocs_of_job(&key).map(|alloc| &**alloc));
    let volumes = explain::volume_waits(state, state.allocs_of_job(&key).map(|alloc| &**alloc));
    let paced = explain::paced(state, job).into_iter().map(|notice| notice.text);
    JobExplanation {
        failed_deployment,
        groups,
        halted,
        id: job.id.clone(),
        index: state.index(),
        namespace: job.namespace.clone(),
        status: job.reported_status().as_str().to_owned(),
        version: job.version,
        waits: paced
            .chain(failed_evaluation)
            .chain(explain::deployment_wait(state, job))
            .chain(volumes)
            .chain(drains)
            .collect(),
        ..JobExplanation::default()
    }
}

fn of_group(group: explain::GroupExplanation) -> GroupExplanation {
    let rule = |rule: explain::Rule| Rule { left: rule.left, rule: rule.rule, ruled_out: rule.ruled_out };
    let nearest = |node: explain::Nearest| Nearest {
        missing: node.missing,
        node_id: node.node_id,
        node_name: node.node_name,
    };
    GroupExplanation {
        alive: group.alive,
        done: group.done,
        best: group.best.iter().map(score).collect(),
        missing_drivers: group.missing_drivers,
        name: group.name,
        nearest: group.nearest.into_iter().map(nearest).collect(),
        ready: Some(group.ready),
        rules: group.rules.into_iter().map(rule).collect(),
        wanted: group.wanted,
        ..GroupExplanation::default()
    }
}

fn listed<'a>(failures: impl Iterator<Item = &'a explain::Failure>) -> Vec<Failure> {
    let shown = failures.take(FAILURES_MAX).map(|failure| Failure {
        alloc_id: failure.alloc_id.text(),
        exit_code: failure.exit_code,
        job_version: failure.job_version,
        name: failure.alloc_name.clone(),
        next_attempt: api::time::rfc3339_or_null(failure.next.at_ns()),
        node_name: failure.node_name.clone(),
        reason: failure.reason(),
        restarts: failure.restarts,
        task: failure.task.clone(),
    });
    shown.collect()
}
