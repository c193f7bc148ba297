//! Adds the servers' explanation of a job to the output of other commands.
//!
//! The explanation is an extra. If the servers do not give it, a command prints what it has and does not fail.

use crate::http::{ApiClient, path_segment};
use api::evaluations::Evaluation;
use api::explain::{Failure, JobExplanation};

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
pub async fn failures(client: &ApiClient, job_id: &str, version: u64) -> Vec<Failure> {
    let job = explanation(client, job_id).await;
    if let Some(deployment) = job.failed_deployment.filter(|failed| failed.job_version == version) {
        return deployment.failures;
    }
    let all = job.groups.into_iter().flat_map(|group| group.failures);
    all.filter(|failure| failure.job_version == version).collect()
}

/// The sentences of one kind of notice about a job.
pub async fn notices(client: &ApiClient, job_id: &str, kind: &str) -> Vec<String> {
    let all = explanation(client, job_id).await.notices.into_iter();
    all.filter(|notice| notice.kind == kind)
        .map(|notice| crate::output::visible(&notice.text).into_owned())
        .collect()
}

async fn explanation(client: &ApiClient, job_id: &str) -> JobExplanation {
    let answer =
        client.patient(false).get_typed(&format!("/v1/job/{}/explain", path_segment(job_id)), &[]).await;
    answer.map(|(job, _)| job).unwrap_or_default()
}
