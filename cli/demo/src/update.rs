//! The demo's bad update: it submits a version that crashes, and sends requests to the service until it is reverted.

use super::jobs::{self, SERVICE, SERVICE_COUNT};
use api::deployments::Deployment;
use api::explain::JobExplanation;
use api::services::ServiceRegistration;
use commands::console::Failure;
use commands::http::ApiClient;
use model::DeploymentStatus;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::time::Duration;

/// Timeout for the update and its revert.
const LIMIT: Duration = Duration::from_secs(40);
/// Timeout for one request to an instance of the service.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Pause between requests.
const PAUSE: Duration = Duration::from_millis(25);

/// The requests that were sent during the update.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Requests {
    sent: u64,
    answered: u64,
}

impl Requests {
    /// The sentence that reports them. Fails with that sentence if one was not answered.
    pub(super) fn verdict(self) -> Result<String, Failure> {
        let Requests { sent, answered } = self;
        let sentence = format!("The service answered {answered} of {sent} requests during the update.");
        if answered == sent { Ok(sentence) } else { Err(Failure::new(sentence)) }
    }
}

/// Runs the update. Returns the sentences that tell of its failure and revert, and the requests sent meanwhile. Fails
/// if the servers do not answer, or if the revert does not come in time.
pub(super) async fn crash_and_revert(client: &ApiClient) -> Result<(Vec<String>, Requests), Failure> {
    let late = format!("The crashing update was not reverted within {} s.", LIMIT.as_secs());
    tokio::time::timeout(LIMIT, run(client)).await.map_err(|_| Failure::new(late))?
}

async fn run(client: &ApiClient) -> Result<(Vec<String>, Requests), Failure> {
    // Only a version whose deployment has succeeded is one that `auto_revert` goes back to.
    while !(is_deployed(client, 0).await? && answering(client).await? == SERVICE_COUNT) {
        tokio::time::sleep(PAUSE).await;
    }
    let body = json!({ "Job": jobs::crashing_service() });
    let submitted = client.put::<_, Value>("/v1/jobs", &[], &body).await;
    submitted.map_err(|e| Failure::because(&format!("Error updating {SERVICE}"), &e))?;
    let mut requests = Requests::default();
    loop {
        let answering = answering(client).await?;
        requests.sent += 1;
        requests.answered += u64::from(answering > 0);
        if answering == SERVICE_COUNT && is_deployed(client, 2).await? {
            return Ok((account(client).await?, requests));
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn is_deployed(client: &ApiClient, version: u64) -> Result<bool, Failure> {
    let latest: Option<Deployment> = get(client, &format!("/v1/job/{SERVICE}/deployment")).await?;
    Ok(latest
        .is_some_and(|latest| latest.job_version == version && latest.status == DeploymentStatus::Successful))
}

/// Sends a request to each registered instance and counts the answers. One is enough for a load balancer, which tries
/// the next instance when one refuses.
async fn answering(client: &ApiClient) -> Result<usize, Failure> {
    let instances: Vec<ServiceRegistration> = get(client, &format!("/v1/service/{SERVICE}")).await?;
    let answers = futures::future::join_all(instances.iter().map(answers)).await;
    Ok(answers.into_iter().filter(|answered| *answered).count())
}

async fn answers(instance: &ServiceRegistration) -> bool {
    let Ok(client) = ApiClient::at(&format!("{}:{}", instance.address, instance.port)) else { return false };
    let answer = tokio::time::timeout(TIMEOUT, client.bytes("/", &[])).await;
    matches!(answer, Ok(Ok(body)) if body == instance.alloc_id.as_bytes())
}

/// What happened, as the servers explain it.
async fn account(client: &ApiClient) -> Result<Vec<String>, Failure> {
    let job: JobExplanation = get(client, &format!("/v1/job/{SERVICE}/explain")).await?;
    let failed = job.failed_deployment.ok_or_else(|| Failure::new("The crashing update did not fail."))?;
    let crash = failed.failures.last().and_then(|first| {
        Some(format!("The new version crashed on {} with exit code {}.", first.node_name, first.exit_code?))
    });
    let stopped = format!("The update was stopped: {}.", failed.status_description);
    Ok(crash
        .into_iter()
        .chain([stopped, format!("Version {} is the good one again, and healthy.", job.version)])
        .collect())
}

async fn get<T: DeserializeOwned>(client: &ApiClient, path: &str) -> Result<T, Failure> {
    let answer = client.get_typed(path, &[]).await;
    answer.map(|(shape, _)| shape).map_err(|e| Failure::because("Error watching the update", &e))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_unanswered_request_is_a_failure() {
        assert!(Requests { sent: 9, answered: 9 }.verdict().is_ok());
        let failure = Requests { sent: 9, answered: 8 }.verdict().unwrap_err();
        assert_eq!(failure.message, "The service answered 8 of 9 requests during the update.");
    }
}
