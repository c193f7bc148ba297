//! Adds the servers' explanation of a job to the output of other commands.
//!
//! The explanation is an extra. If the servers do not give it, a command prints what it has and does not fail.

use crate::http::{ApiClient, path_segment};
use api::evaluations::Evaluation;
use api::explain::{Failure, JobExplanation, LAST_ERRORS_BYTES, LAST_ERRORS_STREAMS};
use futures::{StreamExt, TryStreamExt};
use std::time::Duration;

/// Number of failing allocations to show at once.
pub const FAILURES_MAX: usize = 3;
const NODE_PATIENCE: Duration = Duration::from_secs(3);
/// A task that has been restarted may write on while its log is read.
const FRAMES_MAX: usize = 4;

/// Adds to the evaluations' placement failures which drivers the nodes lack now, and why.
pub async fn name_missing_drivers(client: &ApiClient, job_id: &str, evals: &mut [Evaluation]) {
    let metrics = evals.iter_mut().flat_map(|eval| eval.failed_tg_allocs.iter_mut().flatten());
    let lacking: Vec<_> = metrics.filter(|(_, metric)| metric.lacks_drivers()).collect();
    if lacking.is_empty() {
        return;
    }
    let groups = explanation(client, job_id).await.groups;
    for (name, metric) in lacking {
        if let Some(group) = groups.iter().find(|group| group.name == *name) {
            metric.missing_drivers.clone_from(&group.missing_drivers);
        }
    }
}

/// The failing allocations of one version of a job, also if `auto_revert` has replaced that version.
pub fn failures(job: &JobExplanation, version: u64) -> Vec<&Failure> {
    if let Some(deployment) = job.failed_deployment.as_ref().filter(|failed| failed.job_version == version) {
        return deployment.failures.iter().collect();
    }
    job.groups
        .iter()
        .flat_map(|group| &group.failures)
        .filter(|failure| failure.job_version == version)
        .collect()
}

/// A heading and the end of what a crashed task has printed, if its node gives that to this token.
pub async fn last_errors(client: &ApiClient, failure: &Failure) -> Option<String> {
    failure.exit_code?;
    for (stream, words) in LAST_ERRORS_STREAMS {
        let lines = last_lines(client, failure, stream).await?;
        if !lines.is_empty() {
            return Some(format!("Last lines of {words} of task {:?}:{lines}", failure.task));
        }
    }
    None
}

async fn last_lines(client: &ApiClient, failure: &Failure, stream: &str) -> Option<String> {
    let (path, offset) =
        (format!("/v1/client/fs/logs/{}", path_segment(&failure.alloc_id)), LAST_ERRORS_BYTES.to_string());
    let query = [("task", failure.task.as_str()), ("type", stream), ("origin", "end"), ("offset", &offset)];
    let read = async {
        client
            .patient(false)
            .frames(&path, &query)
            .await?
            .take(FRAMES_MAX)
            .map_ok(|frame| frame.data)
            .try_concat()
            .await
    };
    let bytes = tokio::time::timeout(NODE_PATIENCE, read).await.ok()?.ok()?;
    let lines: String = api::explain::last_errors(&String::from_utf8_lossy(&bytes))
        .iter()
        .map(|line| format!("\n  | {}", crate::output::visible(&line.replace('\t', "    "))))
        .collect();
    Some(lines)
}

/// The sentences of one kind of notice about a job.
pub async fn notices(client: &ApiClient, job_id: &str, kind: &str) -> Vec<String> {
    let all = explanation(client, job_id).await.notices.into_iter();
    all.filter(|notice| notice.kind == kind)
        .map(|notice| crate::output::visible(&notice.text).into_owned())
        .collect()
}

pub async fn explanation(client: &ApiClient, job_id: &str) -> JobExplanation {
    let answer =
        client.patient(false).get_typed(&format!("/v1/job/{}/explain", path_segment(job_id)), &[]).await;
    answer.map(|(job, _)| job).unwrap_or_default()
}
