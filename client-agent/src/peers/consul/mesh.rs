//! Reads the service mesh from a real Consul, in the name of one service.

use std::sync::Arc;
use std::time::Duration;

use model::AllocId;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::ledger::{Holder, Ledger};
use super::{Api, Consul, REQUEST_TIMEOUT};

const WAIT: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(100);
const RETRY: Duration = Duration::from_secs(1);
/// Consul's verdict about a caller that no intention names shows its default.
const UNNAMED: &str = "drover-asks-for-the-default";

#[derive(Clone)]
pub(crate) struct AsService {
    pub(crate) link: Arc<Consul>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) alloc: AllocId,
    pub(crate) service: String,
}

impl AsService {
    /// Publishes each answer to a blocking query, and each failure.
    pub(crate) async fn follow(
        self,
        path: String,
        is_of_intentions: bool,
        publish: impl Fn(Result<Value, String>),
    ) {
        let (mut index, mut has_failed) = (0, false);
        loop {
            let read = self.read(&path, is_of_intentions, &mut index).await;
            if let (Err(error), false) = (&read, has_failed) {
                tracing::warn!(
                    service = self.service,
                    error,
                    "cannot read the mesh from Consul; the proxy keeps what it has"
                );
            }
            has_failed = read.is_err();
            self.ledger.doubted.lock().extend(self.token().filter(|_| has_failed));
            publish(read);
            sleep(if has_failed || index == 0 { RETRY } else { PAUSE }).await;
        }
    }

    /// Passes on a request of a native task. It never gets the agent's token.
    pub(crate) async fn relay(
        &self,
        api: &Api,
        head: &http::request::Parts,
        token: &str,
        body: Option<&Value>,
    ) -> Result<http::Response<bytes::Bytes>, String> {
        // The dots are those of a workload identity, which Consul does not know.
        let own = (token.is_empty() || token.contains('.')).then(|| self.token().unwrap_or_default());
        let target = head.uri.path_and_query().map_or("/", |target| target.as_str());
        api.client
            .relay(
                head.method.clone(),
                target,
                &api.with_token(own.as_deref().unwrap_or(token)).headers(),
                body,
            )
            .await
    }

    fn token(&self) -> Option<String> {
        self.ledger.token(self.alloc, &Holder::Service(self.service.clone()))
    }

    async fn read(&self, path: &str, is_of_intentions: bool, index: &mut u64) -> Result<Value, String> {
        let api = self.link.api().ok_or("the cluster no longer uses Consul")?;
        let api = match self.token() {
            Some(token) => api.with_token(&token),
            None if api.demanded.of_services => {
                return Err("the service has not logged in to Consul yet".to_owned());
            }
            None => api,
        };
        // After a failure the index is 0, because a restarted Consul may count from the beginning.
        let joint = if path.contains('?') { '&' } else { '?' };
        let target = format!("{path}{joint}wait={}s&index={}", WAIT.as_secs(), std::mem::take(index));
        let mut answer = api.send_within(&target, None, 2 * WAIT).await.map_err(|error| error.message)?;
        if is_of_intentions && answer.body.is_object() {
            let listed = answer.body[&self.service].as_array().cloned().unwrap_or_default();
            answer.body[&self.service] = self.with_default(&api, listed).await?.into();
        }
        *index = super::read::number(&answer, "x-consul-index");
        Ok(answer.body)
    }

    /// Adds Consul's default as the last intention.
    async fn with_default(&self, api: &Api, mut intentions: Vec<Value>) -> Result<Vec<Value>, String> {
        for one in intentions.iter().filter(|one| one["Permissions"][0].is_object() || one["JWT"].is_object())
        {
            tracing::warn!(source = %one["SourceName"], destination = self.service, "an intention with HTTP rules counts as a deny");
        }
        let check = format!("connect/intentions/check?source={UNNAMED}&destination={}", self.service);
        let verdict = api.send(&check, None, REQUEST_TIMEOUT).await.map_err(|error| error.message)?;
        intentions.push(json!({"SourceName": "*", "Action": if verdict.body["Allowed"] == true { "allow" } else { "deny" }}));
        Ok(intentions)
    }
}
