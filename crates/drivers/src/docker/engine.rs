//! A client for the Docker engine, which may start after the agent and may restart at any time.

use std::collections::HashMap;
use std::time::Duration;

use bollard::Docker;
use bollard::errors::Error;
use bollard::models::ContainerInspectResponse;
use bollard::query_parameters::{
    InspectContainerOptions, ListContainersOptions, ListVolumesOptions, RemoveContainerOptions,
    RemoveVolumeOptions, StopContainerOptions, WaitContainerOptions,
};
use futures::StreamExt;

use super::labels::{ALLOC_ID, NODE_ID, are_own};

const TIMEOUT_SECONDS: u64 = 120;
/// Timeout for requests that last until a container exits.
const ENDLESS_SECONDS: u64 = 10 * 365 * 24 * 3600;
pub(super) const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// How long requests are retried while the engine is unreachable, for example during its restart.
const UNAVAILABLE_TIMEOUT: Duration = Duration::from_secs(20);

/// The engine behind one socket.
#[derive(Debug, Clone)]
pub(super) struct Engine {
    socket: String,
}

/// A user-facing message for an error, quoting the engine if it responded.
pub(super) fn explain(error: &Error) -> String {
    match error {
        Error::DockerResponseServerError { status_code, message } if message.trim().is_empty() => {
            format!("the Docker engine answered with status {status_code} and gave no reason")
        }
        Error::DockerResponseServerError { message, .. } => format!("Error response from daemon: {message}"),
        Error::DockerStreamError { error } => format!("Error response from daemon: {error}"),
        Error::SocketNotFoundError(socket) => {
            format!("no Docker engine answers at {socket}: there is no such socket")
        }
        Error::RequestTimeoutError => "the Docker engine does not answer in time".to_owned(),
        Error::HyperLegacyError { err } => {
            format!("the Docker engine cannot be reached: {}", runtime::cause::innermost(err))
        }
        other => other.to_string(),
    }
}

/// The HTTP status; `None` if the engine did not respond.
pub(super) fn status(error: &Error) -> Option<u16> {
    match error {
        Error::DockerResponseServerError { status_code, .. } => Some(*status_code),
        _ => None,
    }
}

