//! Converts the scheduler's explanation of a job to the API's.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::attention::Attention;
use api::explain::{FailedDeployment, Failure, GroupExplanation, JobExplanation, Nearest, Notice, Rule};
use model::Job;
use model::condition::Subject;
use scheduler::explain::{self, Progress};
use state::State;

use super::{NO_PLACEMENTS, by_group, placements, score};
use app::App;
use app::requests::answer_memory::{Account, CountedBuffer, LazyJson};
use app::requests::error::ApiError;

/// Number of failures to list for a group or a deployment. A system job may fail on every node.
const FAILURES_MAX: usize = 20;

/// The groups are encoded one by one, and their placements only as the caller reads them.
pub(super) fn explanation(
    app: &App,
    state: &Arc<State>,
    job: &Job,
    account: &Account,
) -> Result<LazyJson, ApiError> {
    let halted = explain::halted(state, job).unwrap_or_default();
    let notices = explain::notices(state, job);
    let mut untold = Vec::from_iter(&notices);
    let mut failures = BTreeMap::<_, Vec<_>>::new();
    for failure in explain::failures(state, job) {
        failures.entry(failure.group.clone()).or_default().push(failure);
    }
    let mut groups = CountedBuffer::new(account);
    let mut are_ready = true;
    for group in explain::explain_each(state, job) {
        are_ready &= group.is_ready();
        let failures = listed(failures.get(&group.name).into_iter().flatten());
        let shown = summarized(state, job, group, failures, &halted);
        // A summary names a failed evaluation only for a group that lacks allocations.
        untold.retain(|notice| notice.kind != "evaluation" || !shown.summary.contains(&notice.text));
        groups.push_item(&shown)?;
    }
    let mut waits = Vec::from_iter(untold.into_iter().map(|notice| notice.text.clone()));
    waits.extend(app.jobs().autoscaler_status(state, job));
    waits.extend(app.mesh().broken_upstreams(state, job));
    let progress = explain::progress(state, job, are_ready, &notices);
    let is_halted_by_notice = halted.is_empty() && matches!(progress, Progress::Halted(_));
    let restart_stopped_by = if is_halted_by_notice { restart_stopped_by(state, job) } else { Vec::new() };
    let kept_by_drain = explain::kept_by_drain(state, job).map(|alloc| alloc.id.text()).collect();
    let running = state
        .allocs_of_job(&job.key())
        .filter(|alloc| !alloc.terminal() && alloc.client_status == model::ClientStatus::Running);
    let not_serving = running
        .filter(|alloc| !scheduler::stops::serves(state, alloc))
        .map(|alloc| alloc.id.text())
        .collect();
    let rest = JobExplanation {
        waits,
        host_troubles: app.ingress().troubles_of(state, job),
        kept_by_drain,
        not_serving,
        restart_stopped_by,
        ..without_groups(state, job, notices, progress)
    };
    let mut allocs = by_group(state.allocs_of_job(&job.key()).filter(|alloc| !alloc.terminal()));
    let lists = job.task_groups.iter().map(|group| {
        (NO_PLACEMENTS, placements(state, allocs.remove(group.name.as_str()).unwrap_or_default()))
    });
    let groups = LazyJson::filled(groups.finish()?, lists)?.in_brackets();
    LazyJson::filled(account.encode(&rest)?, [(r#""Groups":[]"#, groups)])
}

fn restart_stopped_by(state: &State, job: &Job) -> Vec<String> {
    state.rounds(job).into_values().flat_map(|round| round.stopped_by).map(|alloc| alloc.id.text()).collect()
}

fn summarized(
    state: &State,
    job: &Job,
    group: explain::GroupExplanation,
    failures: Vec<Failure>,
    halted: &str,
) -> GroupExplanation {
    let volumes = explain::missing_host_volumes(state, job, &group);
    let port = explain::port_holder(state, job, &group);
    let mut shown = GroupExplanation { failures, ..of_group(group) };
    // Free capacity is no explanation for a group that waits.
    let is_held = |alloc: &model::Allocation| alloc.is_held() && alloc.task_group == shown.name;
    let hold = match () {
        () if !halted.is_empty() => halted,
        () if job.group(&shown.name).is_some_and(|group| job.holds(group)) => "The group has to wait.",
        () if shown.alive < shown.wanted && state.allocs_of_job(&job.key()).any(|alloc| is_held(alloc)) => {
            "An operator holds one of its members stopped."
        }
        () => "",
    };
    shown.summary = shown.summarize(hold);
    if let Some(volumes) = volumes
        && shown.blames_rule(hold)
    {
        shown.summary = format!("{}. {volumes}", shown.summary);
    }
    if let Some(port) = port.filter(|_| shown.summary.ends_with(api::explain::LACKS_NO_AMOUNT)) {
        shown.summary = format!("{}. {port}", shown.summary);
    }
    shown
}

fn without_groups(
    state: &State,
    job: &Job,
    notices: Vec<explain::Notice>,
    progress: Progress,
) -> JobExplanation {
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
            .map(|condition| Attention::of(&Subject::Job(job.key()), &condition)),
        failed_deployment,
        settled: Some(progress == Progress::Settled),
        halted: if let Progress::Halted(why) = progress { why } else { String::new() },
        id: job.id.clone(),
        index: state.last_index(&super::TABLES),
        namespace: job.namespace.clone(),
        status: job.reported_status().into(),
        version: job.version,
        notices: notices.into_iter().map(shown).collect(),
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
