//! Requests to one of the two clusters, each with a limit on its time.

use std::fmt;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::Error;
use commands::http::{ApiClient, HttpError, Meta, Query, path_segment};

/// Longer than a node may take to register a volume.
const REQUEST_LIMIT: Duration = Duration::from_secs(90);

/// What identifies an object in both clusters.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Name {
    /// Empty for a kind without namespaces.
    pub(crate) namespace: String,
    pub(crate) key: String,
}

impl Name {
    /// The path of the job with this name, followed by `rest`.
    pub(super) fn job_path(&self, rest: &str) -> String {
        format!("/v1/job/{}{rest}", path_segment(&self.key))
    }

    /// The parameter that selects the namespace.
    pub(super) fn query(&self) -> Vec<(&str, &str)> {
        Vec::from_iter((!self.namespace.is_empty()).then_some(("namespace", self.namespace.as_str())))
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.namespace.as_str() {
            "" | model::id::DEFAULT_NAMESPACE => write!(f, "{:?}", self.key),
            namespace => write!(f, "{:?} in namespace {namespace:?}", self.key),
        }
    }
}

pub(super) struct Cluster {
    /// `Nomad` or `Drover`, for messages.
    pub(super) name: &'static str,
    pub(super) client: ApiClient,
}

impl Cluster {
    pub(super) async fn get<T: DeserializeOwned>(&self, path: &str, query: Query<'_>) -> Result<T, Error> {
        decode(&self.answer(path, self.client.get::<Value>(path, query)).await?)
    }

    /// `None` if the object does not exist.
    pub(super) async fn find<T: DeserializeOwned>(
        &self,
        path: &str,
        query: Query<'_>,
    ) -> Result<Option<T>, Error> {
        match self.get(path, query).await {
            Err(error) if error.status() == Some(404) => Ok(None),
            found => found,
        }
    }

    /// A whole list in one answer, which shows one moment of the cluster.
    pub(super) async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        query: Query<'_>,
    ) -> Result<Vec<T>, Error> {
        self.get(path, query).await.map(Option::unwrap_or_default)
    }

    /// An answer that is no JSON.
    pub(super) async fn text(&self, path: &str, query: Query<'_>) -> Result<String, Error> {
        let request = async { Ok((self.client.bytes(path, query).await?, Meta::default())) };
        Ok(String::from_utf8_lossy(&self.answer(path, request).await?).into_owned())
    }

    pub(super) async fn put<T: DeserializeOwned>(
        &self,
        path: &str,
        query: Query<'_>,
        body: &Value,
    ) -> Result<T, Error> {
        decode(&self.answer(path, self.client.put(path, query, body)).await?)
    }

    pub(super) async fn delete(&self, path: &str, query: Query<'_>) -> Result<Value, Error> {
        self.answer(path, self.client.delete(path, query)).await
    }

    async fn answer<T>(
        &self,
        path: &str,
        request: impl Future<Output = Result<(T, Meta), HttpError>>,
    ) -> Result<T, Error> {
        match tokio::time::timeout(REQUEST_LIMIT, request).await {
            Ok(Ok((value, _))) => Ok(value),
            // The answer to a conflict holds the items of the variable, which must not be printed.
            Ok(Err(HttpError::Status { code: 409, kind, .. })) => {
                let body = "it is locked, or has just been changed".to_owned();
                Err(self.failed(path, HttpError::Status { code: 409, kind, body }))
            }
            Ok(Err(error)) => Err(self.failed(path, error)),
            Err(_) => Err(Error::Silent {
                cluster: self.name,
                path: path.to_owned(),
                seconds: REQUEST_LIMIT.as_secs(),
            }),
        }
    }

    fn failed(&self, path: &str, error: HttpError) -> Error {
        Error::Request { cluster: self.name, path: path.to_owned(), error }
    }
}

/// A string of an answer; empty if it is missing.
pub(super) fn text(value: &Option<String>) -> &str {
    value.as_deref().unwrap_or_default()
}

/// A list of an answer; empty if it is missing.
pub(super) fn items<T>(value: &Option<Vec<T>>) -> &[T] {
    value.as_deref().unwrap_or_default()
}

/// Reads an object as a type of the API.
pub(super) fn decode<T: DeserializeOwned>(object: &Value) -> Result<T, Error> {
    api::json::from_value(object).map_err(|why| Error::Unfit(format!("an answer cannot be read: {why}")))
}
