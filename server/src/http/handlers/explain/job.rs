//! Converts the scheduler's explanation of a job to the API's.

use std::collections::BTreeMap;

use api::attention::Attention;
use api::explain::{FailedDeployment, Failure, GroupExplanation, JobExplanation, Nearest, Notice, Rule};
use model::Job;
use model::condition::Subject;
use scheduler::explain::{self, Progress};
use state::State;

use super::{Scores, placement, score};

/// Number of failures to list for a group or a deployment. A system job may fail on every node.
const FAILURES_MAX: usize = 20;

pub(super) fn explanation(state: &State, job: &Job) -> JobExplanation {
    let key = job.key();
    let halted = explain::halted(state, job).unwrap_or_default();
    let (mut placements, mut failures) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, Vec<_>>::new());
    let mut scores = Scores::new();
    for alloc in state.allocs_of_job(&key).filter(|alloc| !alloc.terminal()) {
        placements.entry(alloc.task_group.as_str()).or_default().push(placement(state, alloc, &mut scores));
    }
    for failure in explain::failures(state, job) {
        failures.entry(failure.group.clone()).or_default().push(failure);
    }
    let (groups, notices) = (explain::explain(state, job), explain::notices(state, job));
    let progress = explain::progress(state, job, &groups, &notices);
    let groups = groups.into_iter().map(|group| {
        let placements = placements.remove(group.name.as_str()).unwrap_or_default();
        let failures = listed(failures.get(&group.name).into_iter().flatten());
        let volumes = explain::missing_host_volumes(job, &group);
        let mut shown = GroupExplanation { placements, failures, ..of_group(group) };
        // Free capacity is no explanation for a group that waits.
        let is_held = halted.is_empty() && job.group(&shown.name).is_some_and(|group| job.holds(group));
        let hold = if is_held { "The group has to wait." } else { &halted };
        shown.summary = shown.summarize(hold);
        if let Some(volumes) = volumes
            && shown.blames_rule(hold)
        {
            shown.summary = format!("{}. {volumes}", shown.summary);
        }
        shown
    });
    let groups: Vec<_> = groups.collect();
    // A summary names a failed evaluation only for a group that lacks allocations.
    let is_told = |notice: &explain::Notice| {
        notice.kind == "evaluation" && groups.iter().any(|group| group.summary.contains(&notice.text))
    };
    let waits = notices.iter().filter(|notice| !is_told(notice)).map(|notice| notice.text.clone()).collect();
    let failed_deployment =
        explain::failed_deployment(state, job).map(|(deployment, failures)| FailedDeployment {
            failures: listed(failures.iter()),
            id: deployment.id.text(),
            job_version: deployment.job_version,
            status_description: deployment.status_description.clone(),
        });
    let shown = |notice: explain::Notice| Notice {
        kind: notice.kind.to_owned(),
        outlook: notice.outlook.as_str().into(),
        text: notice.text,
    };
    JobExplanation {
        attention: explain::job_condition(state, job)
            .map(|condition| Attention::of(&Subject::Job(key), &condition)),
        failed_deployment,
        groups,
        settled: Some(progress == Progress::Settled),
        halted: if let Progress::Halted(why) = progress { why } else { String::new() },
        id: job.id.clone(),
        index: state.last_index(&super::TABLES),
        namespace: job.namespace.clone(),
        status: job.reported_status().into(),
        version: job.version,
        notices: notices.into_iter().map(shown).collect(),
        waits,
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
