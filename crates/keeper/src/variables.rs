//! Reads and writes the ingress's variables through the cluster's API.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use http::{Method, StatusCode};
use model::ingress::{Items, NAMESPACE};
use serde_json::{Value, json};

/// An election is over in less.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The cluster's HTTP API, with the identity of the proxy's task.
pub trait Api: Send + Sync {
    /// Returns the status and the body of the response.
    fn call(
        &self,
        method: Method,
        target: String,
        body: String,
    ) -> BoxFuture<'_, Result<(StatusCode, Vec<u8>), String>>;
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum VariableError {
    #[error("another has written the variable {0} meanwhile")]
    Conflict(String),
    #[error("cannot use the variable {path}: {why}")]
    Failed { path: String, why: String },
}

/// A variable that does not exist has no items, and the index 0.
#[derive(Default)]
pub(crate) struct Variable {
    pub(crate) items: Items,
    pub(crate) index: u64,
}

#[derive(Clone)]
pub(crate) struct Variables(Arc<dyn Api>);

impl Variables {
    pub(crate) fn new(api: Arc<dyn Api>) -> Variables {
        Variables(api)
    }

    pub(crate) async fn get(&self, path: &str) -> Result<Variable, VariableError> {
        self.call(Method::GET, path, None, String::new()).await
    }

    /// With an index, it writes only over the variable that has it. Returns the new index.
    pub(crate) async fn put(
        &self,
        path: &str,
        items: &Items,
        over: Option<u64>,
    ) -> Result<u64, VariableError> {
        Ok(self.call(Method::PUT, path, over, json!({"Items": items}).to_string()).await?.index)
    }

    pub(crate) async fn remove(&self, path: &str, index: u64) -> Result<(), VariableError> {
        self.call(Method::DELETE, path, Some(index), String::new()).await.map(drop)
    }

    async fn call(
        &self,
        method: Method,
        path: &str,
        index: Option<u64>,
        body: String,
    ) -> Result<Variable, VariableError> {
        let failed = |why: String| VariableError::Failed { path: path.to_owned(), why };
        let condition = index.map(|index| format!("&cas={index}")).unwrap_or_default();
        let call =
            self.0.call(method.clone(), format!("/v1/var/{path}?namespace={NAMESPACE}{condition}"), body);
        let called =
            tokio::time::timeout(TIMEOUT, call).await.map_err(|_| failed("no response".to_owned()))?;
        match called.map_err(failed)? {
            (StatusCode::CONFLICT, _) => Err(VariableError::Conflict(path.to_owned())),
            (StatusCode::NOT_FOUND, _) if method == Method::GET => Ok(Variable::default()),
            (status, _) if status.is_success() && method == Method::DELETE => Ok(Variable::default()),
            (status, body) if status.is_success() => {
                let mut found: Value =
                    serde_json::from_slice(&body).map_err(|error| failed(error.to_string()))?;
                let items =
                    found.get_mut("Items").and_then(|items| serde_json::from_value(items.take()).ok());
                Ok(Variable {
                    items: items.unwrap_or_default(),
                    index: found["ModifyIndex"].as_u64().unwrap_or(0),
                })
            }
            (status, body) => {
                Err(failed(format!("{status}: {}", crate::printable(&String::from_utf8_lossy(&body)))))
            }
        }
    }
}