/// Retries while the engine is unreachable, up to `UNAVAILABLE_TIMEOUT`. Any response is final.
pub(super) async fn with_retry<T, Answer>(ask: impl Fn() -> Answer) -> Result<T, Error>
where
    Answer: Future<Output = Result<T, Error>>,
{
    let deadline = tokio::time::Instant::now() + UNAVAILABLE_TIMEOUT;
    loop {
        match ask().await {
            Err(error) if status(&error).is_none() && tokio::time::Instant::now() < deadline => {
                tracing::debug!(error = explain(&error), "the Docker engine is unreachable");
            }
            settled => return settled,
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

/// The final state of a container.
#[derive(Debug, Default)]
pub(super) struct End {
    /// `None` if the container has been removed.
    pub(super) container: Option<ContainerInspectResponse>,
    /// The container exited while the engine was unreachable.
    pub(super) unseen: bool,
}

/// A container or a volume of this node.
#[derive(Debug, Clone)]
pub(super) struct Listed {
    pub(super) id: String,
    /// The allocation id from its label.
    pub(super) alloc: String,
    /// Creation time, seconds since 1970.
    pub(super) created_s: i64,
}

/// Filters a list by the node and the allocation, unless one is empty.
fn by_labels(node: &str, alloc: &str) -> Option<HashMap<String, Vec<String>>> {
    let wanted = [(NODE_ID, node), (ALLOC_ID, alloc)].into_iter().filter(|(_, id)| !id.is_empty());
    let labels: Vec<_> = wanted.map(|(label, id)| format!("{label}={id}")).collect();
    Some(HashMap::from([("label".to_owned(), labels)]))
}

impl Engine {
    pub(super) fn at(socket: &str) -> Self {
        Engine { socket: socket.to_owned() }
    }

    /// A client with the normal timeout. Fails if the socket does not exist.
    pub(super) fn client(&self) -> Result<Docker, Error> {
        self.client_with_timeout(TIMEOUT_SECONDS)
    }

    /// A client for requests that last as long as a container runs.
    pub(super) fn long_poll_client(&self) -> Result<Docker, Error> {
        self.client_with_timeout(ENDLESS_SECONDS)
    }

    /// Its requests name no version of the API, so each engine answers in its own. With `connect_with_unix` they would
    /// name bollard's, which older engines refuse.
    fn client_with_timeout(&self, seconds: u64) -> Result<Docker, Error> {
        let host = format!("unix://{}", self.socket.trim_start_matches("unix://"));
        Ok(Docker::connect_with_host(&host)?.with_timeout(Duration::from_secs(seconds)))
    }

    /// The containers that Drover has made on this node; of one allocation, or of all when `alloc` is empty.
    /// An empty `node` stands for any.
    pub(super) async fn containers(&self, node: &str, alloc: &str) -> Result<Vec<Listed>, Error> {
        let options =
            ListContainersOptions { all: true, filters: by_labels(node, alloc), ..Default::default() };
        let found = self.client()?.list_containers(Some(options)).await.or_else(in_dockers_words)?;
        let found = found.into_iter().filter_map(|container| {
            let alloc = container.labels.filter(|labels| are_own(labels, node))?.remove(ALLOC_ID)?;
            Some(Listed { id: container.id?, alloc, created_s: container.created.unwrap_or(0) })
        });
        Ok(found.collect())
    }

    /// The same for the volumes that stand in for an image's `VOLUME`s. The id of each is its name.
    pub(super) async fn volumes(&self, node: &str, alloc: &str) -> Result<Vec<Listed>, Error> {
        let options = ListVolumesOptions { filters: by_labels(node, alloc) };
        let found = self.client()?.list_volumes(Some(options)).await?.volumes.unwrap_or_default();
        let found =
            found.into_iter().filter(|volume| are_own(&volume.labels, node)).filter_map(|mut volume| {
                let created = volume.created_at.and_then(|text| text.parse::<jiff::Timestamp>().ok());
                let (alloc, created_s) =
                    (volume.labels.remove(ALLOC_ID)?, created.unwrap_or_default().as_second());
                Some(Listed { id: volume.name, alloc, created_s })
            });
        Ok(found.collect())
    }

    /// A missing volume is not an error.
    pub(super) async fn remove_volume(&self, name: &str) -> Result<(), Error> {
        match self.client()?.remove_volume(name, None::<RemoveVolumeOptions>).await {
            Err(error) if status(&error) == Some(404) => Ok(()),
            other => other,
        }
    }

    /// Stops a container, killing it after `timeout_seconds`. A stopped or missing container is not an error.
    pub(super) async fn stop(&self, container: &str, timeout_seconds: i32) -> Result<(), Error> {
        let options = StopContainerOptions { t: Some(timeout_seconds), signal: None };
        match self.client()?.stop_container(container, Some(options)).await {
            Err(error) if status(&error) == Some(404) => Ok(()),
            other => other.map(drop),
        }
    }

    /// Force-removes a container and its anonymous volumes. A missing container is not an error.
    pub(super) async fn remove(&self, container: &str) -> Result<(), Error> {
        let options = RemoveContainerOptions { v: true, force: true, link: false };
        let remove = || async { self.client()?.remove_container(container, Some(options.clone())).await };
        match with_retry(remove).await {
            // 409: another request removes it already.
            Err(error) if matches!(status(&error), Some(404 | 409)) => Ok(()),
            other => other,
        }
    }

    /// Waits until a container does not run, across restarts of the engine.
    pub(super) async fn ended(&self, container: &str) -> End {
        self.wait_while(container, runs).await
    }

    /// The same with another test, which is made whenever the container may have stopped.
    pub(super) async fn wait_while(
        &self,
        container: &str,
        lasts: impl Fn(&ContainerInspectResponse) -> bool,
    ) -> End {
        let mut unseen = false;
        loop {
            match self.wait_once(container).await {
                Ok(found) if lasts(&found) => {}
                Ok(found) => return End { container: Some(found), unseen },
                Err(error) if status(&error) == Some(404) => return End::default(),
                Err(error) => {
                    tracing::debug!(container, error = explain(&error), "the Docker engine is unreachable");
                    match self.when_reachable(container).await {
                        Some(found) if !lasts(&found) => return End { container: Some(found), unseen: true },
                        found => unseen = found.is_none(),
                    }
                }
            }
        }
    }

    /// Waits until the engine is reachable. `None` if it then refuses to show the container.
    async fn when_reachable(&self, container: &str) -> Option<ContainerInspectResponse> {
        loop {
            tokio::time::sleep(RETRY_PAUSE).await;
            match self.inspect(container).await {
                Ok(found) => return Some(found),
                Err(error) if status(&error).is_some() => return None,
                Err(_) => {}
            }
        }
    }

    pub(super) async fn inspect(&self, container: &str) -> Result<ContainerInspectResponse, Error> {
        self.client()?
            .inspect_container(container, None::<InspectContainerOptions>)
            .await
            .or_else(in_dockers_words)
    }

    /// Waits until the container exits or the connection closes. Returns the container's state after that.
    async fn wait_once(&self, container: &str) -> Result<ContainerInspectResponse, Error> {
        let options = WaitContainerOptions { condition: "not-running".to_owned() };
        let long_poll_client = self.long_poll_client()?;
        let mut waiting = Box::pin(long_poll_client.wait_container(container, Some(options)));
        match waiting.next().await {
            // bollard reports a non-zero exit code as an error. The code is read from the container's state instead.
            Some(Ok(_) | Err(Error::DockerContainerWaitError { .. })) => {}
            Some(Err(error)) => return Err(error),
            None => {
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        }
        self.inspect(container).await
    }
}

/// Reads an answer again that has a container's state as Podman up to 5.8.2 names it.
pub(super) fn in_dockers_words<T: serde::de::DeserializeOwned>(error: Error) -> Result<T, Error> {
    let Error::JsonDataError { contents, .. } = &error else { return Err(error) };
    let mut text = contents.clone();
    for (podmans, dockers) in [("stopped", "exited"), ("stopping", "running"), ("initialized", "created")] {
        for key in ["Status", "State"] {
            text = text.replace(&format!(r#""{key}":"{podmans}""#), &format!(r#""{key}":"{dockers}""#));
        }
    }
    serde_json::from_str(&text).map_err(|_| error)
}

pub(super) fn runs(found: &ContainerInspectResponse) -> bool {
    found.state.as_ref().and_then(|state| state.running).unwrap_or(false)
}

pub(super) fn pid_of(found: &ContainerInspectResponse) -> Option<i32> {
    let pid = found.state.as_ref()?.pid?;
    i32::try_from(pid).ok().filter(|pid| *pid > 0)
}

#[cfg(test)]
mod podman_tests {
    use super::*;

    #[test]
    fn an_initialized_container_is_read_as_one_that_was_created() {
        let contents = r#"{"State":{"Status":"initialized","Running":false}}"#.to_owned();
        assert!(serde_json::from_str::<ContainerInspectResponse>(&contents).is_err());
        let error = Error::JsonDataError { message: String::new(), contents, column: 0 };
        let found: ContainerInspectResponse = in_dockers_words(error).unwrap();
        assert_eq!(found.state.unwrap().status, Some(bollard::models::ContainerStateStatusEnum::CREATED));
    }
}
